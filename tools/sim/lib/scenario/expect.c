/* expect.c - what a story says should be so.
 */
#include "sim_int.h"

struct asked {
    struct hs_sim *s;
    const struct words *w;
    uint8_t *set, *asked;
    char *why;
    size_t why_n;
};

static bool because(const struct asked *q, const char *text, uint32_t node)
{
    return hs_refuse(q->why, q->why_n, "node %u %s", node, text);
}

static bool all_ok(struct asked *q)
{
    for (uint32_t i = 0; i < q->s->n; i++)
        if (q->s->nodes[i].running && !q->s->nodes[i].ok)
            return because(q, "says the cluster is down", i);
    return true;
}

/* Does every running node but those themselves have (or lack) a flag on them?
 * Only those in `asked` are asked. */
static bool marked(struct asked *q, uint32_t mask, bool has)
{
    struct hs_sim *s = q->s;

    for (uint32_t by = 0; by < s->n; by++) {
        const struct hs_topo *t = s->nodes[by].running && q->asked[by] != 0 ? view_of(s, by) : NULL;

        for (uint32_t i = 0; t != NULL && i < s->n; i++) {
            uint32_t flags = q->set[i] == 0 || i == by ? HS_NIL : view_flags(s, t, i);
            if (flags != HS_NIL && ((flags & mask) != 0) != has)
                return because(q, has ? "does not think so" : "thinks otherwise", by);
        }
    }
    return true;
}

static bool known_to_nobody(struct asked *q)
{
    for (uint32_t by = 0; by < q->s->n; by++) {
        const struct hs_topo *t = q->s->nodes[by].running ? view_of(q->s, by) : NULL;

        for (uint32_t i = 0; t != NULL && i < q->s->n; i++)
            if (q->set[i] != 0 && i != by && view_flags(q->s, t, i) != 0)
                return because(q, "still knows it", by);
    }
    return true;
}

static uint32_t masters_among(struct asked *q)
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < q->s->n; i++)
        n += q->set[i] != 0 && q->s->nodes[i].running && view_is_master(q->s, i);
    return n;
}

static uint32_t size_of(const struct asked *q)
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < q->s->n; i++)
        n += q->set[i];
    return n;
}

static bool never_failed(struct asked *q)
{
    for (uint32_t i = 0; i < q->s->n; i++)
        if (q->set[i] != 0 && q->s->accused[i] != 0)
            return because(q, "was marked FAIL", i);
    return true;
}

/* "owner SLOT NODE": in every view. */
static bool owned(struct asked *q)
{
    int64_t slot = 0, node = 0;

    if (!words_number(q->w->w[1], &slot) || !words_number(q->w->w[2], &node) || slot < 0 ||
        slot >= HS_SLOTS || node < 0 || node >= q->s->n)
        return false;
    for (uint32_t by = 0; by < q->s->n; by++) {
        if (!q->s->nodes[by].running)
            continue;
        const struct hs_topo *t = view_of(q->s, by);
        uint16_t owner = t->owner[slot];
        if (owner == HS_TOPO_NONE || ids_find(q->s, &t->nodes[owner].id) != (uint32_t)node)
            return because(q, "thinks otherwise", by);
    }
    return true;
}

/* "epochs differ": of masters with slots, as node 0 sees them. */
static bool epochs_differ(struct asked *q)
{
    const struct hs_topo *t = view_of(q->s, 0);

    for (uint32_t a = 0; a < t->nodes_n; a++) {
        for (uint32_t b = 0; b < a; b++)
            if (t->nodes[a].slots_n > 0 && t->nodes[b].slots_n > 0 &&
                t->nodes[a].config_epoch == t->nodes[b].config_epoch)
                return false;
    }
    return true;
}

static bool is_master_that_works(const struct hs_topo_node *n)
{
    return (n->flags & HS_NODE_MASTER) != 0 && (n->flags & (HS_NODE_FAIL | HS_NODE_HANDSHAKE)) == 0;
}

/* What the always-on checker of the daemon would tell of, judged anew here;
 * NULL if nothing. */
static const char *oddity(const struct hs_topo *t, int64_t timeout_ms)
{
    for (uint32_t a = 0; a < t->nodes_n; a++) {
        const struct hs_topo_node *n = &t->nodes[a];
        if (n->split_with != 0)
            return "sees a slot with two owners in one epoch";
        if (n->master != HS_TOPO_NONE && (t->nodes[n->master].flags & HS_NODE_SLAVE) != 0)
            return "sees a replica of a replica";
        if (hs_topo_one_way(n, t->taken_ms, timeout_ms) != HS_ONE_WAY_NO)
            return "hears somebody in one direction only";
        for (uint32_t b = 0; b < a; b++)
            if (is_master_that_works(n) && is_master_that_works(&t->nodes[b]) &&
                n->config_epoch == t->nodes[b].config_epoch)
                return "sees two masters with one epoch";
    }
    return NULL;
}

/* "sound": no view shows what no sound cluster has. */
static bool sound(struct asked *q)
{
    for (uint32_t by = 0; by < q->s->n; by++) {
        const char *what =
            q->s->nodes[by].running ? oddity(view_of(q->s, by), q->s->opts.node_timeout_ms) : NULL;
        if (what != NULL)
            return because(q, what, by);
    }
    return true;
}

static bool word_is(const struct asked *q, uint32_t k, const char *word)
{
    return strcmp(q->w->w[k], word) == 0;
}

static bool set_from(struct asked *q, uint32_t k)
{
    return q->w->n > k && sets_read(q->s, q->w->w + k, q->w->n - k, q->set);
}

static bool agreed(struct asked *q)
{
    if (view_agree(q->s))
        return true;
    view_difference(q->s, q->why, q->why_n);
    return false;
}

/* "SET [by SET]" */
static bool set_and_asked(struct asked *q, uint32_t k)
{
    uint32_t by = k;

    while (by < q->w->n && !word_is(q, by, "by"))
        by++;
    memset(q->asked, 1, q->s->n);
    return by > k && sets_read(q->s, q->w->w + k, by - k, q->set) &&
           (by == q->w->n ||
            (by + 1 < q->w->n && sets_read(q->s, q->w->w + by + 1, q->w->n - by - 1, q->asked)));
}

static bool suspected(struct asked *q)
{
    for (uint32_t by = 0; by < q->s->n; by++) {
        const struct hs_topo *t = q->s->nodes[by].running ? view_of(q->s, by) : NULL;

        for (uint32_t i = 0; t != NULL && i < q->s->n; i++)
            if (q->set[i] != 0 && i != by && (view_flags(q->s, t, i) & HS_NODE_PFAIL) != 0)
                return true;
    }
    return false;
}

/* "links of SET below N" */
static bool has_few_links(struct asked *q)
{
    int64_t bound;

    if (!words_number(q->w->w[q->w->n - 1], &bound) ||
        !sets_read(q->s, q->w->w + 2, q->w->n - 4, q->set))
        return false;
    for (uint32_t i = 0; i < q->s->n; i++)
        if (q->set[i] != 0 && q->s->nodes[i].ends_n >= bound)
            return hs_refuse(q->why, q->why_n, "node %u has %u links", i, q->s->nodes[i].ends_n);
    return true;
}

/* "outage of NODE accurate to TIME": on every sparse node that reports the start of the outage. At
 * least one node must report it, unless the run uses a full mesh. */
static bool dates_outage(struct asked *q)
{
    struct hs_sim *s = q->s;
    int64_t node, error_us;
    bool is_sparse = false, is_reported = false;

    if (!words_number(q->w->w[2], &node) || node < 0 || node >= s->n ||
        !words_time(q->w->w[5], &error_us))
        return false;
    for (uint32_t by = 0; by < s->n; by++) {
        const struct hs_topo *t = s->nodes[by].running ? view_of(s, by) : NULL;
        for (uint32_t k = 1; t != NULL && k < t->nodes_n; k++) {
            const struct hs_topo_node *n = &t->nodes[k];
            if (n->mesh == HS_TOPO_FULL_MESH || ids_find(s, &n->id) != (uint32_t)node)
                continue;
            int64_t began_ms = hs_topo_last_alive_ms(n);
            int64_t off_us = (t->taken_ms - began_ms) * MS - (s->now - s->nodes[node].stopped_at);
            if (began_ms != 0 && (off_us > error_us || off_us < -error_us))
                return because(q, "reports another start", by);
            is_sparse = true;
            is_reported = is_reported || began_ms != 0;
        }
    }
    return is_reported || !is_sparse;
}

static bool about_all(struct asked *q, bool *known)
{
    int64_t n;

    *known = true;
    if (word_is(q, 0, "agree"))
        return agreed(q);
    if (word_is(q, 0, "alike"))
        return replies_alike(q->s, q->why, q->why_n);
    if (word_is(q, 0, "ok"))
        return all_ok(q);
    if (word_is(q, 0, "covered"))
        return view_covered(q->s);
    if (word_is(q, 0, "replaced"))
        return view_replaced(q->s, q->why, q->why_n);
    if (word_is(q, 0, "joined"))
        return q->s->join == JOIN_DONE && view_agree(q->s) && all_ok(q);
    if (word_is(q, 0, "sound"))
        return sound(q);
    if (word_is(q, 0, "settled"))
        return moves_settled(q->s, q->why, q->why_n);
    if (word_is(q, 0, "outage"))
        return dates_outage(q);
    if (word_is(q, 0, "owner"))
        return owned(q);
    if (word_is(q, 0, "epochs") && word_is(q, 1, "differ"))
        return epochs_differ(q);
    if (word_is(q, 0, "no") && word_is(q, 1, "false") && word_is(q, 2, "failures"))
        return q->s->r.false_fails == 0;
    if (word_is(q, 0, "elections") && words_number(q->w->w[1], &n)) {
        snprintf(q->why, q->why_n, "%u were won", q->s->r.elections_won);
        return q->s->r.elections_won == n;
    }
    if (word_is(q, 0, "knows") && q->w->n == 3 && words_number(q->w->w[2], &n) &&
        sets_read(q->s, q->w->w + 1, 1, q->set)) {
        for (uint32_t i = 0; i < q->s->n; i++)
            if (q->set[i] != 0 && q->s->nodes[i].running && view_known(q->s, i) != n)
                return because(q, "knows another number", i);
        return true;
    }
    *known = false;
    return false;
}

static bool about_nodes(struct asked *q, bool *known)
{
    int64_t of, max;

    *known = true;
    if (word_is(q, 0, "delivered") && set_from(q, 2))
        return pubsub_complete(q->s, q->set, q->why, q->why_n);
    if (word_is(q, 0, "tags"))
        return tags_agree(q->s, q->why, q->why_n);
    if (word_is(q, 0, "tagged") && sets_read(q->s, q->w->w + 1, 1, q->set))
        return tags_known(q->s, q->set, q->w->w[2], q->w->w[3]);
    if ((word_is(q, 0, "complete") || word_is(q, 0, "accounted")) && set_from(q, 2))
        return pubsub_gapless(q->s, q->set, word_is(q, 0, "accounted"), q->why, q->why_n);
    if (word_is(q, 0, "balanced") && set_from(q, 2))
        return pubsub_balanced(q->s, q->set, q->why, q->why_n);
    if (word_is(q, 0, "published") && set_from(q, 5) && words_number(q->w->w[1], &of) &&
        words_number(q->w->w[3], &max))
        return pubsub_published(q->s, q->set, of, max, q->why, q->why_n);
    if (word_is(q, 0, "links"))
        return has_few_links(q);
    if (word_is(q, 0, "suspected") && set_from(q, 1))
        return suspected(q);
    if (word_is(q, 0, "failed") && set_and_asked(q, 1))
        return marked(q, HS_NODE_FAIL, true);
    if (word_is(q, 0, "healthy") && set_and_asked(q, 1))
        return marked(q, HS_NODE_FAIL | HS_NODE_PFAIL, false);
    if (word_is(q, 0, "served") && set_and_asked(q, 1))
        return fleet_serves(q->s, q->set, q->asked, q->why, q->why_n);
    if (word_is(q, 0, "forgotten") && set_from(q, 1))
        return known_to_nobody(q);
    if (word_is(q, 0, "never") && word_is(q, 1, "failed") && set_from(q, 2))
        return never_failed(q);
    if (word_is(q, 0, "one") && word_is(q, 1, "master") && word_is(q, 2, "of") && set_from(q, 3)) {
        snprintf(q->why, q->why_n, "%u are", masters_among(q));
        return masters_among(q) == 1;
    }
    if (word_is(q, 0, "master") && set_from(q, 1))
        return masters_among(q) == size_of(q);
    if (word_is(q, 0, "replica") && word_is(q, 2, "of") && words_number(q->w->w[3], &of) &&
        sets_read(q->s, q->w->w + 1, 1, q->set)) {
        for (uint32_t i = 0; i < q->s->n; i++)
            if (q->set[i] != 0 && view_master_of(q->s, i) != (uint32_t)of)
                return because(q, "is not", i);
        return true;
    }
    *known = false;
    return false;
}

bool expect_holds(struct hs_sim *s, const char *text, char *why, size_t n)
{
    struct words w;
    struct asked q = {
        .s = s, .w = &w, .why = why, .why_n = n, .set = must(hs_alloc(2 * (size_t)s->n))};
    bool known, holds, negated;

    q.asked = q.set + s->n;
    words_split(text, &w);
    negated = strcmp(w.w[0], "not") == 0;
    if (negated) {
        memmove(w.w, w.w + 1, (WORDS_MAX - 1) * sizeof(w.w[0]));
        w.n--;
    }
    holds = broadcasts_hold(s, &w, &known, why, n);
    if (!known)
        holds = pubsub_is_quiet(s, &w, &known, why, n);
    if (!known)
        holds = gaps_hold(s, &w, &known, why, n);
    if (!known)
        holds = questions_hold(s, &w, &known, why, n);
    if (!known)
        holds = counters_hold(s, &w, &known, why, n);
    if (!known)
        holds = recovery_holds(s, &w, q.set, &known, why, n);
    if (!known)
        holds = steadiness_holds(s, &w, &known, why, n);
    if (!known && (is(w.w[0], "listed") || is(w.w[0], "reaped"))) {
        known = true;
        holds = fleet_lists_hold(s, is(w.w[0], "reaped"), why, n);
    }
    if (!known)
        holds = about_all(&q, &known);
    if (!known)
        holds = about_nodes(&q, &known);
    if (!known)
        snprintf(why, n, "this is not a known expectation (see --help)");
    hs_free(q.set);
    return known && holds != negated;
}

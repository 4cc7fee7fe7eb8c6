/* questions.c - checks the result of every ask against what the subscribers really got and sent.
 *
 * A member's number of subscribers and its replies follow from its ID and the question. Each
 * number in a result can therefore be computed from the members that it does not name as missing.
 */
#include "sim_int.h"

#include <stdlib.h>

enum { SUBSCRIBERS_MAX = 3, VALUES = 4, MEASURED_MAX = 4096 };

static int compare_ids(const void *left, const void *right)
{
    return memcmp(left, right, HS_ID_LEN);
}

static struct truth *truth_of(struct question *q, const void *id)
{
    return bsearch(id, q->audience, q->audience_n, sizeof(q->audience[0]), compare_ids);
}

static const struct hs_node_id *id_of(const struct hs_sim *s, uint32_t i)
{
    return hs_core_node_id(s->nodes[i].core, 0);
}

static uint64_t lot_of(const struct question *q, const struct hs_node_id *id, uint32_t k)
{
    return hs_wire_mix(hs_wire_id_hash(hs_get64(q->token), id->hex), k);
}

static uint32_t subscribers_of(const struct question *q, const struct hs_node_id *id)
{
    return (uint32_t)(lot_of(q, id, SUBSCRIBERS_MAX) % (SUBSCRIBERS_MAX + 1));
}

static uint8_t value_of(const struct question *q, const struct hs_node_id *id, uint32_t k)
{
    return q->kind == QUESTION_SURVEY ? (uint8_t)(lot_of(q, id, k) % VALUES) : 0;
}

static uint64_t reports_of(const struct hs_sim *s, uint32_t i)
{
    return hs_asks_counts(s->nodes[i].asker.asks)->reports;
}

struct question *questions_started(struct hs_sim *s, uint32_t i, enum question_kind kind,
                                   const struct hs_cmd *cmd)
{
    const struct hs_topo *view = view_of(s, i);
    size_t size = sizeof(struct question) + view->nodes_n * sizeof(struct truth);
    struct question *q = must(hs_alloc(size + s->n));

    *q = (struct question){.older = s->questions,
                           .kind = kind,
                           .asker = i,
                           .started_at = s->now,
                           .ended_at = NEVER,
                           .ends_ms = clocks_now(s, i).mono.ms + cmd->publish.ask.timeout_ms,
                           .reports_n = reports_of(s, i),
                           .is_measured = s->broadcasts.v != NULL,
                           .sent_n = (uint8_t *)q + size};
    memcpy(q->token, cmd->publish.v->message, HS_ASK_TOKEN_LEN);
    for (uint32_t k = 0; k < view->nodes_n; k++)
        if ((view->nodes[k].flags & (HS_NODE_FAIL | HS_NODE_HANDSHAKE)) == 0)
            q->audience[q->audience_n++].id = view->nodes[k].id;
    qsort(q->audience, q->audience_n, sizeof(q->audience[0]), compare_ids);
    for (uint32_t k = 0; k < s->n; k++) {
        struct truth *t = s->nodes[k].running ? truth_of(q, id_of(s, k)) : NULL;
        if (t != NULL)
            *t = (struct truth){.id = t->id, .host = k, .life = s->nodes[k].life};
    }
    return s->questions = q;
}

struct question *questions_find(const struct hs_sim *s, const uint8_t *token)
{
    struct question *q = s->questions;

    while (q != NULL && memcmp(q->token, token, HS_ASK_TOKEN_LEN) != 0)
        q = q->older;
    HS_ASSERT(q != NULL);
    return q;
}

uint32_t questions_subscribers(const struct hs_sim *s, const struct question *q, uint32_t i)
{
    return subscribers_of(q, id_of(s, i));
}

/* In a fleet, a process that has started after the ask must not count. */
void questions_handed(struct hs_sim *s, struct question *q, uint32_t i)
{
    struct truth *t = truth_of(q, id_of(s, i));

    q->sent_n[i] = 0;
    if (t == NULL || (s->opts.reap_after_ms != 0 && s->nodes[i].asker.started_at > q->started_at))
        return;
    t->is_handed = true;
    q->handed_at = s->now;
}

uint8_t questions_reply(struct hs_sim *s, struct question *q, uint32_t i)
{
    struct truth *t = truth_of(q, id_of(s, i));

    q->sent_n[i]++;
    if (t != NULL && q->sent_n[i] > t->replies_n)
        t->replies_n = q->sent_n[i];
    return value_of(q, id_of(s, i), q->sent_n[i] - 1U);
}

/* Whether the member has had one process, from the start of the run until now. */
static bool is_steady(const struct hs_sim *s, const struct truth *t)
{
    return t->life == 1 && s->nodes[t->host].life == 1 && !s->has_clones &&
           !s->nodes[t->host].fleet.is_restarting;
}

static void check_absentee(struct hs_sim *s, struct question *q, const struct hs_ask_absentee *m)
{
    struct truth *t = truth_of(q, m->name);

    if (t == NULL || t->verdict != 0) {
        violation(s, q->asker, "names a missing member twice, or outside the audience");
        return;
    }
    bool is_early = clocks_now(s, q->asker).mono.ms < q->ends_ms;
    bool is_false = m->reason == HS_MISSING_RESTARTED || m->reason == HS_MISSING_UNSUPPORTED
                        ? s->nodes[t->host].has_asks
                        : m->reason == HS_MISSING_SKIPPED && t->is_handed;

    t->verdict = (uint8_t)(1 + m->reason);
    if ((m->reason == HS_MISSING_TIMEOUT && is_early) || (is_false && is_steady(s, t)))
        violation(s, q->asker, "gives the false reason \"%s\" for node %u",
                  hs_ask_reason_name(m->reason), t->host);
}

static uint32_t sent_with(const struct question *q, const struct truth *t, uint8_t value)
{
    uint32_t n = 0;

    for (uint32_t k = 0; t != NULL && t->verdict == 0 && k < t->replies_n; k++)
        n += value_of(q, &t->id, k) == value;
    return n;
}

static void check_answer(struct hs_sim *s, struct question *q, const struct hs_ask_answer *a)
{
    uint64_t sent_n = 0;

    for (uint32_t k = 0; k < a->names_n; k++) {
        uint32_t n = sent_with(q, truth_of(q, a->names[k]), a->bytes[0]);
        if (n == 0 || (k > 0 && compare_ids(a->names[k - 1], a->names[k]) >= 0))
            violation(s, q->asker, "lists a member twice, or with a reply that it did not send");
        sent_n += n;
    }
    if (a->count > sent_n || a->count < a->names_n)
        violation(s, q->asker, "counts %llu replies of %u members that have sent %llu",
                  (unsigned long long)a->count, a->names_n, (unsigned long long)sent_n);
}

/* A member owes at least the replies that were never sent, and all debts add up to the shortfall.
 */
static void check_unanswered(struct hs_sim *s, struct question *q, const struct hs_ask_result *r,
                             uint64_t replies_n)
{
    uint64_t owed_n = 0;

    for (uint32_t k = 0; k < r->unanswered_n; k++) {
        const struct truth *t = truth_of(q, r->unanswered[k].name);
        uint32_t n = r->unanswered[k].owed_n;
        if (t == NULL || t->verdict != 0 || n == 0 || n > subscribers_of(q, &t->id) ||
            n + t->replies_n < subscribers_of(q, &t->id))
            owed_n = UINT32_MAX;
        owed_n += n;
    }
    if (owed_n != (q->kind == QUESTION_ASK ? 0 : r->subscribers_n - replies_n))
        violation(s, q->asker, "does not name exactly the members that owe replies");
}

/* Before the timeout, only the loss of a member can explain a lacking reply. */
static void check_replies(struct hs_sim *s, struct question *q, const struct hs_ask_result *r)
{
    uint64_t replies_n = 0;

    for (uint32_t k = 0; k < r->answers_n; k++) {
        check_answer(s, q, &r->answers[k]);
        replies_n += r->answers[k].count;
        if (k > 0 && r->answers[k].count > r->answers[k - 1].count)
            violation(s, q->asker, "does not list the most frequent reply first");
    }
    if (r->is_truncated || (q->kind == QUESTION_POLL && r->answers_n > 1))
        violation(s, q->asker, "cuts the replies, or does not merge them");
    if (q->kind != QUESTION_ASK && replies_n != r->subscribers_n && !s->had_faults &&
        clocks_now(s, q->asker).mono.ms < q->ends_ms)
        violation(s, q->asker, "ends an ask early, with %llu replies of %llu subscribers",
                  (unsigned long long)replies_n, (unsigned long long)r->subscribers_n);
    check_unanswered(s, q, r, replies_n);
}

void questions_ended(struct hs_sim *s, struct question *q, const struct hs_ask_result *r)
{
    uint64_t subscribers_n = 0;

    q->ended_at = s->now;
    q->reports_n = reports_of(s, q->asker) - q->reports_n;
    if (r->members_n != q->audience_n) {
        violation(s, q->asker, "asks %u members, but lists %u", r->members_n, q->audience_n);
        return;
    }
    for (uint32_t k = 0; k < r->members_n - r->confirmed_n; k++)
        check_absentee(s, q, &r->missing[k]);
    for (const struct truth *t = q->audience; t < q->audience + q->audience_n; t++) {
        if (t->verdict == 0 && !t->is_handed)
            violation(s, q->asker, "falsely confirms its message for node %u", t->host);
        subscribers_n += t->verdict == 0 ? subscribers_of(q, &t->id) : 0;
    }
    if (subscribers_n != r->subscribers_n)
        violation(s, q->asker, "counts %llu subscribers instead of %llu",
                  (unsigned long long)r->subscribers_n, (unsigned long long)subscribers_n);
    check_replies(s, q, r);
}

/* ---- expectations and figures ---- */

struct hs_sim_asks questions_figures(const struct hs_sim *s)
{
    struct hs_sim_asks f = {0};
    int64_t us[MEASURED_MAX];

    for (const struct question *q = s->questions; q != NULL && f.n < MEASURED_MAX; q = q->older) {
        if (!q->is_measured || q->ended_at == NEVER)
            continue;
        us[f.n++] = q->ended_at - q->started_at;
        double ratio = (double)us[f.n - 1] / (double)hs_max(q->handed_at - q->started_at, 1);

        f.ratio_max = ratio > f.ratio_max ? ratio : f.ratio_max;
        f.reports_max = (uint32_t)hs_max(f.reports_max, (int64_t)q->reports_n);
    }
    if (f.n == 0)
        return f;
    qsort(us, f.n, sizeof(us[0]), hs_compare_int64);
    int64_t p50_us = us[f.n / 2];

    f.p50_ms = (double)p50_us / MS;
    f.max_ms = (double)us[f.n - 1] / MS;
    return f;
}

/* Whether the last ask or poll has ended, with this verdict for each host of the set. */
static bool has_verdict(const struct hs_sim *s, const uint8_t *set, const char *verdict, char *why,
                        size_t n)
{
    const struct question *q = s->questions;
    uint32_t left = 0;

    while (q != NULL && q->kind == QUESTION_SURVEY)
        q = q->older;
    snprintf(why, n, "the last ask or poll has not ended");
    if (q == NULL || q->ended_at == NEVER)
        return false;
    for (uint32_t i = 0; i < s->n; i++)
        left += set[i] != 0;
    for (const struct truth *t = q->audience; t < q->audience + q->audience_n; t++) {
        if (t->life == 0 || set[t->host] == 0)
            continue;
        const char *is_now = t->verdict == 0
                                 ? "confirmed"
                                 : hs_ask_reason_name((enum hs_ask_reason)(t->verdict - 1));

        snprintf(why, n, "node %u has the verdict \"%s\"", t->host, is_now);
        if (!is(is_now, verdict))
            return false;
        left--;
    }
    snprintf(why, n, "%u of these nodes were not running, or not in the audience", left);
    return left == 0;
}

bool questions_hold(struct hs_sim *s, const struct words *w, bool *known, char *why, size_t n)
{
    bool is_ratio = is(w->w[0], "confirmation");
    int64_t limit = 0;

    *known = (is_ratio || is(w->w[0], "reports")) && words_number(w->w[2], &limit);
    if (*known) {
        struct hs_sim_asks f = questions_figures(s);
        double value = is_ratio ? 100 * f.ratio_max : f.reports_max;
        snprintf(why, n, "the figure is %.0f, of %u asks", value, f.n);
        return f.n > 0 && value < (double)limit;
    }
    if (!is(w->w[0], "verdict"))
        return false;
    uint8_t *set = must(hs_alloc(s->n));

    *known = sets_read(s, w->w + 3, w->n - 3, set);
    bool holds = *known && has_verdict(s, set, w->w[1], why, n);

    hs_free(set);
    return holds;
}

void questions_fini(struct hs_sim *s)
{
    while (s->questions != NULL) {
        struct question *q = s->questions;
        s->questions = q->older;
        hs_free(q);
    }
}

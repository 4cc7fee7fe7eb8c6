/* checks.c - what no view of a sound cluster shows for long.
 *
 * Each check walks the view once. What a cluster goes through while it forms or
 * fails over looks the same for a moment, so all but a split have to last.
 */
#include "events_int.h"

#include <stdio.h>
#include <string.h>

enum {
    FOREIGN_FRAMES_MIN = 3,
    REFUSALS_MIN = 3, /* one may be a certificate that is being replaced */
    CERTIFICATE_WEEK_S = 7 * 24 * 3600,
};

static int64_t recent_ms(const struct look *k)
{
    return hs_topo_recent_ms(k->timeout_ms);
}

static bool is_recent(const struct look *k, int64_t at_ms)
{
    return at_ms != 0 && k->new->taken_ms - at_ms < recent_ms(k);
}

static void begin(struct line *l, enum hs_events_kind kind, const struct hs_topo_node *n)
{
    line_begin(l, kind);
    line_node(l, n);
}

static void other(struct line *l, const struct hs_topo_node *n)
{
    line_id(l, "other", n != NULL ? &n->id : NULL);
    line_text(l, "other_name", n != NULL ? n->nodename : "");
}

static void check_split(struct hs_events *w, const struct look *k, const struct hs_topo_node *n)
{
    if (n->split_with == 0)
        return;
    const struct hs_topo_node *with = &k->new->nodes[n->split_with - 1];
    struct line l;
    begin(&l, HS_EVENTS_SPLIT, n);
    other(&l, with);
    line_int(&l, "slot", n->split_slot);
    line_int(&l, "epoch", (int64_t)with->config_epoch);
    events_found(w, k, &l, &n->id, &with->id, 0);
}

static void check_sub_replica(struct hs_events *w, const struct look *k,
                              const struct hs_topo_node *n)
{
    if ((n->flags & HS_NODE_SLAVE) == 0 || n->master == HS_TOPO_NONE)
        return;
    const struct hs_topo_node *m = &k->new->nodes[n->master];
    if ((m->flags & HS_NODE_SLAVE) == 0)
        return;
    struct line l;
    begin(&l, HS_EVENTS_SUB_REPLICA, n);
    line_id(&l, "master", &m->id);
    line_id(&l, "above", m->master != HS_TOPO_NONE ? &k->new->nodes[m->master].id : NULL);
    events_found(w, k, &l, &n->id, NULL, 2 * recent_ms(k));
}

static void check_one_way(struct hs_events *w, const struct look *k, const struct hs_topo_node *n)
{
    enum hs_one_way way = hs_links_one_way(w->conf.links, n, k->new->taken_ms, k->timeout_ms);
    if (way == HS_ONE_WAY_NO)
        return;
    int64_t heard_ms = way == HS_ONE_WAY_TO ? n->heard_to_ms : n->heard_from_ms;
    if (heard_ms == 0) /* never heard: silent since an answer was first due */
        heard_ms = way == HS_ONE_WAY_TO ? n->ping_sent_ms : n->link_to_ms;
    struct line l;
    begin(&l, HS_EVENTS_ONE_WAY, n);
    line_text(&l, "direction", way == HS_ONE_WAY_TO ? "to" : "from");
    line_int(&l, "silent_ms", heard_ms < k->new->taken_ms ? k->new->taken_ms - heard_ms : 0);
    events_found(w, k, &l, &n->id, NULL, recent_ms(k));
}

/* Nodes of our own kind may follow each other, each beside a store of its own; a stock
 * replica is known by what it asks for, once a second. */
static void check_follower(struct hs_events *w, const struct look *k, const struct hs_topo_node *n)
{
    bool is_asked =
        k->asked_for_data_ms != 0 && k->now.mono.ms - k->asked_for_data_ms < recent_ms(k);
    if (n->master != 0 || (n->flags & HS_NODE_FAIL) != 0 || !(k->watches_only || is_asked))
        return;
    struct line l;
    begin(&l, HS_EVENTS_FOLLOWER, n);
    events_found(w, k, &l, &n->id, NULL, 0);
}

/* ---- those that need another node to compare with ---- */

/* The first node before this one with the same key, found by hash. */
static const struct hs_topo_node *
earlier(struct hs_events *w, const struct hs_topo *t, uint32_t ix, uint64_t hash,
        bool (*same)(const struct hs_topo_node *a, const struct hs_topo_node *b))
{
    uint32_t mask = w->buckets_n - 1, at = (uint32_t)hash & mask;
    while (w->buckets[at] != 0) {
        const struct hs_topo_node *n = &t->nodes[w->buckets[at] - 1];
        if (same(n, &t->nodes[ix]))
            return n;
        at = (at + 1) & mask;
    }
    w->buckets[at] = (uint16_t)(ix + 1);
    return NULL;
}

static bool same_epoch(const struct hs_topo_node *a, const struct hs_topo_node *b)
{
    return a->config_epoch == b->config_epoch;
}

/* Only who has slots, or claims one, takes another epoch. */
static bool settles_epochs(const struct hs_topo_node *n)
{
    return is_member(n) && (n->flags & (HS_NODE_MASTER | HS_NODE_FAIL)) == HS_NODE_MASTER &&
           (n->slots_n > 0 || n->split_with != 0);
}

/* One condition for each epoch, named by the two that were found first. */
static void check_epochs(struct hs_events *w, const struct look *k)
{
    const struct hs_topo *t = k->new;
    events_clear_buckets(w, t->nodes_n);
    for (uint32_t i = 0; i < t->nodes_n; i++) {
        const struct hs_topo_node *n = &t->nodes[i];
        if (!settles_epochs(n))
            continue;
        uint64_t hash = events_hash(&n->config_epoch, sizeof(n->config_epoch), 1);
        const struct hs_topo_node *with = earlier(w, t, i, hash, same_epoch);
        if (with == NULL)
            continue;
        struct line l;
        struct hs_node_id key = {{0}};
        snprintf(key.hex, sizeof(key.hex), "%llu", (unsigned long long)n->config_epoch);
        begin(&l, HS_EVENTS_EQUAL_EPOCHS, n);
        other(&l, with);
        line_int(&l, "epoch", (int64_t)n->config_epoch);
        events_found(w, k, &l, &key, NULL, 2 * recent_ms(k));
    }
}

static bool same_address(const struct hs_topo_node *a, const struct hs_topo_node *b)
{
    return a->cport == b->cport && strcmp(a->ip, b->ip) == 0;
}

static void check_addresses(struct hs_events *w, const struct look *k)
{
    const struct hs_topo *t = k->new;
    events_clear_buckets(w, t->nodes_n);
    for (uint32_t i = 0; i < t->nodes_n; i++) {
        const struct hs_topo_node *n = &t->nodes[i];
        if (!is_member(n) || (n->flags & HS_NODE_NOADDR) != 0 || n->ip[0] == '\0')
            continue;
        if (t->is_fleet && hs_topo_member_state(n) != HS_MEMBER_OK)
            continue; /* fleets reuse addresses as a matter of routine */
        uint64_t hash = events_hash(n->ip, strlen(n->ip), n->cport);
        const struct hs_topo_node *with = earlier(w, t, i, hash, same_address);
        if (with == NULL)
            continue;
        struct line l;
        begin(&l, HS_EVENTS_TWIN, n);
        other(&l, with);
        line_text(&l, "why", "same-address");
        line_address(&l, "other_address", with);
        events_found(w, k, &l, &n->id, &with->id, recent_ms(k));
    }
}

/* A node that moves is heard from both addresses for a moment at most. */
static void check_second_addresses(struct hs_events *w, const struct look *k)
{
    for (uint32_t i = 0; i < k->new->second_n; i++) {
        const struct hs_topo_second *s = &k->new->second[i];
        const struct hs_topo_node *n = &k->new->nodes[s->node];
        struct line l;
        begin(&l, HS_EVENTS_TWIN, n);
        other(&l, NULL);
        line_text(&l, "why", "two-addresses");
        line_at(&l, "other_address", s->ip, s->port != 0 ? s->port : s->tls_port, s->cport);
        events_found(w, k, &l, &n->id, &n->id, recent_ms(k));
    }
}

/* This node has taken a new ID, so the condition ends at the next look. */
static void check_clone(struct hs_events *w, const struct look *k)
{
    const struct hs_topo_node *self = &k->new->nodes[0];
    struct line l;
    if (k->new->clones_n == (k->old != NULL ? k->old->clones_n : 0))
        return;
    begin(&l, HS_EVENTS_TWIN, self);
    other(&l, k->old != NULL ? &k->old->nodes[0] : NULL);
    line_text(&l, "why", "cloned");
    line_text(&l, "other_address", "");
    events_found(w, k, &l, &self->id, &self->id, 0);
}

static void check_foreign(struct hs_events *w, const struct look *k)
{
    for (uint32_t i = 0; i < k->new->foreign_n; i++) {
        const struct hs_topo_foreign *f = &k->new->foreign[i];
        uint16_t ix = hs_topo_find(k->new, &f->id);
        bool is_us = ix == 0;
        if ((ix != HS_TOPO_NONE && !is_us) || !is_recent(k, f->last_ms) ||
            f->frames < FOREIGN_FRAMES_MIN)
            continue;
        struct line l;
        if (is_us) {
            begin(&l, HS_EVENTS_TWIN, &k->new->nodes[0]);
            other(&l, NULL);
            line_text(&l, "why", "our-id");
            line_text(&l, "other_address", f->ip);
            events_found(w, k, &l, &f->id, &f->id, recent_ms(k));
            continue;
        }
        line_begin(&l, HS_EVENTS_FOREIGN);
        line_id(&l, "sender", &f->id);
        line_text(&l, "ip", f->ip);
        line_int(&l, "frames", (int64_t)f->frames);
        events_found(w, k, &l, &f->id, NULL, recent_ms(k));
    }
}

/* Whose the address is: by the bus port if we dialed it. Of several nodes at the
 * address of one that dialed us it is the one without a link to us. NULL: nobody's,
 * or not to be told apart (*strange is false then). */
static const struct hs_topo_node *refused_node(const struct hs_topo *t,
                                               const struct hs_tls_refusal *r, bool *strange)
{
    const struct hs_topo_node *found = NULL;
    uint32_t found_n = 0;
    *strange = true;
    for (uint32_t i = 1; i < t->nodes_n; i++) {
        const struct hs_topo_node *n = &t->nodes[i];
        if (strcmp(n->ip, r->ip) != 0 || (r->port != 0 && r->port != n->cport))
            continue;
        *strange = false;
        if (r->port == 0 && n->link_from_ms != 0)
            continue;
        found = n;
        found_n++;
    }
    return found_n == 1 ? found : NULL;
}

/* Anybody who reaches the port can fail; only addresses of nodes are told of. */
static void check_refusals(struct hs_events *w, const struct look *k)
{
    for (uint32_t i = 0; i < k->refusals_n; i++) {
        const struct hs_tls_refusal *r = &k->refusals[i];
        bool strange;
        const struct hs_topo_node *n = refused_node(k->new, r, &strange);
        if (strange || r->times < REFUSALS_MIN || k->now.mono.ms - r->last_ms >= recent_ms(k))
            continue;
        struct line l;
        line_begin(&l, HS_EVENTS_TLS_REFUSED);
        if (n != NULL) {
            line_node(&l, n);
        } else {
            line_id(&l, "node", NULL);
            line_text(&l, "name", "");
            line_text(&l, "address", r->ip);
            line_text(&l, "role", "");
        }
        line_text(&l, "direction", r->port != 0 ? "to" : "from");
        line_text(&l, "reason", r->why);
        struct hs_node_id key = {.hex = ""};
        snprintf(key.hex, sizeof(key.hex), "%016llx",
                 (unsigned long long)events_hash(r->ip, strlen(r->ip), r->port));
        events_found(w, k, &l, &key, NULL, 0);
    }
}

static void check_disk(struct hs_events *w, const struct look *k)
{
    if (k->save_error[0] == '\0')
        return;
    struct line l;
    line_begin(&l, HS_EVENTS_DISK);
    line_text(&l, "error", k->save_error);
    line_int(&l, "failures", (int64_t)k->save_failures);
    events_found(w, k, &l, NULL, NULL, 0);
}

static void check_certificate(struct hs_events *w, const struct look *k)
{
    int64_t left_s = k->certificate_end_s - k->now.wall.ms / 1000;
    if (k->certificate_end_s == 0 || left_s > CERTIFICATE_WEEK_S)
        return;
    struct line l;
    line_begin(&l, left_s > 0 ? HS_EVENTS_CERTIFICATE_ENDS : HS_EVENTS_CERTIFICATE_EXPIRED);
    line_int(&l, "ends_in_s", left_s);
    events_found(w, k, &l, NULL, NULL, 0);
}

/* What is wrong with who is what: it stays so until another version. */
static void check_shape(struct hs_events *w, const struct look *k)
{
    uint64_t found_n = w->found_n;
    if (w->sound == k->new->version + 1)
        return;
    for (uint32_t i = 0; i < k->new->nodes_n; i++) {
        const struct hs_topo_node *n = &k->new->nodes[i];
        if (!is_member(n))
            continue;
        check_split(w, k, n);
        check_sub_replica(w, k, n);
    }
    check_epochs(w, k);
    check_addresses(w, k);
    w->sound = found_n == w->found_n ? k->new->version + 1 : 0;
}

/* What only a member of the cluster can observe. */
static void check_bus(struct hs_events *w, const struct look *k)
{
    for (uint32_t i = 0; i < k->new->nodes_n; i++) {
        const struct hs_topo_node *n = &k->new->nodes[i];
        if (!is_member(n))
            continue;
        check_one_way(w, k, n);
        check_follower(w, k, n);
    }
    check_second_addresses(w, k);
    check_foreign(w, k);
    check_clone(w, k);
    check_refusals(w, k);
    events_check_troubles(w, k);
}

void events_check(struct hs_events *w, const struct look *k)
{
    check_shape(w, k);
    if (!k->new->is_monitored)
        check_bus(w, k);
    check_disk(w, k);
    check_certificate(w, k);
    events_settle(w, k);
}

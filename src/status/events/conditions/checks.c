/* checks.c - finds the conditions that a snapshot shows.
 *
 * Each check walks the snapshot once. A cluster that forms or fails over shows the same signs for a
 * moment, so most conditions must last before they begin.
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

/* The key of a condition that is about one node, or about an ordered pair. */
static uint64_t key_of(const struct hs_node_id *a, const struct hs_node_id *b)
{
    return events_hash(a, sizeof(*a), b != NULL ? events_hash(b, sizeof(*b), 1) : 0);
}

static void check_split(struct hs_events *w, const struct look *k, const struct hs_topo_node *n)
{
    if (n->split_with == 0)
        return;
    const struct hs_topo_node *with = &k->new->nodes[n->split_with - 1];
    events_found(w, k,
                 &(struct finding){.facts = {.kind = HS_CONDITION_SPLIT,
                                             .value = n->split_slot,
                                             .epoch = (int64_t)with->config_epoch},
                                   .node = n,
                                   .other = with,
                                   .key = key_of(&n->id, &with->id)});
}

static void check_sub_replica(struct hs_events *w, const struct look *k,
                              const struct hs_topo_node *n)
{
    if ((n->flags & HS_NODE_SLAVE) == 0 || n->master == HS_TOPO_NONE)
        return;
    const struct hs_topo_node *m = &k->new->nodes[n->master];
    if ((m->flags & HS_NODE_SLAVE) == 0)
        return;
    struct finding f = {
        .facts.kind = HS_CONDITION_SUB_REPLICA, .node = n, .other = m, .key = key_of(&n->id, NULL)};
    if (m->master != HS_TOPO_NONE)
        f.facts.above = k->new->nodes[m->master].id;
    events_found(w, k, &f);
}

static void check_one_way(struct hs_events *w, const struct look *k, const struct hs_topo_node *n)
{
    enum hs_one_way way = hs_links_one_way(w->conf.links, n, k->new->taken_ms, k->timeout_ms);
    if (way == HS_ONE_WAY_NO)
        return;
    int64_t heard_ms = way == HS_ONE_WAY_TO ? n->heard_to_ms : n->heard_from_ms;
    if (heard_ms == 0) /* never heard: silent since an answer was first due */
        heard_ms = way == HS_ONE_WAY_TO ? n->ping_sent_ms : n->link_to_ms;
    enum hs_cause cause = way == HS_ONE_WAY_TO ? HS_CAUSE_UNREACHED_PEER : HS_CAUSE_UNREACHED_SELF;
    events_found(w, k,
                 &(struct finding){.facts = {.kind = HS_CONDITION_ONE_WAY,
                                             .cause = cause,
                                             .value = hs_max(0, k->new->taken_ms - heard_ms)},
                                   .node = n,
                                   .key = key_of(&n->id, NULL)});
}

/* Sidecars may replicate each other. A server that replicates this node is recognized by its
 * request for data, which it repeats once a second. */
static void check_follower(struct hs_events *w, const struct look *k, const struct hs_topo_node *n)
{
    bool is_asked =
        k->asked_for_data_ms != 0 && k->now.mono.ms - k->asked_for_data_ms < recent_ms(k);
    if (n->master != 0 || (n->flags & HS_NODE_FAIL) != 0 || !(k->watches_only || is_asked))
        return;
    events_found(w, k,
                 &(struct finding){
                     .facts.kind = HS_CONDITION_FOLLOWER, .node = n, .key = key_of(&n->id, NULL)});
}

/* ---- conditions between two nodes ---- */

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

/* Only a master that has or claims slots resolves a collision. */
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
        events_found(w, k,
                     &(struct finding){.facts = {.kind = HS_CONDITION_EQUAL_EPOCHS,
                                                 .epoch = (int64_t)n->config_epoch},
                                       .node = n,
                                       .other = with,
                                       .key = n->config_epoch});
    }
}

static bool same_address(const struct hs_topo_node *a, const struct hs_topo_node *b)
{
    return a->cport == b->cport && strcmp(a->ip, b->ip) == 0;
}

/* Without another node, the twin has the ID of `n`. */
static struct finding twin(enum hs_cause cause, const struct hs_topo_node *n,
                           const struct hs_topo_node *other)
{
    return (struct finding){.facts = {.kind = HS_CONDITION_TWIN, .cause = cause},
                            .node = n,
                            .other = other,
                            .key = key_of(&n->id, other != NULL ? &other->id : &n->id)};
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
        struct finding f = twin(HS_CAUSE_SAME_ADDRESS, n, with);
        line_node_address(with, f.facts.address);
        events_found(w, k, &f);
    }
}

/* A node that moves is heard from both addresses for a moment at most. */
static void check_second_addresses(struct hs_events *w, const struct look *k)
{
    for (uint32_t i = 0; i < k->new->second_n; i++) {
        const struct hs_topo_second *s = &k->new->second[i];
        const struct hs_topo_node *n = &k->new->nodes[s->node];
        struct finding f = twin(HS_CAUSE_TWO_ADDRESSES, n, NULL);
        line_format_address(s->ip, s->port != 0 ? s->port : s->tls_port, s->cport, f.facts.address);
        events_found(w, k, &f);
    }
}

/* This node has taken a new ID, so the condition ends at the next look. */
static void check_clone(struct hs_events *w, const struct look *k)
{
    if (k->new->clones_n == (k->old != NULL ? k->old->clones_n : 0))
        return;
    struct finding f = twin(HS_CAUSE_CLONED, &k->new->nodes[0], NULL);
    f.other = k->old != NULL ? &k->old->nodes[0] : NULL;
    f.is_certain = true;
    events_found(w, k, &f);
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
        struct finding found = {
            .facts = {.kind = HS_CONDITION_FOREIGN, .node = f->id, .value = (int64_t)f->frames},
            .key = key_of(&f->id, NULL)};
        if (is_us)
            found = twin(HS_CAUSE_OUR_ID, &k->new->nodes[0], NULL);
        memcpy(found.facts.address, f->ip, HS_IP_LEN);
        events_found(w, k, &found);
    }
}

/* Finds the peer of a failed handshake: by its bus port if this node has dialled, and otherwise as
 * the only node at that address without an inbound link. Returns NULL if several nodes match, or
 * if none does. Sets *strange if no node has that address. */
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

/* Any scanner can fail a handshake, so only the addresses of known nodes are reported. */
static void check_refusals(struct hs_events *w, const struct look *k)
{
    for (uint32_t i = 0; i < k->refusals_n; i++) {
        const struct hs_tls_refusal *r = &k->refusals[i];
        bool strange;
        const struct hs_topo_node *n = refused_node(k->new, r, &strange);
        if (strange || r->times < REFUSALS_MIN || k->now.mono.ms - r->last_ms >= recent_ms(k))
            continue;
        struct finding f = {
            .facts = {.kind = HS_CONDITION_TLS_REFUSED,
                      .cause = r->port != 0 ? HS_CAUSE_OUTBOUND_TLS : HS_CAUSE_INBOUND_TLS},
            .node = n,
            .key = events_hash(r->ip, strlen(r->ip), r->port)};
        memcpy(f.facts.address, r->ip, HS_IP_LEN);
        snprintf(f.facts.reason, sizeof(f.facts.reason), "%s", r->why);
        events_found(w, k, &f);
    }
}

static void check_disk(struct hs_events *w, const struct look *k)
{
    if (k->save_error[0] == '\0')
        return;
    struct finding f = {
        .facts = {.kind = HS_CONDITION_SAVE_FAILS, .value = (int64_t)k->save_failures}};
    snprintf(f.facts.reason, sizeof(f.facts.reason), "%s", k->save_error);
    events_found(w, k, &f);
}

static void check_certificate(struct hs_events *w, const struct look *k)
{
    int64_t left_s = k->certificate_end_s - k->now.wall.ms / 1000;
    if (k->certificate_end_s == 0 || left_s > CERTIFICATE_WEEK_S)
        return;
    enum hs_condition_kind kind =
        left_s > 0 ? HS_CONDITION_CERTIFICATE_ENDS : HS_CONDITION_CERTIFICATE_EXPIRED;
    events_found(w, k, &(struct finding){.facts = {.kind = kind, .value = left_s}});
}

/* Roles, epochs and addresses change only with the version, so a sound version is checked once. */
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

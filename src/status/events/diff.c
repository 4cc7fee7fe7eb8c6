/* diff.c - two views of one node, compared: who came, who went, and what about
 * each of the others is another than before.
 */
#include "events_int.h"

#include "hearsay/catalog.h"

#include <stdio.h>
#include <string.h>

/* ---- which node of one view is which of the other ---- */

uint64_t events_hash(const void *p, size_t n, uint64_t seed)
{
    uint64_t h = hs_hash((const uint64_t[]){hs_hash(p, n), seed}, 2 * sizeof(seed));
    return h ^ h >> 29;
}

void events_clear_buckets(struct hs_events *w, uint32_t n)
{
    for (w->buckets_n = 16; w->buckets_n < 2 * n;)
        w->buckets_n *= 2;
    memset(w->buckets, 0, w->buckets_n * sizeof(w->buckets[0]));
}

static uint16_t *bucket_of(struct hs_events *w, const struct hs_topo *t,
                           const struct hs_node_id *id)
{
    uint32_t mask = w->buckets_n - 1;
    uint32_t at = (uint32_t)events_hash(id->hex, HS_ID_LEN, 0) & mask;
    while (w->buckets[at] != 0 &&
           memcmp(t->nodes[w->buckets[at] - 1].id.hex, id->hex, HS_ID_LEN) != 0)
        at = (at + 1) & mask;
    return &w->buckets[at];
}

static uint64_t flips_of(const struct hs_topo *t)
{
    return t->catalog != NULL ? t->catalog->flips_n : 0;
}

/* A flip changes the instances of members that have not changed themselves. */
struct hs_topo_changes events_changes(const struct look *k)
{
    if (flips_of(k->old) == flips_of(k->new))
        return hs_topo_changes(k->old, k->new);
    uint32_t old_n = k->old->nodes_n, new_n = k->new->nodes_n;
    return (struct hs_topo_changes){NULL, old_n > new_n ? old_n : new_n};
}

static bool has_member(const struct hs_topo *t, uint32_t ix)
{
    return ix < t->nodes_n && is_member(&t->nodes[ix]);
}

/* Most nodes keep their places, so only the others are looked up. */
void events_match(struct hs_events *w, const struct look *k)
{
    struct hs_topo_changes changes = events_changes(k);
    events_clear_buckets(w, changes.n);
    for (uint32_t c = 0; c < changes.n; c++) {
        uint32_t i = hs_topo_changed(changes, c);
        bool stays = has_member(k->old, i) && has_member(k->new, i) &&
                     memcmp(&k->old->nodes[i].id, &k->new->nodes[i].id, HS_ID_LEN) == 0;
        w->was[i] = w->is[i] = stays ? (uint16_t)i : HS_TOPO_NONE;
        if (!stays && has_member(k->old, i))
            *bucket_of(w, k->old, &k->old->nodes[i].id) = (uint16_t)(i + 1);
    }
    for (uint32_t c = 0; c < changes.n; c++) {
        uint32_t i = hs_topo_changed(changes, c);
        if (!has_member(k->new, i) || w->was[i] != HS_TOPO_NONE)
            continue;
        uint16_t found = *bucket_of(w, k->old, &k->new->nodes[i].id);
        if (found == 0)
            continue;
        w->was[i] = (uint16_t)(found - 1);
        w->is[found - 1] = (uint16_t)i;
    }
}

/* ---- one node ---- */

static const struct hs_node_id *master_id(const struct hs_topo *t, const struct hs_topo_node *n)
{
    return n->master == HS_TOPO_NONE ? NULL : &t->nodes[n->master].id;
}

static void begin(struct line *l, enum hs_events_kind kind, const struct hs_topo_node *n)
{
    line_begin(l, kind);
    line_node(l, n);
}

static void tags(struct hs_events *w, const char *before, const struct hs_topo_node *n)
{
    struct line l;
    if (strcmp(before, hs_topo_tags(n)) == 0)
        return;
    begin(&l, HS_EVENTS_TAGS, n);
    line_tags(&l, hs_topo_tags(n));
    events_tell(w, &l);
}

static void came(struct hs_events *w, const struct look *k, const struct hs_topo_node *n)
{
    struct line l;
    begin(&l, HS_EVENTS_NODE, n);
    line_id(&l, "master", master_id(k->new, n));
    events_tell(w, &l);
    tags(w, "", n);
    events_services(w, k, NULL, n);
}

static void went(struct hs_events *w, const struct look *k, const struct hs_topo_node *n)
{
    struct line l;
    events_services(w, k, n, NULL);
    begin(&l, HS_EVENTS_NODE_GONE, n);
    line_id(&l, "master", master_id(k->old, n));
    line_int(&l, "slots", n->slots_n);
    events_tell(w, &l);
}

/* ids differ, or only one is there */
static bool is_other(const struct hs_node_id *a, const struct hs_node_id *b)
{
    if (a == NULL || b == NULL)
        return a != b;
    return memcmp(a->hex, b->hex, HS_ID_LEN) != 0;
}

static void role(struct hs_events *w, const struct look *k, const struct hs_topo_node *o,
                 const struct hs_topo_node *n)
{
    const struct hs_node_id *before = master_id(k->old, o), *after = master_id(k->new, n);
    /* A store that got no address from ROLE needs a reason to ask again. */
    bool is_released = n == k->new->nodes && k->old->withholds_master && !k->new->withholds_master;
    if (((o->flags ^ n->flags) & HS_NODE_SLAVE) == 0 && !is_other(before, after) && !is_released)
        return;
    struct line l;
    begin(&l, HS_EVENTS_ROLE, n);
    line_text(&l, "old", (o->flags & HS_NODE_SLAVE) != 0 ? "replica" : "master");
    line_text(&l, "new", (n->flags & HS_NODE_SLAVE) != 0 ? "replica" : "master");
    line_id(&l, "old_master", before);
    line_id(&l, "new_master", after);
    events_tell(w, &l);
}

static void address(struct hs_events *w, const struct hs_topo_node *o, const struct hs_topo_node *n)
{
    if (strcmp(o->ip, n->ip) == 0 && o->port == n->port && o->tls_port == n->tls_port &&
        o->cport == n->cport)
        return;
    struct line l;
    begin(&l, HS_EVENTS_ADDRESS, n);
    line_address(&l, "old", o);
    line_address(&l, "new", n);
    events_tell(w, &l);
}

static void name(struct hs_events *w, const struct hs_topo_node *o, const struct hs_topo_node *n)
{
    if (strcmp(o->nodename, n->nodename) == 0 && strcmp(o->hostname, n->hostname) == 0)
        return;
    struct line l;
    begin(&l, HS_EVENTS_NAME, n);
    line_text(&l, "old", o->nodename);
    line_text(&l, "new", n->nodename);
    line_text(&l, "old_hostname", o->hostname);
    line_text(&l, "new_hostname", n->hostname);
    events_tell(w, &l);
}

/* How long since a moment of the view; 0 if there was none. */
static int64_t since(const struct look *k, int64_t at_ms)
{
    return at_ms == 0 || at_ms > k->new->taken_ms ? 0 : k->new->taken_ms - at_ms;
}

static void over(struct hs_events *w, const struct look *k, enum hs_events_kind kind,
                 const struct hs_topo_node *n, int64_t from_ms)
{
    struct line l;
    begin(&l, kind, n);
    line_int(&l, "slots", n->slots_n);
    line_int(&l, "after_ms", since(k, from_ms));
    events_tell(w, &l);
}

/* The first few of the other masters that say so too. */
static void accusers(struct line *l, const struct hs_topo *t, const struct hs_topo_node *n)
{
    char ids[HS_TOPO_ACCUSERS * (HS_ID_LEN + 1) + 1] = "";
    size_t at = 0;
    for (uint32_t i = 0; i < n->accusers_n; i++)
        at += (size_t)snprintf(ids + at, sizeof(ids) - at, "%s%.*s", i > 0 ? "," : "", HS_ID_LEN,
                               t->nodes[n->accusers[i].node].id.hex);
    line_text(l, "accusers", ids);
}

/* The flags that explain the node's state in a member list. */
static uint16_t shown_flags(const struct hs_topo_node *n)
{
    return n->has_left ? 0 : (uint16_t)(n->flags | (n->is_doubted ? HS_NODE_PFAIL : 0));
}

static void health(struct hs_events *w, const struct look *k, const struct hs_topo_node *o,
                   const struct hs_topo_node *n)
{
    struct line l;
    uint16_t before = shown_flags(o), after = shown_flags(n);
    uint16_t on = after & (uint16_t)~before, off = before & (uint16_t)~after;
    if (n->has_left && !o->has_left) {
        begin(&l, HS_EVENTS_LEFT, n);
        line_text(&l, "was", hs_member_state_name(hs_topo_member_state(o)));
        events_tell(w, &l);
        return;
    }
    if (o->has_left && !n->has_left)
        over(w, k, HS_EVENTS_LEFT_OVER, n, o->fail_ms);
    if ((off & HS_NODE_FAIL) != 0) {
        over(w, k, HS_EVENTS_FAIL_OVER, n, o->fail_ms);
        hs_events_note_alive(w, &n->id);
    }
    /* A clone that competes for the member's ID has another address. */
    if ((off & HS_NODE_FAIL) != 0 || (o->crashes_n != n->crashes_n && strcmp(o->ip, n->ip) == 0))
        events_note_return(w, &n->id, k->now.mono);
    /* What became FAIL is suspected no less. */
    if ((off & HS_NODE_PFAIL) != 0 && (n->flags & HS_NODE_FAIL) == 0) {
        over(w, k, HS_EVENTS_PFAIL_OVER, n, o->pfail_ms);
        hs_events_note_alive(w, &n->id);
    }
    if ((on & HS_NODE_PFAIL) != 0) {
        begin(&l, HS_EVENTS_PFAIL, n);
        line_int(&l, "slots", n->slots_n);
        line_int(&l, "silent_ms", since(k, n->ping_sent_ms));
        accusers(&l, k->new, n);
        events_tell(w, &l);
    }
    if ((on & HS_NODE_FAIL) != 0) {
        begin(&l, HS_EVENTS_FAIL, n);
        line_int(&l, "slots", n->slots_n);
        /* A verdict proves a quorum, and usually overtakes the reports that it rests on. */
        line_int(&l, "reports", hs_max(n->reports_n, hs_topo_quorum(k->new)));
        line_int(&l, "quorum", hs_topo_quorum(k->new));
        accusers(&l, k->new, n);
        line_int(&l, "reports_seen", n->reports_n);
        events_tell(w, &l);
    }
}

static void hold(struct hs_events *w, const struct look *k, const struct hs_topo_node *o,
                 const struct hs_topo_node *n)
{
    struct line l;
    if (o->is_unstable == n->is_unstable)
        return;
    begin(&l, n->is_unstable ? HS_EVENTS_UNSTABLE : HS_EVENTS_UNSTABLE_OVER, n);
    if (n->is_unstable)
        line_int(&l, "left_s", hs_topo_hold_left_s(n, k->new->taken_ms));
    else
        line_text(&l, "state", hs_member_state_name(hs_topo_member_state(n)));
    events_tell(w, &l);
}

static void epoch(struct hs_events *w, const struct hs_topo_node *o, const struct hs_topo_node *n)
{
    if (o->config_epoch == n->config_epoch)
        return;
    struct line l;
    begin(&l, HS_EVENTS_EPOCH, n);
    line_int(&l, "old", (int64_t)o->config_epoch);
    line_int(&l, "new", (int64_t)n->config_epoch);
    events_tell(w, &l);
}

static void link_end(struct hs_events *w, const struct look *k, const struct hs_topo_node *n,
                     int64_t before_ms, int64_t now_ms, const char *direction)
{
    struct line l;
    if ((before_ms == 0) == (now_ms == 0))
        return;
    begin(&l, now_ms != 0 ? HS_EVENTS_LINK : HS_EVENTS_LINK_OVER, n);
    line_text(&l, "direction", direction);
    if (now_ms == 0)
        line_int(&l, "after_ms", since(k, before_ms));
    events_tell(w, &l);
}

static void links(struct hs_events *w, const struct look *k, const struct hs_topo_node *o,
                  const struct hs_topo_node *n)
{
    if (k->new->is_monitored) /* this node has no links to a monitored server */
        return;
    if (n->mesh == HS_TOPO_INDIRECT) /* its links open and close as a matter of routine */
        return;
    link_end(w, k, n, o->link_to_ms, n->link_to_ms, "to");
    link_end(w, k, n, o->link_from_ms, n->link_from_ms, "from");
    if (o->link_from_ms != 0 && n->link_from_ms == 0 && (n->flags & EVENTS_DOWN) == 0)
        w->ended[w->ended_n++ % EVENTS_ENDED_MAX] = (struct ended){n->id, k->new->taken_ms};
}

static void compare(struct hs_events *w, const struct look *k, const struct hs_topo_node *o,
                    const struct hs_topo_node *n)
{
    address(w, o, n);
    name(w, o, n);
    tags(w, hs_topo_tags(o), n);
    links(w, k, o, n);
    health(w, k, o, n);
    hold(w, k, o, n);
    role(w, k, o, n);
    epoch(w, o, n);
    events_services(w, k, o, n);
}

/* Nodes have the same places in both, and only their links and is_kept may differ. */
void events_moving(struct hs_events *w, const struct look *k)
{
    HS_ASSERT(k->old->nodes_n == k->new->nodes_n);
    struct hs_topo_changes changes = events_changes(k);
    for (uint32_t c = 0; c < changes.n; c++) {
        uint32_t i = hs_topo_changed(changes, c);
        const struct hs_topo_node *o = &k->old->nodes[i], *n = &k->new->nodes[i];
        if (is_member(n))
            links(w, k, o, n);
        if (o->is_kept != n->is_kept || flips_of(k->old) != flips_of(k->new))
            events_services(w, k, o, n);
    }
}

/* ---- the cluster ---- */

static void state(struct hs_events *w, const struct hs_topo *o, const struct hs_topo *n)
{
    struct line l;
    if (o->last_vote_epoch != n->last_vote_epoch) {
        line_begin(&l, HS_EVENTS_VOTE);
        line_int(&l, "old", (int64_t)o->last_vote_epoch);
        line_int(&l, "new", (int64_t)n->last_vote_epoch);
        events_tell(w, &l);
    }
    if (o->ok == n->ok)
        return;
    line_begin(&l, HS_EVENTS_STATE);
    line_text(&l, "old", o->ok ? "ok" : "fail");
    line_text(&l, "new", n->ok ? "ok" : "fail");
    line_int(&l, "slots_ok", n->slots_ok);
    line_int(&l, "slots_pfail", n->slots_pfail);
    line_int(&l, "slots_fail", n->slots_fail);
    line_int(&l, "size", n->size);
    events_tell(w, &l);
}

static void cut_off(struct hs_events *w, const struct hs_topo *o, const struct hs_topo *n)
{
    struct line l;
    if (hs_rights_of(o->standing).is_apart == hs_rights_of(n->standing).is_apart)
        return;
    line_begin(&l, hs_rights_of(n->standing).is_apart ? HS_EVENTS_CUT_OFF : HS_EVENTS_CUT_OFF_OVER);
    line_id(&l, "node", &n->nodes[0].id);
    events_tell(w, &l);
}

void events_diff(struct hs_events *w, const struct look *k)
{
    struct hs_topo_changes changes = events_changes(k);
    for (uint32_t c = 0; c < changes.n; c++) {
        uint32_t i = hs_topo_changed(changes, c);
        if (!has_member(k->new, i))
            continue;
        if (w->was[i] == HS_TOPO_NONE)
            came(w, k, &k->new->nodes[i]);
        else
            compare(w, k, &k->old->nodes[w->was[i]], &k->new->nodes[i]);
    }
    if (changes.nodes == NULL) /* a patch has no slots */
        events_moves(w, k);
    for (uint32_t c = 0; c < changes.n; c++) {
        uint32_t i = hs_topo_changed(changes, c);
        if (has_member(k->old, i) && w->is[i] == HS_TOPO_NONE)
            went(w, k, &k->old->nodes[i]);
    }
    state(w, k->old, k->new);
    cut_off(w, k->old, k->new);
}

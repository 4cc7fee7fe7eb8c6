/* fleet_checks.c - the checker of fleets: no false FAIL, no return of a reaped member, true lists.
 *
 * The other checkers take a node's ID for fixed, so they do not see fleets.
 */
#include "sim_int.h"

enum {
    IDS_MAX = 1 << 17,
    DETECTION_TIMEOUTS = 5, /* that a cut-off node may need to suspect every other member */
};

struct fleet_id *fleet_id_of(struct hs_sim *s, const struct hs_node_id *id)
{
    uint64_t key = hs_hash(id->hex, HS_ID_LEN) | 1;
    uint32_t k = (uint32_t)(key >> 32) % IDS_MAX;

    if (s->fleet_ids == NULL)
        s->fleet_ids = must(hs_reserve(IDS_MAX * sizeof(*s->fleet_ids)));
    for (uint32_t n = 0; s->fleet_ids[k].key != 0 && s->fleet_ids[k].key != key; n++) {
        HS_ASSERT(n < IDS_MAX);
        k = (k + 1) % IDS_MAX;
    }
    s->fleet_ids[k].key = key;
    return &s->fleet_ids[k];
}

void fleet_seen(struct hs_sim *s, uint32_t i)
{
    struct fleet_id *id = fleet_id_of(s, &s->nodes[i].id);

    id->seen_at = s->now;
    id->node = i;
}

/* The running node with this ID, or NULL. */
static const struct node *holder_of(struct hs_sim *s, const struct hs_node_id *id)
{
    const struct node *n = &s->nodes[fleet_id_of(s, id)->node];

    return n->running && memcmp(&n->id, id, HS_ID_LEN) == 0 ? n : NULL;
}

uint32_t fleet_host_of(struct hs_sim *s, const struct hs_node_id *id)
{
    const struct node *n = holder_of(s, id);

    return n == NULL ? HS_NIL : (uint32_t)(n - s->nodes);
}

static void check_return(struct hs_sim *s, uint32_t i, const struct hs_node_id *id)
{
    int64_t gone_ms = (s->now - fleet_id_of(s, id)->seen_at) / MS;

    if (gone_ms > s->opts.reap_after_ms + DETECTION_TIMEOUTS * (int64_t)s->opts.node_timeout_ms)
        violation(s, i, "adds member %.8s of host %u, which stopped %lld ms ago", id->hex,
                  fleet_id_of(s, id)->node, (long long)gone_ms);
}

void fleet_note(struct hs_sim *s, uint32_t i, const struct hs_action *a)
{
    if (a->note.what == HS_NOTE_CLONED) {
        s->nodes[i].id = a->note.id;
        fleet_seen(s, i);
    } else if (a->note.what == HS_NOTE_NODE_ADDED) {
        s->nodes[i].fleet.has_met = true;
        check_return(s, i, &a->note.id);
    } else if (a->note.what == HS_NOTE_FAIL && a->note.other == HS_NIL) {
        const struct node *n = holder_of(s, &a->note.id);
        s->r.false_fails +=
            n != NULL && !n->fleet.is_leaving && n->sick == 0 && s->now > n->sick_until;
    }
}

static bool list_holds(struct hs_sim *s, uint32_t i, uint32_t running_n, bool is_reaped, char *why,
                       size_t n)
{
    const struct hs_topo *t = view_of(s, i);
    uint32_t ok_n = 1;

    for (const struct hs_topo_node *m = t->nodes + 1; m < t->nodes + t->nodes_n; m++) {
        if ((m->flags & HS_NODE_HANDSHAKE) != 0)
            continue;
        const struct node *holder = holder_of(s, &m->id);
        enum hs_member_state state = hs_topo_member_state(m);
        ok_n += state == HS_MEMBER_OK;
        if (holder != NULL ? state == HS_MEMBER_OK && addr_of_text(m->ip) == holder->addr
                           : state != HS_MEMBER_OK && !is_reaped)
            continue;
        return hs_refuse(why, n, "node %u lists the %s member %.8s of host %u as %s at '%s'", i,
                         holder != NULL ? "running" : "stopped", m->id.hex,
                         fleet_id_of(s, &m->id)->node, hs_member_state_name(state), m->ip);
    }
    snprintf(why, n, "node %u lists %u of %u running members", i, ok_n, running_n);
    return ok_n == running_n;
}

bool fleet_lists_hold(struct hs_sim *s, bool is_reaped, char *why, size_t n)
{
    uint32_t running_n = 0;

    for (uint32_t i = 0; i < s->n; i++)
        running_n += s->nodes[i].running;
    for (uint32_t i = 0; i < s->n; i++)
        if (s->nodes[i].running && !list_holds(s, i, running_n, is_reaped, why, n))
            return false;
    return true;
}

/* Whether every running node in `asked` has every member in `set` as ok or as kept. */
bool fleet_serves(struct hs_sim *s, const uint8_t *set, const uint8_t *asked, char *why, size_t n)
{
    for (uint32_t i = 0; i < s->n; i++) {
        const struct hs_topo *t = asked[i] != 0 && s->nodes[i].running ? view_of(s, i) : NULL;
        for (uint32_t host = 0; t != NULL && host < s->n; host++) {
            if (set[host] == 0)
                continue;
            uint16_t ix = hs_topo_find(t, &s->nodes[host].id);

            if (ix != HS_TOPO_NONE &&
                (t->nodes[ix].is_kept || hs_topo_member_state(&t->nodes[ix]) == HS_MEMBER_OK))
                continue;
            return hs_refuse(why, n, "node %u has dropped node %u", i, host);
        }
    }
    return true;
}

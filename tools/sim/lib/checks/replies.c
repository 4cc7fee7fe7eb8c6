/* replies.c - the content of CLUSTER SLOTS, SHARDS, NODES and INFO, compared between the nodes of
 * one run and between two runs.
 *
 * The comparison leaves out the fields that docs/reference/compatibility.md allows to differ.
 */
#include "sim_int.h"

enum total { STATE, KNOWN, SIZE, ASSIGNED, SLOTS_OK, SLOTS_PFAIL, CURRENT_EPOCH, TOTALS };
enum field { LISTED, HEALTH, ADDRESS, SHARD, READINESS, ROLE, MASTER, SLOTS, EPOCH, FIELDS };

static const char *const total_names[TOTALS] = {
    "cluster_state",    "cluster_known_nodes", "cluster_size",         "cluster_slots_assigned",
    "cluster_slots_ok", "cluster_slots_pfail", "cluster_current_epoch"};
static const char *const field_names[FIELDS] = {
    "presence", "health", "address", "shard", "readiness", "role", "master", "slots", "epoch"};

struct replies {
    uint64_t totals[TOTALS];
    uint64_t lines[][FIELDS]; /* indexed by node */
};

static size_t replies_size(const struct hs_sim *s)
{
    return sizeof(struct replies) + s->n * sizeof(uint64_t[FIELDS]);
}

/* The data of a failed member is no part of a reply. */
static void read_line(const struct hs_sim *s, const struct hs_topo *t, uint32_t k, uint64_t *line)
{
    const struct hs_topo_node *n = &t->nodes[k];

    line[LISTED] = 1;
    line[HEALTH] = n->flags & (HS_NODE_PFAIL | HS_NODE_FAIL | HS_NODE_NOADDR);
    line[ADDRESS] = addr_of_text(n->ip);
    line[SHARD] = hs_get64((const uint8_t *)n->shard_id);
    line[READINESS] = n->repl_offset != 0 && (n->flags & HS_NODE_FAIL) == 0;
    line[ROLE] = n->flags & (HS_NODE_MASTER | HS_NODE_SLAVE | HS_NODE_NOFAILOVER);
    line[MASTER] = n->master == HS_TOPO_NONE ? HS_NIL : ids_find(s, &t->nodes[n->master].id);
    line[EPOCH] = hs_topo_epoch(t, k);
}

static void read_replies(struct hs_sim *s, uint32_t by, struct replies *r)
{
    const struct hs_topo *t = view_of(s, by);
    const uint64_t totals[TOTALS] = {
        t->ok,       t->nodes_n,     t->size,         t->slots_assigned,
        t->slots_ok, t->slots_pfail, t->current_epoch};

    memset(r, 0, replies_size(s));
    memcpy(r->totals, totals, sizeof(totals));
    for (uint32_t k = 0; k < t->nodes_n; k++) {
        uint32_t i = ids_find(s, &t->nodes[k].id);
        if (i != HS_NIL)
            read_line(s, t, k, r->lines[i]);
    }
    for (uint32_t slot = 0, end; slot < HS_SLOTS; slot = end) {
        uint16_t owner = t->owner[slot];
        end = view_run_end(t, slot);
        if (owner != HS_TOPO_NONE)
            r->lines[ids_find(s, &t->nodes[owner].id)][SLOTS] += hs_wire_mix(slot, end);
    }
}

/* Names the first difference in `what`, and returns whether there is one. `fields_n` has the number
 * of leading fields to compare for each node, or is NULL for all fields and totals. */
static bool differ(const struct hs_sim *s, const struct replies *a, const struct replies *b,
                   const uint8_t *fields_n, char what[HS_SIM_LINE_MAX])
{
    for (uint32_t i = 0; i < s->n; i++) {
        for (uint32_t f = 0; f < (fields_n == NULL ? FIELDS : fields_n[i]); f++) {
            if (a->lines[i][f] != b->lines[i][f]) {
                snprintf(what, HS_SIM_LINE_MAX, "the %s of node %u", field_names[f], i);
                return true;
            }
        }
    }
    for (uint32_t k = 0; k < (fields_n == NULL ? TOTALS : CURRENT_EPOCH); k++) {
        if (a->totals[k] != b->totals[k]) {
            snprintf(what, HS_SIM_LINE_MAX, "%s", total_names[k]);
            return true;
        }
    }
    return false;
}

bool replies_alike(struct hs_sim *s, char *why, size_t n)
{
    struct replies *first = must(hs_alloc(replies_size(s))),
                   *other = must(hs_alloc(replies_size(s)));
    uint32_t first_by = HS_NIL;
    char what[HS_SIM_LINE_MAX];
    bool is_alike = true;

    for (uint32_t by = 0; by < s->n && is_alike; by++) {
        if (!s->nodes[by].running)
            continue;
        first_by = first_by == HS_NIL ? by : first_by;
        read_replies(s, by, by == first_by ? first : other);
        is_alike = by == first_by || !differ(s, first, other, NULL, what);
        if (!is_alike)
            snprintf(why, n, "nodes %u and %u differ in %.100s", first_by, by, what);
    }
    hs_free(other);
    hs_free(is_alike ? s->replies : first);
    s->replies = is_alike ? first : s->replies;
    return is_alike;
}

/* Whether a member of the node's shard was ever FAIL. Either replica may have won that election. */
static bool had_failure(const struct hs_sim *s, uint32_t i)
{
    for (uint32_t k = 0; k < s->n; k++) {
        const uint64_t *line = s->replies->lines[k];
        uint64_t shard =
            line[LISTED] != 0 ? line[SHARD] : hs_get64((const uint8_t *)s->nodes[k].shard_id);
        if (s->accused[k] != 0 && shard == s->replies->lines[i][SHARD])
            return true;
    }
    return false;
}

void replies_compare(struct hs_sim *s, const struct hs_sim *full)
{
    uint8_t *fields_n = must(hs_alloc(s->n));
    char what[HS_SIM_LINE_MAX];

    HS_ASSERT(s->replies != NULL && full->replies != NULL);
    for (uint32_t i = 0; i < s->n; i++)
        fields_n[i] = had_failure(s, i) || had_failure(full, i) ? ROLE : EPOCH;
    if (differ(s, s->replies, full->replies, fields_n, what))
        violation(s, HS_NIL, "the replies differ from those of a full mesh in %s", what);
    hs_free(fields_n);
}

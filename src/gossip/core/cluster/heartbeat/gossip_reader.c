/* gossip_reader.c - reads the gossip section of a PING, PONG or MEET.
 *
 * The prefilter (hearsay/prefilter.h) hides healthy entries without a newer PONG time, and hashes
 * the sender's suspects. Without a current prefilter result, the same code reads every entry.
 */
#include "cluster/calls.h"

enum {
    /* Redis and Valkey gossip these flags for healthy nodes, but our cache omits them. */
    IGNORED_FLAGS = HS_NODE_MIGRATE_TO | HS_NODE_EXTENSIONS | HS_NODE_LIGHT,
};

/* How far a peer's clock may run ahead of the local clock, as in Redis. */
#define FUTURE_MS_MAX 500

/* Whether to accept PONG times from the gossip entries. In digest mode they are ignored: entries
 * have no header fingerprint, so they would suppress the PING to a node that has changed. */
static bool has_pong_times(const struct hs_core *c, const struct message *m)
{
    return core_gossip_mode(c, m->members_hash) != GOSSIP_WITH_DIGEST;
}

/* Whether gossip lists as a replica a node that we list as a master. Only a PING can settle that:
 * Redis does not broadcast demotions, and headers can be reordered across the two links. */
static bool role_is_outdated(const struct hs_core *c, uint16_t ix, uint16_t flags)
{
    return (flags & HS_NODE_SLAVE) != 0 && has_flag(c, ix, HS_NODE_MASTER);
}

/* A gossiped PONG counts like a direct one if nobody reports the node. This saves most PINGs. */
static void take_pong_time(const struct hs_core *c, struct summary *b, uint32_t pong_s)
{
    if (pong_s > b->pong_s && pong_s <= core_latest_pong_s(c))
        b->pong_s = pong_s;
}

uint32_t core_latest_pong_s(const struct hs_core *c)
{
    return (uint32_t)((c->now.wall.ms + FUTURE_MS_MAX) / 1000);
}

static bool entry_address(const uint8_t *g, char ip[HS_IP_LEN])
{
    hs_wire_ip(g + HS_G_IP, ip);
    return hs_get16(g + HS_G_CPORT) != 0 && hs_wire_ip_valid(ip);
}

/* Servers may gossip a host name from cluster-announce-ip, but the core resolves no names. The
 * named server also connects to this node, so its source address replaces the name. */
static bool named_entry_address(struct hs_core *c, const uint8_t *g, char ip[HS_IP_LEN])
{
    const char *source = core_stranger_ip(c, g + HS_G_ID);

    if (source == NULL || ip[0] == '\0' || hs_get16(g + HS_G_CPORT) == 0)
        return false;
    memcpy(ip, source, HS_IP_LEN);
    return true;
}

/* Adopts the gossiped address of a node that the sender can reach and this node cannot. */
static void take_address(struct hs_core *c, uint16_t ix, const uint8_t *g)
{
    char ip[HS_IP_LEN];
    uint16_t port = hs_get16(g + HS_G_PORT), pport = hs_get16(g + HS_G_PPORT);
    uint16_t cport = hs_get16(g + HS_G_CPORT);

    if (!entry_address(g, ip)) {
        COUNT(c, gossip_refused);
        return;
    }
    if (core_node_address_is(c, ix, ip, port, pport, cport))
        return;
    /* Unversioned gossip must not override a live member's record, which would not be resent. */
    if (is_overlay(c, ix) && c->mesh.entries[ix].record_len > 0 &&
        c->mesh.entries[ix].status == HS_MESH_ALIVE)
        return;
    core_close_outbound(c, ix, c->now.mono.ms);
    core_node_address(c, ix, ip, port, pport, cport);
    core_node_flags(c, ix, 0, HS_NODE_NOADDR);
    core_note(c, HS_NOTE_ADDRESS_CHANGED, ix, HS_NIL, 0);
    core_reschedule(c, ix);
    core_want_save(c);
}

/* Logs only a step's first few reports, which leaves room for its FAIL notes. */
static void note_report(struct hs_core *c, enum hs_note what, uint16_t suspect, uint16_t by)
{
    if (c->notes_n < REPORT_NOTES_MAX)
        core_note(c, what, suspect, by, 0);
}

static void drop_report(struct hs_core *c, uint16_t sender, uint16_t ix)
{
    if (c->hot[ix].row != NIL16 && core_report_drop(c, ix, sender))
        note_report(c, HS_NOTE_REPORT_DROPPED, ix, sender);
}

/* Handles gossip that lists ix as healthy. pong_s is 0 if the PONG time must be ignored. */
void core_reported_healthy(struct hs_core *c, uint16_t sender, uint16_t ix, uint32_t pong_s)
{
    drop_report(c, sender, ix);
    if (has_flag(c, ix, HS_NODE_FAIL)) {
        edit_past(c, ix)->reported_healthy_at = c->now.mono.ms;
        core_fail_to_pfail(c, ix, sender);
    }
    /* Only a direct PONG clears the local PFAIL. */
    if (c->hot[ix].ping_sent == 0 && c->hot[ix].row == NIL16 &&
        !has_flag(c, ix, HS_NODE_PFAIL | HS_NODE_FAIL))
        take_pong_time(c, &c->cache.summaries[c->hot[ix].cache_pos], pong_s);
}

struct gossip_sender {
    uint16_t ix;
    bool reports, times; /* whether to accept the sender's failure reports; its PONG times */
};

static void read_known(struct hs_core *c, struct gossip_sender by, uint16_t ix, const uint8_t *g)
{
    const uint16_t down = HS_NODE_PFAIL | HS_NODE_FAIL;
    uint16_t flags = hs_get16(g + HS_G_FLAGS);

    if ((flags & HS_NODE_OVERDUE) != 0 && cold_of(c, by.ix)->peer == PEER_HEARSAY) {
        drop_report(c, by.ix, ix); /* OVERDUE implies that the sender has no PFAIL */
        core_ping_overdue(c, ix);
    } else if ((flags & down) == 0) {
        bool news = by.times && !role_is_outdated(c, ix, flags);
        core_reported_healthy(c, by.ix, ix, news ? hs_get32(g + HS_G_PONG_RECEIVED) : 0);
        if ((has_flag(c, ix, down) || is_out_of_reach(c, ix)) && (flags & HS_NODE_NOADDR) == 0)
            take_address(c, ix, g);
    } else if (by.reports) {
        if (core_report_add(c, ix, by.ix))
            note_report(c, HS_NOTE_REPORTED, ix, by.ix);
        core_fail_if_majority(c, ix);
    } else {
        drop_report(c, by.ix, ix);
    }
}

/* Adds a node learned from gossip. PFAIL is not copied, because it is a local observation. */
static void read_unknown(struct hs_core *c, uint16_t sender, const uint8_t *g)
{
    const uint16_t kept = HS_NODE_MASTER | HS_NODE_SLAVE | HS_NODE_FAIL | HS_NODE_NOFAILOVER;
    uint16_t flags = hs_get16(g + HS_G_FLAGS);
    struct hs_node_id id;
    char ip[HS_IP_LEN];
    uint16_t ix;

    if ((flags & (HS_NODE_NOADDR | HS_NODE_HANDSHAKE)) != 0 || core_blacklisted(c, g))
        return;
    if (!entry_address(g, ip) && !named_entry_address(c, g, ip)) {
        COUNT(c, gossip_refused);
        return;
    }
    memcpy(id.hex, g + HS_G_ID, HS_ID_LEN);
    ix = core_node_add(c, &id, one_role(flags & kept));
    if (ix == NIL16) {
        core_node_refuse(c, &id, sender);
        return;
    }
    core_node_address(c, ix, ip, hs_get16(g + HS_G_PORT), hs_get16(g + HS_G_PPORT),
                      hs_get16(g + HS_G_CPORT));
    if ((flags & HS_NODE_FAIL) != 0)
        edit_past(c, ix)->fail_at = c->now.mono.ms;
    if ((flags & HS_NODE_PFAIL) != 0 && is_slotless(c))
        core_set_standing(c, ix, STANDING_UNHEARD);
    core_note(c, HS_NOTE_NODE_ADDED, ix, sender, 0);
    core_mesh_gossiped(c, ix);
    core_reschedule(c, ix);
    core_want_save(c);
}

/* The state of reading one gossip section. c->found has one element per entry. */
struct reading {
    const struct hs_view *view;
    struct gossip_sender by;
    uint32_t avoidable_n;            /* entries that a fresh prefilter table would hide */
    uint16_t missed[FAIL_BATCH_MAX]; /* nodes whose FAIL the sender has missed */
    uint32_t missed_n;
};

/* Stores each entry's cache position in c->found. Returns false if a node is unknown. */
static bool look_up(struct hs_core *c, const struct reading *r, struct hs_entries e)
{
    bool known = true;

    core_index_find_all(c, hs_view_gossip(r->view, e.from), e.n, c->found + e.from);
    for (uint32_t i = e.from; i < e.from + e.n; i++)
        known &= c->found[i] != NIL16;
    return known;
}

/* The fast path: applies entries that only advance a PONG time, which keeps cache positions valid.
 * Converts c->found to node indices, with NIL16 for unknown nodes and SELF for finished entries.
 * Returns whether any entry is left for read_others(). */
static bool read_healthy(struct hs_core *c, struct reading *r, struct hs_entries e)
{
    bool left = false;

    for (uint32_t i = e.from; i < e.from + e.n; i++) {
        const uint8_t *g = hs_view_gossip(r->view, i);
        uint16_t pos = c->found[i], flags = hs_get16(g + HS_G_FLAGS);
        uint32_t pong_s = hs_get32(g + HS_G_PONG_RECEIVED);
        if (pos == NIL16) {
            left = true;
            continue;
        }
        struct summary *b = &c->cache.summaries[pos];
        bool usual = b->expected_flags != 0 && b->expected_flags == (flags & ~IGNORED_FLAGS);
        if (!usual &&
            ((flags & HS_PREFILTER_TROUBLE) != 0 || core_is_troubled(c, c->cache.nodes[pos]))) {
            c->found[i] = c->cache.nodes[pos];
            left = true;
            continue;
        }
        r->avoidable_n += pong_s <= b->pong_s;
        if (usual)
            take_pong_time(c, b, r->by.times ? pong_s : 0);
        else if (c->cache.nodes[pos] != SELF && c->cache.nodes[pos] != r->by.ix)
            read_known(c, r->by, c->cache.nodes[pos], g);
        c->found[i] = SELF;
    }
    return left;
}

static bool is_only_pfail(const uint8_t *g)
{
    return (hs_get16(g + HS_G_FLAGS) & (HS_NODE_PFAIL | HS_NODE_FAIL)) == HS_NODE_PFAIL;
}

/* The slow path: failure reports, recoveries and unknown nodes. */
static void read_others(struct hs_core *c, struct reading *r, struct hs_entries e)
{
    for (uint32_t i = e.from; i < e.from + e.n; i++) {
        const uint8_t *g = hs_view_gossip(r->view, i);
        uint16_t ix = c->found[i];
        if (ix == NIL16) /* an earlier entry may have added the node */
            ix = c->found[i] = core_index_find(c, g);
        if (ix == NIL16) {
            read_unknown(c, r->by.ix, g);
        } else if (ix != SELF && ix != r->by.ix) { /* the header describes the sender */
            read_known(c, r->by, ix, g);
            if (r->missed_n < FAIL_BATCH_MAX && is_only_pfail(g) && core_is_long_failed(c, ix))
                r->missed[r->missed_n++] = ix;
        }
    }
}

/* Applies the sender's suspects, and records for how long a repetition can be skipped. */
static void read_suspects(struct hs_core *c, struct reading *r, const struct hs_parsed *p,
                          struct hs_entries e)
{
    struct repeat record = core_repeat_begin(c, r->by.ix, p);
    uint64_t added = c->counters[COUNT_reports_added], refused = c->counters[COUNT_reports_refused];

    read_others(c, r, e);
    record.reports_n = (uint32_t)(c->counters[COUNT_reports_added] - added);
    if (c->counters[COUNT_reports_refused] != refused)
        return;
    for (uint32_t i = e.from; i < e.from + e.n; i++) {
        if (c->found[i] == NIL16)
            return;
        core_repeat_limit(c, &record, c->found[i]);
    }
    c->parsing.repeats[r->by.ix] = record;
}

/* Reads the marked entries and the suspects of a section of n entries. Everything is looked up
 * before any of it is applied, because a section with an invalid ID is skipped. IDs in our table
 * are valid, so only a section that names an unknown node has to be checked. */
static void read_section(struct hs_core *c, struct reading *r, const struct hs_parsed *p,
                         uint32_t n)
{
    struct hs_entries suspects = {p->suspects_from, n - p->suspects_from};
    bool repeated = suspects.n > 0 && core_is_repeat(c, r->by.ix, p);
    bool fresh = suspects.n > 0 && !repeated, left = false;
    bool known = n == r->view->gossip_n && (!fresh || look_up(c, r, suspects));
    uint32_t unchanged_n = p->suspects_from;

    for (struct hs_entries e = {0}; hs_prefilter_next(p, &e); unchanged_n -= e.n)
        known = look_up(c, r, e) && known;
    if (!known && !hs_wire_gossip_valid(r->view)) {
        COUNT(c, gossip_skipped);
        return;
    }
    for (struct hs_entries e = {0}; hs_prefilter_next(p, &e);)
        left = read_healthy(c, r, e) || left;
    if (fresh)
        read_healthy(c, r, suspects);
    for (struct hs_entries e = {0}; left && hs_prefilter_next(p, &e);)
        read_others(c, r, e);
    if (repeated && core_is_repeat(c, r->by.ix, p)) {
        c->counters[COUNT_reports_added] += c->parsing.repeats[r->by.ix].reports_n;
        unchanged_n += suspects.n;
    } else if (suspects.n > 0) {
        for (uint32_t i = suspects.from; repeated && i < n; i++)
            c->found[i] = NIL16; /* the repeat record is now invalid: force a lookup */
        read_suspects(c, r, p, suspects);
    }
    c->counters[COUNT_gossip_unchanged] += unchanged_n;
}

void core_gossip_read(struct hs_core *c, uint16_t sender, const struct message *m)
{
    /* Bounds the work: the node table cannot hold more than nodes_max distinct entries. */
    uint32_t n = (uint32_t)sooner(m->view->gossip_n, c->opts.nodes_max);
    struct hs_parsed all;
    const struct hs_parsed *p = m->parsed;

    if (n == 0)
        return;
    struct reading r = {
        .view = m->view,
        .by = {.ix = sender, .reports = is_reporter(c, sender), .times = has_pong_times(c, m)}};
    if (n < m->view->gossip_n || !core_table_is_current(c, p)) {
        all = hs_prefilter_all((uint16_t)n);
        p = &all;
    }
    c->counters[COUNT_gossip_cut] += m->view->gossip_n - n;
    c->counters[COUNT_gossip_entries] += n;
    core_repeats_refresh(c);
    read_section(c, &r, p, n);
    if (r.missed_n > 0)
        core_resend_old_fails(c, sender, r.missed, r.missed_n);
    if (core_gossip_mode(c, m->members_hash) == GOSSIP_FULL)
        core_table_missed(c, r.avoidable_n);
}

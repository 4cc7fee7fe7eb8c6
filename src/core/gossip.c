/* gossip.c - reads the gossip section of a PING, PONG or MEET.
 *
 * Most entries say that a node known and healthy here answered a moment ago. That
 * path is kept to one look-up and its struct summary, with a store in it when the
 * PONG is newer. In a large cluster thousands of peers say so of the same node, and
 * most of that need not be looked up at all: see calm_part().
 */
#include "core_int.h"

enum {
    CALM_PER_TIMEOUT = 256,    /* times that a healthy node is heard of in a node timeout, */
    CALM_NODES = 640,          /* among up to so many. More nodes share as many entries, */
    CALM_PER_TIMEOUT_MIN = 64, /* down to so many for each */
    CALM_AFTER_MS = 1000,      /* without a new node: while a cluster forms, all is read */
    /* In gossip of stock servers, of healthy nodes too; not in ours. */
    IGNORED_FLAGS = HS_NODE_MIGRATE_TO | HS_NODE_EXTENSIONS | HS_NODE_LIGHT,
};

/* A peer's clock may be this much ahead of ours; reference behaviour. */
#define FUTURE_MS_MAX 500

/* Do we take PONG times from its gossip? Not with a digest, which has them together with the
 * header's fingerprint: without that a node that changed would not be pinged. */
static bool has_pong_times(const struct hs_core *c, const struct message *m)
{
    return core_gossip_mode(c, m->members_hash) != GOSSIP_WITH_DIGEST;
}

/* We have it as a master, and the peer has it as a replica: only its own header will do.
 * Stock servers that become replicas do not broadcast it, and an older header may come in
 * after a newer one, on the other connection. */
static bool role_is_outdated(const struct hs_core *c, uint16_t ix, uint16_t flags)
{
    return (flags & HS_NODE_SLAVE) != 0 && has_flag(c, ix, HS_NODE_MASTER);
}

/* A PONG to a peer is as good as one to us, as long as nobody reports the node: this is
 * what keeps large clusters from pinging everybody. */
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

/* Servers accept a host name in cluster-announce-ip and gossip it. The core resolves no names.
 * That server also hears of us and connects, so its source address stands in for the name. */
static bool named_entry_address(struct hs_core *c, const uint8_t *g, char ip[HS_IP_LEN])
{
    const char *source = core_stranger_ip(c, g + HS_G_ID);

    if (source == NULL || ip[0] == '\0' || hs_get16(g + HS_G_CPORT) == 0)
        return false;
    memcpy(ip, source, HS_IP_LEN);
    return true;
}

/* We cannot reach it and the peer can: perhaps at another address. */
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
    core_close_outbound(c, ix, c->now.mono.ms);
    core_node_address(c, ix, ip, port, pport, cport);
    core_node_flags(c, ix, 0, HS_NODE_NOADDR);
    core_note(c, HS_NOTE_ADDRESS_CHANGED, ix, HS_NIL, 0);
    core_reschedule(c, ix);
    core_want_save(c);
}

/* A message may report many nodes, and the log shows few of them: the rest of a step is not
 * noted, so that FAIL always is. */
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

/* A peer gossips this node as healthy, with a PONG at that time; 0 if the time is not to be
 * taken. */
void core_reported_healthy(struct hs_core *c, uint16_t sender, uint16_t ix, uint32_t pong_s)
{
    drop_report(c, sender, ix);
    if (has_flag(c, ix, HS_NODE_FAIL)) {
        c->past[ix].reported_healthy_at = c->now.mono.ms;
        core_fail_to_pfail(c, ix, sender);
    }
    /* Our own PFAIL ends with a PONG to us only. */
    if (c->hot[ix].ping_sent == 0 && c->hot[ix].row == NIL16 &&
        !has_flag(c, ix, HS_NODE_PFAIL | HS_NODE_FAIL))
        take_pong_time(c, &c->board.summaries[c->hot[ix].board_pos], pong_s);
}

struct gossip_sender {
    uint16_t ix;
    bool voter, times; /* see has_pong_times() */
};

static void read_known(struct hs_core *c, struct gossip_sender by, uint16_t ix, const uint8_t *g)
{
    const uint16_t down = HS_NODE_PFAIL | HS_NODE_FAIL;
    uint16_t flags = hs_get16(g + HS_G_FLAGS);

    if ((flags & HS_NODE_OVERDUE) != 0 && c->cold[by.ix].peer == PEER_HEARSAY) {
        drop_report(c, by.ix, ix); /* it is not PFAIL there, or no longer */
        core_ping_overdue(c, ix);
    } else if ((flags & down) == 0) {
        bool news = by.times && !role_is_outdated(c, ix, flags);
        core_reported_healthy(c, by.ix, ix, news ? hs_get32(g + HS_G_PONG_RECEIVED) : 0);
        if ((has_flag(c, ix, down) || is_out_of_reach(c, ix)) && (flags & HS_NODE_NOADDR) == 0)
            take_address(c, ix, g);
    } else if (by.voter) {
        if (core_report_add(c, ix, by.ix))
            note_report(c, HS_NOTE_REPORTED, ix, by.ix);
        core_fail_if_majority(c, ix);
    } else {
        drop_report(c, by.ix, ix);
    }
}

/* A node that we do not know. It is added as the entry has it, but for what would be
 * our own opinion (PFAIL) or mean nothing here. */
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
        core_note_id(c, HS_NOTE_TABLE_FULL, id.hex, sender, 0);
        return;
    }
    core_node_address(c, ix, ip, hs_get16(g + HS_G_PORT), hs_get16(g + HS_G_PPORT),
                      hs_get16(g + HS_G_CPORT));
    if ((flags & HS_NODE_FAIL) != 0)
        c->past[ix].fail_at = c->now.mono.ms;
    core_note(c, HS_NOTE_NODE_ADDED, ix, sender, 0);
    core_reschedule(c, ix);
    core_want_save(c);
}

/* Takes the PONG times of usual entries, and puts nodes for places in c->found: NIL16 for an
 * unknown node, SELF for entries that are done with. Returns how many are not. */
static uint32_t read_expected(struct hs_core *c, const struct message *m, uint32_t n)
{
    bool times = has_pong_times(c, m);
    uint32_t left = 0;

    for (uint32_t i = 0; i < n; i++) {
        const uint8_t *g = hs_view_gossip(m->view, i);
        if (c->found[i] == NIL16) {
            left++;
            continue;
        }
        struct summary *b = &c->board.summaries[c->found[i]];
        if (b->expected_flags == 0 ||
            b->expected_flags != (hs_get16(g + HS_G_FLAGS) & ~IGNORED_FLAGS)) {
            c->found[i] = c->board.nodes[c->found[i]];
            left += c->found[i] != SELF;
        } else {
            take_pong_time(c, b, times ? hs_get32(g + HS_G_PONG_RECEIVED) : 0);
            c->found[i] = SELF;
        }
    }
    return left;
}

static bool is_only_pfail(const uint8_t *g)
{
    return (hs_get16(g + HS_G_FLAGS) & (HS_NODE_PFAIL | HS_NODE_FAIL)) == HS_NODE_PFAIL;
}

static void read_unexpected(struct hs_core *c, uint16_t sender, const struct message *m, uint32_t n)
{
    struct gossip_sender by = {
        .ix = sender, .voter = is_voter(c, sender), .times = has_pong_times(c, m)};
    uint16_t
        missed[FAIL_BATCH_MAX]; /* the peer missed their FAIL; more of them with its next message */
    uint32_t missed_n = 0;

    for (uint32_t i = 0; i < n; i++) {
        const uint8_t *g = hs_view_gossip(m->view, i);
        uint16_t ix = c->found[i];
        if (ix == NIL16)
            ix = core_index_find(c, g); /* an entry before it may have added it */
        if (ix == NIL16) {
            read_unknown(c, sender, g);
        } else if (ix != SELF &&
                   ix != sender) { /* the sender's own header has what it says of itself */
            read_known(c, by, ix, g);
            if (missed_n < FAIL_BATCH_MAX && is_only_pfail(g) && core_is_long_failed(c, ix))
                missed[missed_n++] = ix;
        }
    }
    if (missed_n > 0)
        core_resend_old_fails(c, sender, missed, missed_n);
}

/* Does the section accuse nobody? PFAIL nodes come last in it. A FAIL one may stand before them,
 * but its FAIL was told to all. */
static bool is_calm(const struct message *m)
{
    const uint16_t plain = HS_NODE_MASTER | HS_NODE_SLAVE | HS_NODE_NOFAILOVER | IGNORED_FLAGS;

    return (hs_get16(hs_view_gossip(m->view, m->view->gossip_n - 1U) + HS_G_FLAGS) & ~plain) == 0;
}

/* Entries of calm gossip that are looked up in a node timeout. */
static int64_t calm_max(const struct hs_core *c)
{
    return later(sooner(c->nodes_n, CALM_NODES) * CALM_PER_TIMEOUT,
                 (int64_t)c->nodes_n * CALM_PER_TIMEOUT_MIN);
}

/* How many of the n entries of a section are looked up. All of them while somebody is reported as
 * failing, since it matters then who says otherwise; while nodes are new; and if a hearsayd shows
 * other members than ours, whom it names last. Else calm_max() in a node timeout: among fewer than
 * CALM_NODES stock servers that is all.
 * Whom a section names first is a matter of chance, so all have the same one. */
static uint32_t calm_part(struct hs_core *c, const struct message *m, uint32_t n)
{
    struct calm_gossip *calm = &c->calm_gossip;
    int64_t now_ms = c->now.mono.ms, max = calm_max(c);

    if (now_ms - calm->at >= TICK_MS) {
        int64_t ms = sooner(now_ms - calm->at, c->conf.node_timeout_ms);
        calm->left = (uint32_t)sooner(calm->left + max * ms / c->conf.node_timeout_ms, max);
        calm->at = now_ms;
    }
    if (c->reports.suspects_n > 0 || now_ms - calm->unknown_at < CALM_AFTER_MS ||
        core_gossip_mode(c, m->members_hash) == GOSSIP_MEMBERS_DIFFER)
        return n;
    uint32_t part = n < calm->left ? n : calm->left;
    if (part < n && !is_calm(m))
        return n;
    calm->left -= part;
    return part;
}

static bool all_known(const struct hs_core *c, uint32_t n)
{
    for (uint32_t i = 0; i < n; i++)
        if (c->found[i] == NIL16)
            return false;
    return true;
}

/* Sections are looked up whole before any of it is believed: one with an id
 * that cannot be an id is skipped. Ids in our table are valid, so only a section
 * that names somebody unknown has to be checked for that. */
void core_gossip_read(struct hs_core *c, uint16_t sender, const struct message *m)
{
    uint32_t n = m->view->gossip_n;

    if (n == 0)
        return;
    if (n > c->opts.nodes_max) /* nobody can know so many: repetitions */
        n = c->opts.nodes_max;
    bool cut = n < m->view->gossip_n;
    c->counters[COUNT_gossip_cut] += m->view->gossip_n - n;
    n = calm_part(c, m, n);
    c->counters[COUNT_gossip_entries] += n;
    core_index_find_all(c, hs_view_gossip(m->view, 0), n, c->found);
    if ((!all_known(c, n) || cut) && !hs_wire_gossip_valid(m->view)) {
        COUNT(c, gossip_skipped);
        return;
    }
    if (read_expected(c, m, n) > 0)
        read_unexpected(c, sender, m, n);
}

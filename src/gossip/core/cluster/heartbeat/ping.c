/* ping.c - builds and sends PING, PONG and MEET, with only the features that the peer supports. */
#include "cluster/calls.h"

enum question { ASKS_NOTHING, ASKS_TAGS, ASKS_ROLL };

/* The content of a message for one receiver. */
struct kind {
    enum ext_level level;
    bool valkey;
    bool asks_mode;           /* the receiver sent an anonymous PING */
    bool asks_tags, has_tags; /* request the receiver's tags; include this node's tags */
    enum gossip_mode gossip;
    bool calls_roll;
    const struct hs_view *answered; /* the PING whose roll call this PONG answers, or NULL */
};

/* Builds a PING, PONG or MEET for the receiver `except`, which is NIL16 if unknown. Returns the
 * length without the lent entries in *s. Finish with core_cache_outline() and core_msg_end(). */
static uint32_t build_ping(struct hs_core *c, uint16_t type, uint16_t except, struct kind kind,
                           struct section *s)
{
    bool digest = kind.gossip == GOSSIP_WITH_DIGEST;
    uint32_t digest_len = digest ? hs_wire_ext_digest_len(c->members.n) : 0;
    uint32_t fixed = HS_HDR_LEN + EXT_BYTES_MAX + digest_len;
    uint8_t *p = core_msg_begin_without_slots(c, fixed, HS_MFLAG_EXT_DATA);
    uint32_t room = (core_bytes_left(c) - fixed) / HS_GOSSIP_LEN;
    uint32_t len = HS_HDR_LEN;
    uint16_t ext_n;

    if (kind.asks_mode && !c->conf.is_monitor)
        p[HS_OFF_MODE] = HS_MODE_HEARSAY;
    core_name_put(c, p, type == HS_MSG_MEET && past_of(c, except)->meet != MEET_BY_OPERATOR);
    if (kind.asks_tags)
        hs_put32(p + HS_OFF_TAGS_STAMP, core_tags_stamp(c, SELF) | HS_STAMP_ASKS);
    *s = kind.gossip == GOSSIP_NONE
             ? (struct section){0}
             : core_cache_section(c, p + len, room > UINT16_MAX - 1 ? UINT16_MAX - 1 : room, except,
                                  kind.gossip);
    len += s->copied_n * HS_GOSSIP_LEN;
    len += core_ext_put(c, kind.level, kind.valkey, p + len, &ext_n);
    if (kind.has_tags && kind.level == EXT_FULL) {
        len += core_tags_put(c, p + len);
        ext_n++;
    }
    uint32_t roll_len = kind.calls_roll         ? core_roll_put_questions(c, p + len)
                        : kind.answered != NULL ? core_roll_put_answers(c, kind.answered, p + len)
                                                : 0;
    len += roll_len;
    ext_n = (uint16_t)(ext_n + (roll_len > 0));
    if (digest) {
        core_digest_put(c, p + len);
        len += digest_len;
        ext_n++;
    }
    hs_wire_finish(p, type, (uint16_t)(s->frozen_n + s->copied_n), ext_n,
                   len + s->frozen_n * HS_GOSSIP_LEN);
    return len;
}

/* The gossip entries of an unsolicited PONG. */
struct named {
    uint16_t overdue; /* a node to flag as overdue, or NIL16 */
    bool newest;      /* include the newest members */
};

/* Builds a PONG for broadcast. Unlike in Redis, it has no random gossip, which would add 270 MB to
 * a failover among 5,000 nodes. */
static uint32_t build_pong_alone(struct hs_core *c, enum ext_level level, bool valkey,
                                 struct named named)
{
    uint32_t len = HS_HDR_LEN, n = 0;
    uint8_t *p =
        core_msg_begin(c, len + NEWEST_MAX * HS_GOSSIP_LEN + EXT_BYTES_MAX, HS_MFLAG_EXT_DATA);
    uint16_t ext_n;

    core_name_put(c, p, false);
    if (named.overdue != NIL16) {
        core_cache_copy(c, p + len, c->hot[named.overdue].cache_pos, 1);
        hs_put16(p + len + HS_G_FLAGS, hs_get16(p + len + HS_G_FLAGS) | HS_NODE_OVERDUE);
        n = 1;
    } else if (named.newest) {
        n = core_cache_newest(c, p + len);
    }
    len += n * HS_GOSSIP_LEN;
    len += core_ext_put(c, level, valkey, p + len, &ext_n);
    hs_wire_finish(p, HS_MSG_PONG, (uint16_t)n, ext_n, len);
    return len;
}

static void send_ping(struct hs_core *c, struct hs_link l, uint16_t type, uint16_t ix,
                      struct kind kind)
{
    struct section s;

    if (c->mesh.is_sparse && (c->links[l.ix].reads_mesh || (ix != NIL16 && is_overlay(c, ix))))
        kind.gossip = GOSSIP_NONE;
    if (!c->links[l.ix].is_admitted) {
        kind.gossip = GOSSIP_NONE;
        kind.level = EXT_NONE;
        kind.answered = NULL;
    }
    uint32_t len = build_ping(c, type, ix, kind, &s);
    uint32_t frame_len = len + s.frozen_n * HS_GOSSIP_LEN;

    if (core_folds_marks(c, &c->links[l.ix]))
        hs_wire_fold_marks(c->out->bytes + c->out->bytes_n);
    struct hs_outline *outline = core_cache_outline(c, c->out->bytes + c->out->bytes_n, &len, &s);

    core_send(c, l, core_msg_end(c, len), frame_len, type)->send.outline = outline;
}

/* The node's extension support, including the result of core_probe() on the current link. */
static enum ext_level level_of(const struct hs_core *c, uint16_t ix)
{
    const struct cold *n = cold_of(c, ix);
    bool reads_hostname = n->ext_level == EXT_NONE && n->link_state == LINK_UP &&
                          c->links[n->outbound.ix].reads_hostname;

    return reads_hostname ? EXT_HOSTNAME_ONLY : (enum ext_level)n->ext_level;
}

/* Assumes that a hearsayd peer has the same member list. If not, the peer ignores the digest. */
static struct kind kind_of(const struct hs_core *c, uint16_t ix)
{
    return (struct kind){
        .level = level_of(c, ix),
        .valkey = has_flag(c, ix, HS_NODE_LIGHT),
        .gossip = core_gossip_mode(c, cold_of(c, ix)->peer == PEER_HEARSAY ? c->members.hash : 0)};
}

/* Sends on the outbound link. A pending PING keeps its first send time, even across a reconnect. If
 * the peer has connected to us, it knows our ID, and this message binds the link to that ID. Light
 * frames, which have no sender, are safe only from then on: Valkey would close the link. */
static void ping(struct hs_core *c, uint16_t ix, uint16_t type, bool is_short, enum question asks)
{
    struct hot *n = &c->hot[ix];
    struct cold *m = edit_cold(c, ix);
    struct kind kind = kind_of(c, ix);

    HS_ASSERT(m->link_state == LINK_UP);
    kind.gossip = core_limit_full_gossip(c, kind.gossip, is_short);
    kind.asks_tags = asks == ASKS_TAGS;
    kind.calls_roll = asks == ASKS_ROLL;
    send_ping(c, m->outbound, type, ix, kind);
    c->links[m->outbound.ix].pings_n++;
    c->links[m->outbound.ix].has_sent_meet |= type == HS_MSG_MEET;
    m->light_ok = m->light_ok || m->has_inbound;
    if (type == HS_MSG_PING && n->ping_sent == 0) {
        n->ping_sent = c->now.mono.ms;
        core_cache_sync(c, ix);
        core_reschedule(c, ix); /* start the PONG timeout */
    }
}

/* The first message on a new link carries minimal gossip. */
void core_ping(struct hs_core *c, uint16_t ix, uint16_t type)
{
    ping(c, ix, type, cold_of(c, ix)->link_up_at == c->now.mono.ms, ASKS_NOTHING);
}

/* Sends a PING with minimal gossip, to get a PONG or to deliver local failure reports. */
void core_ping_short(struct hs_core *c, uint16_t ix)
{
    ping(c, ix, HS_MSG_PING, true, ASKS_NOTHING);
}

void core_ping_for_tags(struct hs_core *c, uint16_t ix)
{
    ping(c, ix, HS_MSG_PING, true, ASKS_TAGS);
}

void core_ping_roll_call(struct hs_core *c, uint16_t ix)
{
    ping(c, ix, HS_MSG_PING, true, ASKS_ROLL);
}

/* Repeats the link's first PING with unfolded marks (link_marks.c). */
void core_ping_with_marks(struct hs_core *c, uint16_t ix)
{
    struct kind kind = {.level = level_of(c, ix), .valkey = true, .gossip = GOSSIP_NONE};
    struct hs_link l = cold_of(c, ix)->outbound;

    if (cold_of(c, ix)->link_state != LINK_UP || !core_can_ping(c))
        return;
    c->links[l.ix].owes_marks = false;
    c->links[l.ix].pings_n++;
    send_ping(c, l, HS_MSG_PING, ix, kind);
}

/* Called for each direct PONG. Redis 7.0 redirects clients to "?" until it gets our host name. But
 * without its own host name it looks like 6.2, which drops a PING with extensions. So each link
 * gets one uncounted PING with the host name, and a surplus PONG shows that the peer read it. */
void core_probe(struct hs_core *c, uint16_t ix)
{
    struct link *link = &c->links[cold_of(c, ix)->outbound.ix];

    if (link->pings_n > 0)
        link->pings_n--;
    else
        link->reads_hostname = link->probed;
    if (!link->probed && cold_of(c, ix)->ext_level == EXT_NONE && c->ext.hostname_len > 0 &&
        core_can_ping(c)) {
        struct kind kind = {.level = EXT_HOSTNAME_ONLY};
        link->probed = true;
        send_ping(c, cold_of(c, ix)->outbound, HS_MSG_PING, ix, kind);
    }
}

/* A PING without a digest is only a liveness probe, and gets a short PONG. */
static bool has_digest(const struct hs_view *v)
{
    uint32_t off = v->ext_off;
    struct hs_ext ext;

    while (hs_wire_ext_next(v, &off, &ext))
        if (ext.type == HS_EXT_DIGEST)
            return true;
    return false;
}

/* Answers a PING or MEET on its own link. ix is NIL16 for an unknown sender. */
void core_pong(struct hs_core *c, struct hs_link l, uint16_t ix, const struct message *m)
{
    struct kind kind = {
        .level = ix != NIL16 ? level_of(c, ix) : core_ext_level(m),
        .valkey = (m->flags & HS_NODE_LIGHT) != 0,
        .asks_mode = ix == NIL16 && m->type == HS_MSG_PING && hs_wire_id_is_anonymous(m->sender),
        .answered = is_slotless(c) && ix != NIL16 ? m->view : NULL,
        .has_tags = (hs_wire_marks(m->view->frame).tags_stamp & HS_STAMP_ASKS) != 0,
        .gossip =
            ix != NIL16 ? core_gossip_mode(c, m->members_hash) : core_gossip_mode_stranger(c, m),
    };
    bool is_first =
        ix != NIL16 && cold_of(c, ix)->has_inbound && cold_of(c, ix)->inbound_at == c->now.mono.ms;

    bool is_short = is_first || (kind.gossip == GOSSIP_WITH_DIGEST && !has_digest(m->view));

    kind.gossip = core_limit_full_gossip(c, kind.gossip, is_short && kind.gossip != GOSSIP_FULL);
    send_ping(c, l, HS_MSG_PONG, ix, kind);
}

/* Broadcasts this node's header to all direct members, or only to its shard. Peers with the same
 * extension support and the same form of the marks share one message. */
void core_pong_all(struct hs_core *c, bool only_shard, bool names_newest)
{
    uint32_t off[PING_KINDS + 1], len[PING_KINDS + 1] = {0};

    for (uint16_t i = 1; i < c->nodes_hi; i++) {
        const struct cold *n = cold_of(c, i);
        if (!core_gets_broadcasts(c, i) || (only_shard && !shares_our_master(c, i)))
            continue;
        const struct link *link = &c->links[n->outbound.ix];
        bool is_unfolded = c->conf.cluster_name == 0 && link->is_hearsay;
        enum ext_level level = is_unfolded ? EXT_FULL : level_of(c, i);
        bool valkey = is_unfolded || (has_flag(c, i, HS_NODE_LIGHT) && level == EXT_FULL);
        uint32_t kind = is_unfolded ? PING_KINDS : level + (valkey ? 1U : 0U);
        if (len[kind] == 0) {
            len[kind] = build_pong_alone(c, level, valkey, (struct named){NIL16, names_newest});
            if (core_folds_marks(c, link))
                hs_wire_fold_marks(c->out->bytes + c->out->bytes_n);
            off[kind] = core_msg_end(c, len[kind]);
        }
        core_send(c, n->outbound, off[kind], len[kind], HS_MSG_PONG);
    }
}

static bool is_watcher(const uint16_t watchers[WATCHERS], uint16_t ix)
{
    for (int k = 0; k < WATCHERS; k++)
        if (watchers[k] == ix)
            return true;
    return false;
}

/* Tells the hearsayd voters that the PONG of ix is overdue, so that they ping ix immediately. Also
 * tells the watchers, which probe ix next and would otherwise repeat the alert. */
void core_report_overdue(struct hs_core *c, uint16_t ix, const uint16_t watchers[WATCHERS])
{
    uint32_t off = 0, len = 0;

    if (!core_can_broadcast(c) || !core_can_ping(c))
        return; /* the next turn's prober will send the alert */
    COUNT(c, pongs_overdue);
    for (uint16_t i = 1; i < c->nodes_hi; i++) {
        if (i == ix || cold_of(c, i)->peer != PEER_HEARSAY || !core_gets_broadcasts(c, i) ||
            !(is_reporter(c, i) || is_watcher(watchers, i)) ||
            core_folds_marks(c, &c->links[cold_of(c, i)->outbound.ix]))
            continue;
        if (len == 0) {
            len = build_pong_alone(c, EXT_FULL, true, (struct named){.overdue = ix});
            off = core_msg_end(c, len);
        }
        core_send(c, cold_of(c, i)->outbound, off, len, HS_MSG_PONG);
    }
}

/* Sends a PING on the given link, in reply to MFSTART. */
void core_ping_on(struct hs_core *c, struct hs_link l, uint16_t ix)
{
    send_ping(c, l, HS_MSG_PING, ix, kind_of(c, ix));
}

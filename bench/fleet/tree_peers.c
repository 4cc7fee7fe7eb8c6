/* tree_peers.c - makes each neighbour of the target a peer in the trees, and runs the peers.
 *
 * A peer sends on one link, and receives on all its links. Either side forgets the other's roles
 * when its link changes, and says so with HS_TREE_RESET.
 */
#include "tree.h"

#include <stdlib.h>

enum { /* as in a real member */
       ACK_BYTES = 256 << 10,
       ROUTINE_MS = 100, /* a target without paths expects every position this often */
       ON_DEMAND_ROUTINE_MS = 400,
};

static bool open_peer(struct fleet *f, struct tree_peer *p, uint32_t place)
{
    const struct streams *streams = &f->tree->streams;

    *p = (struct tree_peer){.edges = calloc(streams->n, sizeof(*p->edges)),
                            .place = place,
                            .process = f->roster.members[place].process,
                            .frame_len = HS_TREE_HDR_LEN};
    for (uint32_t ix = 0; p->edges != NULL && ix < streams->n; ix++)
        p->edges[ix].state = streams->all[ix].next == 0 ? CHILD_DETACHED : CHILD_UNAWARE;
    return p->edges != NULL;
}

/* Messages that were still under way are not lost, because the member finds another parent. */
static void close_peer(struct tree *t, struct tree_peer *p)
{
    for (uint32_t ix = 0; ix < t->streams.n; ix++)
        t->lost_n += p->edges[ix].receipt.missing_n;
    free(p->edges);
    p->edges = NULL;
}

bool tree_open(struct fleet *f)
{
    const struct options *o = f->o;
    struct tree *t = f->tree = calloc(1, sizeof(*t));
    bool is_open = t != NULL &&
                   streams_init(&t->streams, &f->roster, o->peers, o->publishers, o->idle_streams);

    for (uint32_t k = 0; is_open && k < f->relays_n; k++)
        is_open = open_peer(f, &t->peers[k], f->relay_places[k]);
    for (uint32_t i = 0; is_open && i < RUN_MESSAGES; i++) {
        t->batch[i] = (struct hs_publish){.channel = (const uint8_t *)TREE_CHANNEL,
                                          .channel_len = sizeof(TREE_CHANNEL) - 1,
                                          .message = (const uint8_t *)o->payload,
                                          .message_len = o->payload_len};
    }
    for (uint32_t place = 0; place < o->publishers; place++)
        f->roster.members[place].is_relay = true;
    return is_open;
}

void tree_close(struct fleet *f)
{
    if (f->tree == NULL)
        return;
    for (uint32_t k = 0; k < TREE_PEERS; k++)
        free(f->tree->peers[k].edges);
    streams_fini(&f->tree->streams);
    free(f->tree);
}

static void forget_roles(struct fleet *f, struct tree_peer *p)
{
    struct streams *streams = &f->tree->streams;

    p->in_flight = p->received = 0;
    p->owes_digest = true;
    for (uint32_t ix = 0; ix < streams->n; ix++) {
        if (is_relay_of(f, p, ix)) {
            streams->all[ix].feed = FEED_DETACHED;
            streams->all[ix].heard = 0;
            streams_set_pending(streams, ix);
        } else if (p->edges[ix].state == CHILD_ATTACHED) {
            p->edges[ix].state = CHILD_DETACHED;
        }
    }
}

/* The peer of the link's member, which is opened if necessary. NULL if there is no room. */
static struct tree_peer *peer_of(struct fleet *f, const struct link *l)
{
    struct tree_peer *unused = NULL;

    for (struct tree_peer *p = f->tree->peers; p < f->tree->peers + TREE_PEERS; p++) {
        if (p->edges != NULL && p->place == l->place && p->process == l->process)
            return p;
        unused = unused == NULL && p->edges == NULL ? p : unused;
    }
    return unused != NULL && open_peer(f, unused, l->place) ? unused : NULL;
}

/* Returns the link's peer, which sends on this link unless it has another. */
static struct tree_peer *link_peer(struct fleet *f, struct link *l)
{
    struct tree_peer *p = l->is_neighbour && !l->is_closed ? peer_of(f, l) : NULL;

    if (p != NULL && p->link == NULL) {
        p->link = l;
        l->user = &p->link;
        p->frame_len = HS_TREE_HDR_LEN;
        p->owes_reset = p->is_urgent = true;
        forget_roles(f, p);
    }
    return p;
}

static void announce(struct fleet *f, struct tree_peer *p, uint32_t ix)
{
    if (is_relay_of(f, p, ix))
        parent_announce(f, ix, 0);
    else
        child_announce(f, p, ix);
}

/* A brief announcement with a position needs no reply, because no peer has a second source. */
/* Whether the stream has the messages or the counts of the target's own clients. */
static bool is_targets(const struct fleet *f, uint64_t key)
{
    return key == f->roster.target.key || key == f->roster.target.key + HS_TREE_COUNTS_STEP;
}

static void read_announcement(struct fleet *f, struct tree_peer *p, const struct hs_announcement *a)
{
    const struct streams *streams = &f->tree->streams;
    uint32_t ix = streams_find(streams, a->key);

    if (is_targets(f, a->key))
        asks_read_announcement(f, p, a);
    if (ix == HS_NIL)
        return; /* a digest, or the target's own stream */
    if (hs_announcement_is_short(a) && a->flags == HS_TREE_NOTICE)
        return; /* its number is no position, and no peer waits for another zone */
    if (a->next > streams->all[ix].next)
        fleet_fault(f, "the target announced a message that was not published");
    else if (hs_announcement_is_short(a) && a->next == 0)
        announce(f, p, ix);
    else if (!hs_announcement_is_short(a) && is_relay_of(f, p, ix))
        parent_read(f, ix, a);
    else if (!hs_announcement_is_short(a))
        child_read(f, p, ix, a);
}

static void read_tree_frame(struct fleet *f, struct tree_peer *p, const struct hs_view *v)
{
    uint8_t flags = v->frame[HS_OFF_TREE_FLAGS];
    uint32_t off = HS_TREE_HDR_LEN;

    if (!p->has_paths) {
        peer_flush(f, p); /* a frame has one format */
        p->has_paths = true;
    }
    if ((flags & HS_TREE_RESET) != 0)
        forget_roles(f, p);
    if (p->owes_digest && p->has_paths)
        peer_announce_digest(f, p);
    p->in_flight -= (uint32_t)hs_min(hs_get32(v->frame + HS_OFF_TREE_RECEIVED), p->in_flight);
    for (struct hs_announcement a; hs_wire_announcement_next(v, &off, &a);)
        read_announcement(f, p, &a);
}

void tree_receive(struct fleet *f, struct link *l, const struct hs_view *v)
{
    struct tree_peer *p = link_peer(f, l);

    if (p == NULL)
        return;
    if (v->type == HS_MSG_TREE) {
        read_tree_frame(f, p, v);
        return;
    }
    struct hs_run run;

    hs_wire_run(v, &run);
    (is_targets(f, run.key) ? asks_read_run : child_read_run)(f, p, v);
    p->received += v->len + HS_RUN_COST;
    p->is_urgent = p->is_urgent || p->received >= ACK_BYTES;
}

static void announce_routinely(struct fleet *f)
{
    struct tree *t = f->tree;

    for (struct tree_peer *p = t->peers; p < t->peers + TREE_PEERS; p++)
        for (uint32_t ix = 0; p->edges != NULL && ix < t->streams.publishers_n; ix++)
            if (p->edges[ix].unannounced_bytes >= (p->has_paths ? ANNOUNCED_BYTES : 1) &&
                !peer_is_down(f, p))
                announce(f, p, ix);
    t->routine_ns =
        f->now_ns + (t->peers[0].has_paths ? ON_DEMAND_ROUTINE_MS : ROUTINE_MS) * NS_PER_MS;
}

/* Without a plan, only a stream's first message is due. */
static uint64_t due_n_of(const struct tree *t, uint32_t ix)
{
    return t->is_publishing ? streams_due_n(&t->streams, ix, t->planned_n)
                            : t->streams.all[ix].next == 0;
}

static void publish(struct fleet *f)
{
    struct tree *t = f->tree;
    struct streams *s = &t->streams;
    uint64_t planned_n = t->is_publishing ? streams_planned_n(s, f->now_ns) : 0;
    uint32_t kept_n = 0;

    if (planned_n > t->planned_n)
        fleet_record_lag(f, streams_plan_ns(s, t->planned_n));
    streams_set_turns_pending(s, t->planned_n, planned_n);
    t->planned_n = planned_n;
    for (uint32_t i = 0; i < s->pending_n; i++) {
        uint32_t ix = s->pending[i];
        bool is_busy = ix >= t->busy_from && ix < t->busy_end;

        s->all[ix].is_pending = is_busy && !parent_publish(f, ix, due_n_of(t, ix));
        if (s->all[ix].is_pending)
            s->pending[kept_n++] = ix;
    }
    s->pending_n = kept_n;
}

int64_t tree_tick(struct fleet *f)
{
    struct tree *t = f->tree;

    for (struct link *l = LIST_FIRST(&f->links); l != NULL; l = LIST_NEXT(l, all))
        if (l->user == NULL)
            (void)link_peer(f, l);
    publish(f);
    if (f->now_ns >= t->routine_ns)
        announce_routinely(f);
    for (uint32_t k = 0; k < TREE_PEERS; k++) {
        struct tree_peer *p = &t->peers[k];
        if (p->edges != NULL && p->link == NULL && k >= f->relays_n)
            close_peer(t, p);
        else if (p->edges != NULL && !peer_is_down(f, p))
            peer_flush(f, p);
    }
    return hs_min(t->routine_ns,
                  t->is_publishing ? streams_plan_ns(&t->streams, t->planned_n) : INT64_MAX);
}

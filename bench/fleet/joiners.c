/* joiners.c - join mode: every member joins through the target, as through its only seed.
 *
 *     WAITING -> MEETING -> JOINED
 *
 * A joiner has joined when it has the target's table, and then closes its link, as a real member
 * moves on to its ring neighbours. A joiner that the target refers elsewhere has joined at once,
 * and a relay brings its record.
 */
#include "fleet.h"

enum {
    RETRY_MS = 15000, /* above the target's limit for a TLS handshake */
    REFUSED_RETRY_MS = 1000,
    SCAN_MS = 100,
    /* One thread does the TLS work of all joiners. With more handshakes, it would miss the target's
     * time limit for each of them. */
    HANDSHAKES_MAX = 32,
};

static void dial(struct fleet *f, uint32_t place)
{
    struct joiner *j = &f->joiners[place];

    if (j->link != NULL)
        link_close(f, j->link);
    j->state = JOINER_MEETING;
    j->retry_ns = f->now_ns + RETRY_MS * NS_PER_MS;
    j->link = link_dial(f, place, LINK_JOIN);
    if (j->link != NULL)
        send_header(f, j->link, HS_MSG_PING);
}

static bool may_dial(const struct fleet *f)
{
    return !f->result->is_bus_tls || f->connecting_n < HANDSHAKES_MAX;
}

static void retry_due(struct fleet *f)
{
    f->retry_ns = f->now_ns + SCAN_MS * NS_PER_MS;
    for (uint32_t place = 0; place < f->joiners_begun; place++) {
        struct joiner *j = &f->joiners[place];
        int64_t soon_ns = f->now_ns + REFUSED_RETRY_MS * NS_PER_MS;
        if (j->state == JOINER_JOINED)
            continue;
        if (j->link == NULL && j->retry_ns > soon_ns)
            j->retry_ns = soon_ns;
        if (f->now_ns >= j->retry_ns && may_dial(f)) {
            f->counts[N_RETRIES]++;
            dial(f, place);
        }
    }
}

void joiners_tick(struct fleet *f)
{
    while (f->joiners_begun < f->o->peers && f->joiners_begun - f->joined_n < f->o->links &&
           may_dial(f)) {
        uint32_t place = f->joiners_begun++;
        roster_start(&f->roster, place);
        f->joiners[place] = (struct joiner){.began_ns = f->now_ns};
        dial(f, place);
    }
    if (f->now_ns >= f->retry_ns)
        retry_due(f);
}

static void finish(struct fleet *f, struct joiner *j)
{
    j->state = JOINER_JOINED;
    f->joined_n++;
    f->counts[N_CHANGES]++;
    histogram_record(&f->joins, (uint64_t)(f->now_ns - j->began_ns));
    if (j->link != NULL)
        link_close(f, j->link);
}

static void announce(struct fleet *f, struct link *l, uint32_t place)
{
    if (f->roster.members[place].entry.key == 0)
        roster_renew(&f->roster, place);
    send_entry(f, l, place, true);
}

void joiner_greeted(struct fleet *f, struct link *l)
{
    static const uint32_t empty[HS_MESH_BUCKETS];

    if (f->joiners[l->place].state != JOINER_MEETING)
        return;
    announce(f, l, l->place);
    send_summary(f, l, empty);
}

void joiner_heard_pong(struct fleet *f, struct link *l, const struct hs_view *v)
{
    if (v->gossip_n > 0) {
        f->counts[N_REFERRED]++;
        if (f->relays[0] == NULL) { /* the joiner tries again */
            link_close(f, l);
            return;
        }
        announce(f, f->relays[0], l->place);
        finish(f, &f->joiners[l->place]);
    } else if (!l->is_neighbour) {
        l->is_neighbour = true;
        joiner_greeted(f, l);
        send_heartbeat(f, l, HS_MESH_WANTS_REPLY);
    }
}

void joiner_heard_table_end(struct fleet *f, uint32_t place)
{
    if (f->joiners[place].state == JOINER_MEETING)
        finish(f, &f->joiners[place]);
}

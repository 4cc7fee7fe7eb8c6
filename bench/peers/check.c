/* check.c - validates the target's messages. Counts faults, and keeps the first text of each
 * kind.
 *
 * The target is a fresh master without slots that knows only the peers. Every field except
 * epochs and times therefore has one correct value.
 */
#include <string.h>

#include "bench.h"

/* Numbers of peers. Redis picks gossip entries at random, with three attempts per entry. A
 * message lacks one entry with a probability of about 10^-7 at 41 nodes, 10^-9 at 51 and 10^-16
 * at 101. Lacking two entries is 100 to 300 times rarer. */
enum { FEW = 50, MANY = 100 };

enum { SHORT_ENTRIES = 3 }; /* in a PING with which hearsayd opens or tests its own link */

enum { NEWEST_ENTRIES = 32 }; /* in a full announcement, whatever the size of the cluster */

static void check_header(struct worker *w, struct conn *c, const struct hs_view *v)
{
    const uint8_t *p = v->frame;
    uint64_t current = hs_get64(p + HS_OFF_CURRENT_EPOCH);
    uint64_t config = hs_get64(p + HS_OFF_CONFIG_EPOCH);
    uint16_t flags = hs_get16(p + HS_OFF_FLAGS);
    const struct members *self = &w->b->target.self;

    if (v->slots_hash != w->b->world.no_slots_hash)
        fault(w, BAD_SLOTS, "a header claims slots, and the target has none");
    if (current < c->epoch || config > current) {
        fault(w, BAD_EPOCH, "epochs %llu (config %llu) after %llu", (unsigned long long)current,
              (unsigned long long)config, (unsigned long long)c->epoch);
    }
    c->epoch = current;
    if (hs_get16(p + HS_OFF_CPORT) != self->bus_port ||
        (hs_get16(p + HS_OFF_PORT) != self->port && hs_get16(p + HS_OFF_PPORT) != self->port)) {
        fault(w, BAD_PORTS, "a header has the ports %u and %u", hs_get16(p + HS_OFF_PORT),
              hs_get16(p + HS_OFF_CPORT));
    }
    if ((flags & (HS_NODE_MYSELF | HS_NODE_MASTER | HS_NODE_SLAVE | HS_NODE_FAIL)) !=
        (HS_NODE_MYSELF | HS_NODE_MASTER))
        fault(w, BAD_FLAGS, "a header has the flags %u", flags);
}

/* Returns true if the entry describes a suspected node. */
static bool check_entry(struct worker *w, const uint8_t *g)
{
    const struct world *world = &w->b->world;
    uint32_t peer = peer_of_id(world, g + HS_G_ID);
    uint16_t flags = hs_get16(g + HS_G_FLAGS);

    if (peer == HS_NIL) {
        fault(w, BAD_ENTRY_ID, "gossip about unknown node %.40s", (const char *)g);
        return false;
    }
    if (memcmp(g + HS_G_IP, world->entries + (size_t)peer * HS_GOSSIP_LEN + HS_G_IP,
               HS_G_FLAGS - HS_G_IP) != 0) {
        fault(w, BAD_ENTRY_ADDRESS, "gossip says that peer %u is at %.46s", peer,
              (const char *)g + HS_G_IP);
    }
    if ((flags & (HS_NODE_HANDSHAKE | HS_NODE_NOADDR | HS_NODE_MYSELF)) != 0 ||
        (flags & (HS_NODE_MASTER | HS_NODE_SLAVE)) != HS_NODE_MASTER)
        fault(w, BAD_ENTRY_FLAGS, "gossip about peer %u has the flags %u", peer, flags);
    if (w->seen[peer] == w->serial)
        fault(w, BAD_ENTRY_TWICE, "a message names peer %u twice", peer);
    w->seen[peer] = w->serial;
    if ((flags & (HS_NODE_PFAIL | HS_NODE_FAIL)) != 0 &&
        atomic_load_explicit(&w->b->suspected[peer], memory_order_relaxed) == ALIVE)
        fault(w, BAD_SUSPECT, "peer %u is suspected (flags %u) although it replies", peer, flags);
    return (flags & HS_NODE_PFAIL) != 0;
}

/* The minimum number of healthy entries in a correct message. */
static uint32_t least_entries(const struct bench *b)
{
    if (b->world.peers_n < FEW || b->world.killed_n > 0)
        return 1;
    return b->world.peers_n < MANY ? b->world.wanted - 1 : b->world.wanted;
}

static void check_gossip(struct worker *w, const struct conn *c, const struct hs_view *v)
{
    uint32_t wanted = w->b->world.wanted;
    uint32_t healthy = 0;

    w->serial++;
    for (uint32_t i = 0; i < v->gossip_n; i++)
        healthy += !check_entry(w, hs_view_gossip(v, i));
    if (atomic_load_explicit(&w->b->phase, memory_order_relaxed) < PHASE_WARM)
        return; /* the target does not know all peers yet */
    if (w->b->o->is_overlay)
        return; /* gossip only opens a link of the sparse mesh, and may have any length */
    if (c->inbound && v->type == HS_MSG_PONG && (healthy > wanted || healthy == NEWEST_ENTRIES))
        return; /* hearsayd announces the members that have just joined */
    if (c->inbound && v->type == HS_MSG_PING && healthy == SHORT_ENTRIES)
        return;
    if (healthy > wanted || healthy < least_entries(w->b))
        fault(w, BAD_COUNT, "%u gossip entries where Redis sends %u", healthy, wanted);
}

/* In a healthy cluster, the target has only its own record to tell, and records that it relays. */
static void check_items(struct worker *w, const struct hs_view *v)
{
    struct hs_item item;

    for (uint32_t off = HS_MESH_HDR_LEN; hs_wire_item_next(v, &off, &item);) {
        if (item.id == NULL)
            continue;
        const char *id = (const char *)item.id;
        if (peer_of_id(&w->b->world, item.id) == HS_NIL &&
            memcmp(id, w->b->target.self.id.hex, HS_ID_LEN) != 0)
            fault(w, BAD_ENTRY_ID, "a mesh item about unknown node %.40s", id);
        else if (item.type != HS_ITEM_MEMBER)
            fault(w, BAD_SUSPECT, "a mesh item of type %u about healthy node %.40s", item.type, id);
    }
}

static bool check_light(struct worker *w, const struct hs_view *v)
{
    bool is_accepted = hs_wire_is_overlay(v->type) ? w->b->o->is_overlay
                                                   : w->b->o->light && v->type == HS_MSG_PUBLISH;

    if (!is_accepted) {
        fault(w, BAD_FRAME, "a light frame of type %u, to a peer that did not announce support",
              v->type);
    } else if (v->type == HS_MSG_MESH) {
        check_items(w, v);
    }
    return is_accepted;
}

bool check_frame(struct worker *w, struct conn *c, const struct hs_view *v)
{
    if ((v->marks & HS_VIEW_LIGHT) != 0)
        return check_light(w, v);
    if (memcmp(v->frame + HS_OFF_SENDER, w->b->target.self.id.hex, HS_ID_LEN) != 0) {
        fault(w, BAD_SENDER, "a header names the sender %.40s",
              (const char *)v->frame + HS_OFF_SENDER);
        return false;
    }
    check_header(w, c, v);
    if ((v->marks & HS_VIEW_UNKNOWN) != 0 || !hs_wire_gossip_valid(v))
        fault(w, BAD_FRAME, "a frame of type %u with marks %u", v->type, v->marks);
    else if (v->type <= HS_MSG_MEET)
        check_gossip(w, c, v);
    return (v->marks & HS_VIEW_UNKNOWN) == 0;
}

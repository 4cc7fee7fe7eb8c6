/* world.c - the peers' addresses, IDs and slots, and their pre-encoded headers.
 *
 * A peer's ID starts with its index, so a lookup needs only one comparison.
 */
#include <stdlib.h>
#include <string.h>

#include "bench.h"

static uint32_t hex_digit(uint8_t c)
{
    return c >= 'a' ? (uint32_t)(c - 'a') + 10 : (uint32_t)(c - '0');
}

uint32_t peer_of_id(const struct world *w, const uint8_t *id)
{
    uint32_t peer = 0;

    for (uint32_t i = 0; i < 4; i++)
        peer = peer << 4 | (hex_digit(id[i]) & 15u);
    if (peer >= w->peers_n ||
        memcmp(id, w->headers + (size_t)peer * HS_HDR_LEN + HS_OFF_SENDER, HS_ID_LEN) != 0)
        return HS_NIL;
    return peer;
}

static void make_id(struct hs_node_id *id, uint32_t peer, struct hs_prng *r)
{
    char text[HS_ID_LEN + 9];

    snprintf(text, sizeof(text), "%04x%016llx%016llx", peer, (unsigned long long)hs_prng_next(r),
             (unsigned long long)hs_prng_next(r));
    memcpy(text + HS_ID_LEN - PEER_ID_MARK_LEN, PEER_ID_MARK, sizeof(PEER_ID_MARK));
    memcpy(id->hex, text, HS_ID_LEN);
}

/* All slots, in ranges of the same size. */
static void make_slots(uint8_t slots[HS_SLOTS_BYTES], uint32_t peer, uint32_t peers_n)
{
    uint32_t first = (uint32_t)((uint64_t)peer * HS_SLOTS / peers_n);
    uint32_t end = (uint32_t)((uint64_t)(peer + 1) * HS_SLOTS / peers_n);

    memset(slots, 0, HS_SLOTS_BYTES);
    for (uint32_t s = first; s < end; s++)
        hs_slot_set(slots, s);
}

/* Interleaves the peers' slots, so that each slot is a range of its own. */
static void make_slots_apart(uint8_t slots[HS_SLOTS_BYTES], uint32_t peer, uint32_t peers_n)
{
    memset(slots, 0, HS_SLOTS_BYTES);
    for (uint32_t s = peer; s < HS_SLOTS; s += peers_n)
        hs_slot_set(slots, s);
}

static void make_peer(struct world *w, uint32_t peer, const struct options *o,
                      const struct endpoints *e, struct hs_prng *r)
{
    union address address = endpoint_address(e, peer);
    uint8_t slots[HS_SLOTS_BYTES];
    struct hs_gossip g = {
        .port = PEER_CLIENT_PORT, .cport = endpoint_port(e, peer), .flags = HS_NODE_MASTER};
    char ip[HS_IP_LEN];

    make_id(&g.id, peer, r);
    if (o->use_tls || o->tls.cert_file != NULL) /* clients see only peers with their kind of port */
        g.pport = PEER_CLIENT_PORT;
    if (o->fragmented)
        make_slots_apart(slots, peer, w->peers_n);
    else
        make_slots(slots, peer, w->peers_n);
    hs_wire_build_hdr(w->headers + (size_t)peer * HS_HDR_LEN,
                      &(struct hs_hdr){
                          .current_epoch = w->peers_n,
                          .config_epoch = peer + 1, /* all different: no collisions */
                          .sender = g.id,
                          .slots = slots,
                          .myip = "",
                          .port = PEER_CLIENT_PORT,
                          .pport = g.pport,
                          .cport = g.cport,
                          .flags = HS_NODE_MASTER | HS_NODE_MYSELF | (o->light ? HS_NODE_LIGHT : 0),
                      });
    if (o->is_overlay)
        peer_put_marks(w->headers + (size_t)peer * HS_HDR_LEN);
    g.ip = address_ip(&address, ip);
    hs_wire_put_gossip(w->entries + (size_t)peer * HS_GOSSIP_LEN, &g);
}

static void shuffle(struct world *w, struct hs_prng *r)
{
    for (uint32_t i = 0; i < w->peers_n; i++) {
        uint32_t j = hs_prng_below(r, i + 1);
        w->order[i] = w->order[j];
        w->order[j] = i;
    }
}

/* With --suspect, only flooding peers report the crashed ones, and with the target they remain a
 * minority. The suspicion therefore never becomes a FAIL, and lasts for the whole flood. */
static void choose_suspects(struct world *w, const struct options *o, struct hs_prng *r)
{
    uint32_t n = (w->peers_n * o->suspect_percent + 99) / 100;
    uint32_t minority = w->peers_n / 2 - 1;

    w->reporters_n = o->links < minority ? o->links : minority;
    while (w->killed_n < n) {
        uint32_t peer = w->reporters_n + hs_prng_below(r, w->peers_n - w->reporters_n);
        w->killed_n += !w->doomed[peer];
        w->doomed[peer] = true;
    }
}

static void choose_doomed(struct world *w, const struct options *o, struct hs_prng *r)
{
    uint32_t n = (uint32_t)((uint64_t)w->peers_n * o->kill_percent / 100);

    while (w->killed_n < n && w->killed_n + 1 < w->peers_n) {
        uint32_t peer = hs_prng_below(r, w->peers_n);
        if (!w->doomed[peer]) {
            w->doomed[peer] = true;
            w->killed_n++;
        }
    }
}

static uint32_t stock_entries(uint32_t nodes_n)
{
    uint32_t wanted = nodes_n / 10 < 3 ? 3 : nodes_n / 10;

    return wanted > nodes_n - 2 ? nodes_n - 2 : wanted;
}

bool world_create(struct world *w, const struct options *o, const struct endpoints *e)
{
    const uint8_t none[HS_SLOTS_BYTES] = {0};
    struct hs_prng r;

    hs_prng_seed(&r, o->seed);
    *w = (struct world){.peers_n = o->peers,
                        .wanted = o->is_overlay ? 0 : stock_entries(o->peers + 1),
                        .reporters_n = o->peers,
                        .no_slots_hash = hs_wire_slots_hash(none)};
    w->headers = calloc(o->peers, HS_HDR_LEN);
    w->entries = calloc(o->peers, HS_GOSSIP_LEN);
    w->order = calloc(o->peers, sizeof(*w->order));
    w->doomed = calloc(o->peers, sizeof(*w->doomed));
    if (w->headers == NULL || w->entries == NULL || w->order == NULL || w->doomed == NULL)
        return false;
    for (uint32_t i = 0; i < o->peers; i++)
        make_peer(w, i, o, e, &r);
    shuffle(w, &r);
    if (o->mode == MODE_STORM)
        choose_doomed(w, o, &r);
    else if (o->suspect_percent > 0)
        choose_suspects(w, o, &r);
    return !o->is_overlay || overlay_build(w);
}

void world_destroy(struct world *w)
{
    free(w->headers);
    free(w->entries);
    free(w->order);
    free(w->doomed);
    free(w->records);
}

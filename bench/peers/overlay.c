/* overlay.c - peers that behave like hearsayd nodes in a sparse mesh (docs/internals/mesh.md).
 *
 * The peers form a healthy cluster in which nothing changes. The first peer sends the target every
 * member's record. After that, the peers only exchange heartbeats with the target. They repeat the
 * target's hash of all entries, as real members do once they agree.
 */
#include <stdlib.h>
#include <string.h>

#include "bench.h"

enum {
    FRAME_FILL = 16 << 10, /* a frame of records ends after this many bytes */
    BEAT_MS_MIN = 100,
    BEAT_MS_MAX = 1500,
};

uint32_t overlay_interval_ms(const struct options *o)
{
    uint32_t beat_ms = o->node_timeout_ms / 10;

    beat_ms = beat_ms < BEAT_MS_MIN ? BEAT_MS_MIN : beat_ms > BEAT_MS_MAX ? BEAT_MS_MAX : beat_ms;
    return OVERLAY_RINGS * beat_ms;
}

static uint32_t put_member(const struct world *w, uint32_t peer, uint64_t version, uint8_t *dst)
{
    const uint8_t *entry = w->entries + (size_t)peer * HS_GOSSIP_LEN;
    uint8_t pong[HS_HDR_LEN + HS_RECORD_EXT_MAX], record[HS_RECORD_MAX];
    struct hs_item item = {.type = HS_ITEM_MEMBER,
                           .id = entry + HS_G_ID,
                           .number = version,
                           .port = hs_get16(entry + HS_G_PORT),
                           .pport = hs_get16(entry + HS_G_PPORT),
                           .cport = hs_get16(entry + HS_G_CPORT),
                           .data = record};

    memcpy(pong, w->headers + (size_t)peer * HS_HDR_LEN, HS_HDR_LEN);
    uint32_t ext_len = hs_wire_put_ext_shardid(pong + HS_HDR_LEN, (const char *)item.id);
    hs_wire_finish(pong, HS_MSG_PONG, 0, 1, HS_HDR_LEN + ext_len);
    item.data_len = hs_wire_record_pack(
        record, pong, &(struct hs_record){.own_epoch = hs_get64(pong + HS_OFF_CONFIG_EPOCH)});
    hs_wire_ip(entry + HS_G_IP, item.ip);
    return hs_wire_put_item(dst, &item);
}

bool overlay_build(struct world *w)
{
    const struct hs_mesh_hdr hdr = {
        .flags = HS_MESH_NEIGHBOUR, .current_epoch = w->peers_n, .wall_s = peer_wall_s()};
    uint64_t version = 2 * (uint64_t)hs_clock().wall.ms;

    for (uint32_t peer = 0; peer < w->peers_n;) {
        uint8_t *more = realloc(w->records, (size_t)w->records_len + FRAME_FILL + HS_ITEM_MAX);
        if (more == NULL)
            return false;
        w->records = more;
        uint8_t *frame = w->records + w->records_len;
        uint32_t len = HS_MESH_HDR_LEN;
        for (; peer < w->peers_n && len < FRAME_FILL; peer++)
            len += put_member(w, peer, version, frame + len);
        hs_wire_finish_mesh(frame, &hdr, len);
        w->records_len += len;
    }
    return true;
}

/* fuzz_wire_mesh.c - the input is the items of a mesh frame.
 *
 * Every item of a frame that passes the check must be readable, and must pass again when it is
 * written back. Every record must expand within the buffer that wire.h prescribes.
 */
#include "hearsay/wire.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void require(bool ok)
{
    if (!ok)
        abort();
}

static void expand_record(const struct hs_item *item)
{
    static uint8_t pong[HS_HDR_LEN + HS_RECORD_EXT_MAX];
    struct hs_node_id id;
    struct hs_record record;
    struct hs_view v;
    struct hs_ext ext;

    memcpy(id.hex, item->id, HS_ID_LEN);
    uint32_t len = hs_wire_record_unpack(pong, &id, item->data, item->data_len, &record);
    require(len <= sizeof(pong));
    if (hs_wire_check(pong, len, &v) != HS_WIRE_OK)
        return;
    for (uint32_t off = v.ext_off; hs_wire_ext_next(&v, &off, &ext);)
        require(ext.data + ext.len <= pong + len);
    const uint8_t *entries = pong;
    size_t entries_n = hs_wire_roll_call(&v, &entries);
    require(entries + entries_n * HS_ROLL_ENTRY_LEN <= pong + len);
    struct hs_life_ext life = hs_wire_life(&v);
    require(hs_wire_put_ext_life(pong, &life) <= HS_EXT_LIFE_MAX);
}

static void write_back(const struct hs_item *item)
{
    static uint8_t frame[HS_MESH_HDR_LEN + HS_TALLY_MAX];
    uint32_t len = HS_MESH_HDR_LEN + hs_wire_put_item(frame + HS_MESH_HDR_LEN, item);
    struct hs_view v;

    hs_wire_finish_mesh(frame, &(struct hs_mesh_hdr){0}, len);
    require(hs_wire_check(frame, len, &v) == HS_WIRE_OK);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    uint32_t len = HS_MESH_HDR_LEN + (uint32_t)size, off = HS_MESH_HDR_LEN;
    uint8_t *frame = malloc(len);
    struct hs_item item;
    struct hs_view v;

    memcpy(frame + HS_MESH_HDR_LEN, data, size);
    hs_wire_finish_mesh(frame, &(struct hs_mesh_hdr){0}, len);
    if (hs_wire_check(frame, len, &v) == HS_WIRE_OK) {
        while (hs_wire_item_next(&v, &off, &item)) {
            require(item.data == NULL || item.data + item.data_len <= frame + len);
            require(memchr(item.ip, '\0', sizeof(item.ip)) != NULL);
            write_back(&item);
            if (item.type == HS_ITEM_MEMBER && item.data_len > 0)
                expand_record(&item);
        }
        require(off == len);
    }
    free(frame);
    return 0;
}

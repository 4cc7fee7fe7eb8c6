/* decode_mesh.c - the items of a mesh frame, one per line (docs/internals/protocol.md). */
#include "hearsay-decode.h"

#include <ctype.h>
#include <inttypes.h>

/* A peer wrote this text, so it is never printed raw. */
static void put_text(const char *name, const void *p, size_t n)
{
    const uint8_t *text = p;
    printf(" %s=", name);
    for (size_t i = 0; i < n && text[i] != 0; i++)
        putchar(isgraph(text[i]) ? text[i] : '?');
    if (text[0] == 0)
        putchar('-');
}

static void put_record(const struct hs_item *item)
{
    static uint8_t pong[HS_HDR_LEN + HS_RECORD_EXT_MAX];
    struct hs_node_id id;
    struct hs_record r;

    for (size_t i = 0; i < HS_ID_LEN; i++)
        id.hex[i] = (char)item->id[i];
    hs_wire_record_unpack(pong, &id, item->data, item->data_len, &r);
    uint32_t slots = 0;
    for (uint32_t slot = 0; slot < HS_SLOTS; slot++)
        slots += hs_slot_test(pong + HS_OFF_SLOTS, slot);
    put_text("slaveof", pong + HS_OFF_SLAVEOF, HS_ID_LEN);
    printf(" config_epoch=%" PRIu64 " ask_epoch=%" PRIu64 " slots_n=%u",
           hs_get64(pong + HS_OFF_CONFIG_EPOCH), r.ask_epoch, slots);
}

static uint32_t reports_in(const struct hs_item *tally)
{
    uint32_t n = 0;

    if (tally->small == HS_TALLY_IDS)
        return tally->data_len / HS_ID_LEN;
    for (uint32_t i = 0; i < tally->data_len; i++)
        n += (uint32_t)__builtin_popcount(tally->data[i]);
    return n;
}

static void put_fields(const struct hs_item *item)
{
    static const char *const statuses[] = {"alive", "suspect", "gone", "fail"};

    put_text("id", item->id, HS_ID_LEN);
    if (item->type == HS_ITEM_MEMBER) {
        printf(" version=%" PRIu64, item->number);
        put_text("ip", item->ip, sizeof(item->ip));
        printf(" port=%u pport=%u cport=%u", item->port, item->pport, item->cport);
        if (item->data_len > 0)
            put_record(item);
    } else if (item->type == HS_ITEM_STATUS) {
        printf(" version=%" PRIu64 " status=%s age_ms=%u", item->number, statuses[item->small],
               item->age_ms);
        put_text("judge", item->other != NULL ? item->other : (const uint8_t *)"", HS_ID_LEN);
    } else if (item->type == HS_ITEM_FORGET) {
        printf(" ttl=%" PRIu64, item->number);
    } else if (item->type == HS_ITEM_TOMBSTONE) {
        printf(" version=%" PRIu64 " lacks_slots=%u", item->number, item->small);
    } else if (item->type == HS_ITEM_PLACE) {
        printf(" depth=%" PRIu64 " is_child=%u", item->number, item->small);
    } else if (item->type == HS_ITEM_TALLY) {
        printf(" round=%" PRIu64 " age_ms=%u reports=%u", item->number, item->age_ms,
               reports_in(item));
    } else if (item->type == HS_ITEM_VOTES) {
        printf(" epoch=%" PRIu64 " votes=%u", item->number, reports_in(item));
    }
}

void decode_mesh_items(const struct hs_view *v)
{
    static const char *const names[] = {
        [HS_ITEM_MEMBER] = "member",       [HS_ITEM_STATUS] = "status", [HS_ITEM_FORGET] = "forget",
        [HS_ITEM_SUMMARY] = "summary",     [HS_ITEM_TALLY] = "tally",   [HS_ITEM_VOTES] = "votes",
        [HS_ITEM_TOMBSTONE] = "tombstone", [HS_ITEM_PLACE] = "place"};
    uint32_t off = HS_MESH_HDR_LEN;
    struct hs_item item;

    if (v->type != HS_MSG_MESH || (v->marks & HS_VIEW_LIGHT) == 0)
        return;
    while (hs_wire_item_next(v, &off, &item)) {
        if (item.type < sizeof(names) / sizeof(names[0]) && names[item.type] != NULL)
            printf("    item=%s", names[item.type]);
        else
            printf("    item=%u", item.type);
        if (item.id != NULL)
            put_fields(&item);
        putchar('\n');
    }
}

/* roster.c - the entries of the emulated members, their hashes, and their form on the wire. */
#include "roster.h"

#include "target/target.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    PLACE_LEN = 4, /* an ID ends with its member's place in hexadecimal, and the mark */
    PLACE_OFF = HS_ID_LEN - PEER_ID_MARK_LEN - PLACE_LEN,
    ZONE_TAGS = 3, /* the values of the tag "zone", which is only a tag */
    REPORTS = 2,   /* the third observer sends the verdict instead of its report */
};

bool roster_init(struct roster *r, uint64_t seed)
{
    hs_prng_seed(&r->prng, seed);
    r->groups_n = (r->places_n + r->service_size - 1) / r->service_size;
    r->members = calloc(r->places_n, sizeof(*r->members));
    return r->members != NULL;
}

void roster_fini(struct roster *r)
{
    for (uint32_t place = 0; r->members != NULL && place < r->places_n; place++) {
        hs_definitions_drop(r->members[place].definitions);
        hs_definitions_drop(r->members[place].replaced);
    }
    free(r->members);
}

static void account(struct roster *r, const struct entry *e, bool adds)
{
    if (e->key == 0)
        return;
    uint64_t hash = hs_wire_entry_hash(e->key, e->version, e->status);
    r->hash += adds ? hash : 0 - hash;
    r->members_hash += adds ? e->key : 0 - e->key;
    r->buckets[e->key % HS_MESH_BUCKETS] ^= (uint32_t)hash;
}

static void set_entry(struct roster *r, struct entry *e, struct entry to)
{
    account(r, e, false);
    *e = to;
    account(r, e, true);
}

void roster_start(struct roster *r, uint32_t place)
{
    struct member *m = &r->members[place];
    char id[HS_ID_LEN + 1];
    uint64_t high = hs_prng_next(&r->prng), low = hs_prng_next(&r->prng) >> 16;

    HS_ASSERT(m->fate == FATE_NONE);
    snprintf(id, sizeof(id), "%016llx%012llx%04x" PEER_ID_MARK, (unsigned long long)high,
             (unsigned long long)low, (uint16_t)place);
    memcpy(m->id.hex, id, HS_ID_LEN);
    m->fate = FATE_ALIVE;
    m->process = (uint32_t)hs_prng_next(&r->prng) | 1;
    m->release = 1;
    m->is_failing = false;
    m->revision = 0;
    roster_define(r, place);
    r->alive_n++;
}

void roster_renew(struct roster *r, uint32_t place)
{
    struct member *m = &r->members[place];
    uint64_t version = m->entry.key != 0 ? m->entry.version + 2 : r->first_version;

    set_entry(r, &m->entry, (struct entry){hs_wire_id_hash(0, m->id.hex), version, HS_MESH_ALIVE});
}

bool roster_raise(struct roster *r, uint32_t place, enum hs_mesh_status status, int64_t now_ns)
{
    struct member *m = &r->members[place];

    if (status <= m->entry.status)
        return false;
    set_entry(r, &m->entry, (struct entry){m->entry.key, m->entry.version, (uint8_t)status});
    m->status_ns = now_ns;
    return true;
}

void roster_depart(struct roster *r, uint32_t place, enum fate fate, int64_t now_ns)
{
    struct member *m = &r->members[place];

    HS_ASSERT(m->fate == FATE_ALIVE);
    m->fate = fate;
    m->down_ns = now_ns;
    r->alive_n--;
    if (fate == FATE_LEFT)
        roster_renew(r, place);
    roster_raise(r, place,
                 fate == FATE_LEFT      ? HS_MESH_FAIL
                 : fate == FATE_CRASHED ? HS_MESH_GONE
                                        : HS_MESH_SUSPECT,
                 now_ns);
}

void roster_reap(struct roster *r, uint32_t place)
{
    set_entry(r, &r->members[place].entry, (struct entry){0});
    r->members[place].fate = FATE_NONE;
}

void roster_hear_target(struct roster *r, uint64_t version)
{
    if (version > r->target.version)
        set_entry(r, &r->target, (struct entry){hs_wire_id_hash(0, r->target_id.hex), version, 0});
}

uint32_t roster_find(const struct roster *r, const void *id)
{
    char digits[PLACE_LEN + 1] = "";

    memcpy(digits, (const char *)id + PLACE_OFF, PLACE_LEN);
    unsigned long place = strtoul(digits, NULL, 16);
    bool is_found = place < r->places_n && r->members[place].fate != FATE_NONE &&
                    memcmp(r->members[place].id.hex, id, HS_ID_LEN) == 0;
    return is_found ? (uint32_t)place : HS_NIL;
}

uint32_t roster_predecessor(const struct roster *r, uint32_t ring)
{
    uint64_t target = hs_wire_id_hash(0, r->target_id.hex), best = UINT64_MAX;
    uint32_t found = HS_NIL;

    for (uint32_t place = 0; place < r->places_n; place++) {
        const struct member *m = &r->members[place];
        uint64_t distance = hs_wire_ring_distance(m->entry.key, target, ring);
        if (m->fate == FATE_ALIVE && !m->is_relay && distance < best) {
            best = distance;
            found = place;
        }
    }
    return found;
}

void roster_member_name(const struct roster *r, uint32_t place, char name[MEMBER_NAME_SIZE])
{
    snprintf(name, MEMBER_NAME_SIZE, "host-%.8s", r->members[place].id.hex);
}

void roster_tags(const struct roster *r, uint32_t place, char tags[HS_TAGS_SIZE])
{
    snprintf(tags, HS_TAGS_SIZE, "release=%u\nzone=zone-%u\n", r->members[place].release,
             place % ZONE_TAGS);
}

/* ---- frames ---- */

void roster_put_header(const struct roster *r, uint32_t place, uint16_t type, uint8_t *dst)
{
    const struct member *m = &r->members[place];

    hs_wire_build_hdr(dst,
                      &(struct hs_hdr){.sender = m->id,
                                       .myip = "",
                                       .port = ROSTER_CLIENT_PORT,
                                       .cport = m->bus_port,
                                       .flags = HS_NODE_MYSELF | HS_NODE_MASTER | HS_NODE_LIGHT,
                                       .state = 1});
    dst[HS_OFF_ABILITIES] |= HS_ABLE_SLOTLESS | (type == HS_MSG_MEET ? HS_NAMED_AUTOMATIC : 0);
    dst[HS_OFF_FLEET] = HS_FLEET_MEMBER;
    peer_put_marks(dst);
    hs_put32(dst + HS_OFF_CLUSTER_NAME, r->cluster_name);
    hs_put32(dst + HS_OFF_PROCESS, m->process);
    hs_wire_finish(dst, type, 0, 0, HS_HDR_LEN);
}

/* The tags, a byte of flags and the services share one extension. */
static uint32_t put_tags(const struct roster *r, uint32_t place, uint8_t *dst)
{
    char data[HS_TAGS_SIZE + 1 + HS_SERVICES_SIZE] = "";

    roster_tags(r, place, data);
    size_t n = strlen(data) + 2;

    return hs_wire_put_ext_tags(dst, data, (uint32_t)n + roster_put_services(r, place, data + n));
}

static uint32_t put_record(const struct roster *r, uint32_t place, uint8_t *dst)
{
    const struct member *m = &r->members[place];
    uint8_t pong[HS_HDR_LEN + HS_RECORD_EXT_MAX], record[HS_RECORD_MAX];
    char name[MEMBER_NAME_SIZE];
    uint32_t len = HS_HDR_LEN;

    roster_put_header(r, place, HS_MSG_PONG, pong);
    roster_member_name(r, place, name);
    len += hs_wire_put_ext_string(pong + len, HS_EXT_HUMAN_NODENAME, name);
    len += hs_wire_put_ext_shardid(pong + len, m->id.hex);
    if (r->zones_n > 0) {
        snprintf(name, sizeof(name), "az-%u", place % r->zones_n);
        len += hs_wire_put_ext_string(pong + len, HS_EXT_ZONE, name);
    }
    len += put_tags(r, place, pong + len);
    len += hs_wire_put_ext_life(pong + len, &(struct hs_life_ext){.reap_after_ms = r->reap_after_ms,
                                                                  .process = m->process,
                                                                  .cluster_name = r->cluster_name,
                                                                  .has_left = m->fate == FATE_LEFT,
                                                                  .keys = r->keys});
    hs_wire_finish(pong, HS_MSG_PONG, 0, r->zones_n > 0 ? 5 : 4, len);
    struct hs_item item = {.type = HS_ITEM_MEMBER,
                           .id = (const uint8_t *)m->id.hex,
                           .number = m->entry.version,
                           .port = ROSTER_CLIENT_PORT,
                           .cport = m->bus_port,
                           .data = record,
                           .data_len = hs_wire_record_pack(record, pong, &(struct hs_record){0})};
    memcpy(item.ip, m->ip, HS_IP_LEN);
    return hs_wire_put_item(dst, &item);
}

uint32_t roster_put_reports(const struct roster *r, uint32_t place, uint8_t *dst)
{
    const struct member *m = &r->members[place];
    uint8_t ids[REPORTS * HS_ID_LEN];
    struct hs_item item = {.type = HS_ITEM_TALLY,
                           .id = (const uint8_t *)m->id.hex,
                           .number = m->entry.version,
                           .small = HS_TALLY_IDS,
                           .data = ids};

    for (uint32_t k = 1; k < r->places_n && item.data_len < sizeof(ids); k++) {
        const struct member *observer = &r->members[(place + k) % r->places_n];
        if (observer->fate != FATE_ALIVE)
            continue;
        memcpy(ids + item.data_len, observer->id.hex, HS_ID_LEN);
        item.data_len += HS_ID_LEN;
    }
    return hs_wire_put_item(dst, &item);
}

uint32_t roster_put_items(const struct roster *r, uint32_t place, bool has_record, int64_t now_ns,
                          uint8_t *dst)
{
    const struct member *m = &r->members[place];
    uint32_t len = has_record ? put_record(r, place, dst) : 0;
    int64_t age_ms = (now_ns - m->status_ns) / 1000000;

    if (m->entry.status != HS_MESH_ALIVE) {
        len += hs_wire_put_item(
            dst + len,
            &(struct hs_item){.type = HS_ITEM_STATUS,
                              .id = (const uint8_t *)m->id.hex,
                              .number = m->entry.version,
                              .small = m->entry.status,
                              .age_ms = age_ms < UINT16_MAX ? (uint32_t)age_ms : UINT16_MAX,
                              .down_ms = (uint32_t)((now_ns - m->down_ns) / 1000000)});
    }
    HS_ASSERT(len <= ROSTER_ITEMS_MAX);
    return len;
}

/* own_record.c - writes this node's record. */
#include "overlay/overlay.h"

_Static_assert(sizeof(((struct ext *)0)->bytes) + HS_EXT_TAGS_MAX + HS_EXT_LIFE_MAX <=
                   HS_RECORD_EXT_MAX,
               "our extensions fit");

/* Builds this node's record from c->hdr, which holds only saved state. */
static uint32_t pack_own(const struct hs_core *c, uint8_t *dst, uint64_t ask_epoch, bool is_forced)
{
    uint8_t pong[HS_HDR_LEN + HS_RECORD_EXT_MAX];
    uint32_t ext_len = c->ext.common_len + c->ext.client_len + c->ext.shard_len;
    uint16_t ext_n = (uint16_t)(c->ext.common_n + c->ext.client_n + 1);

    memcpy(pong, c->hdr, HS_HDR_LEN);
    memcpy(pong + HS_HDR_LEN, c->ext.bytes, ext_len);
    if (core_has_tags_to_put(c)) {
        ext_len += core_tags_put(c, pong + HS_HDR_LEN + ext_len);
        ext_n++;
    }
    if (c->conf.cluster_name != 0 || c->conf.has_key) {
        ext_len += core_life_put(c, pong + HS_HDR_LEN + ext_len);
        ext_n++;
    }
    /* Only the longest names, together with the most tags and services, leave no room. */
    if (c->own.self_report[0] != '\0' &&
        ext_len + hs_wire_ext_string_len(c->own.self_report) <= HS_RECORD_EXT_MAX) {
        ext_len += hs_wire_put_ext_string(pong + HS_HDR_LEN + ext_len, HS_EXT_SELF_REPORT,
                                          c->own.self_report);
        ext_n++;
    }
    hs_put64(pong + HS_OFF_OFFSET, (uint64_t)cold_of(c, SELF)->repl_offset);
    hs_put16(pong + HS_OFF_FLAGS, hs_get16(pong + HS_OFF_FLAGS) & ~HS_NODE_MIGRATE_TO & 0xffff);
    hs_wire_finish(pong, HS_MSG_PONG, 0, ext_n, HS_HDR_LEN + ext_len);
    return hs_wire_record_pack(dst, pong,
                               &(struct hs_record){.own_epoch = c->mesh.own_epoch,
                                                   .ask_epoch = ask_epoch,
                                                   .is_forced = is_forced});
}

/* Publishes a new version if this node's record changed, or has to refute a suspicion. A new
 * replication offset is a change only from or to zero. Returns whether the record changed. */
bool core_record_publish(struct hs_core *c, uint64_t ask_epoch, bool is_forced)
{
    struct mesh *m = &c->mesh;
    uint8_t record[HS_RECORD_MAX];
    uint64_t version = m->entries[SELF].version;
    uint32_t len = pack_own(c, record, ask_epoch, is_forced), skip = HS_RECORD_OFFSET_LEN;
    bool is_same = len == m->own_len && memcmp(record + skip, m->own + skip, len - skip) == 0 &&
                   (hs_get64(record) != 0) == (hs_get64(m->own) != 0);
    uint64_t by_clock = 2 * (uint64_t)later(c->now.wall.ms, 0);

    m->is_own_due = false;
    if (is_same && !m->must_refute)
        return false;
    /* Two processes with one ID would supersede each other's record forever, so limit the rate. */
    bool is_outbid = m->heard_version > version;
    m->own_at = c->now.mono.ms + (is_outbid ? core_mesh_beat_ms(c) : 2 * core_mesh_batch_ms(c));
    bool is_routine = !m->must_refute && core_has_change_tree(c) && !core_is_departing(c);

    m->must_refute = false;
    memcpy(m->own, record, len);
    m->own_len = (uint16_t)len;
    version = ((is_outbid ? m->heard_version : version) | 1) + 1;
    m->is_own_routine = is_routine;
    core_entry_set(c, SELF, version > by_clock ? version : by_clock, HS_MESH_ALIVE);
    m->is_own_routine = false;
    (is_routine ? core_hurry_tree : core_hurry_all)(c);
    m->urgent.at = sooner(m->urgent.at, c->now.mono.ms); /* own_at already limits the rate */
    if (!is_same)
        core_budget_charge(c);
    COUNT(c, mesh_records_written);
    return !is_same;
}

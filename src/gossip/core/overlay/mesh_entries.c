/* mesh_entries.c - the replicated table: one entry per member, its hashes, and the stored records.
 *
 * Records differ in length, so they lie one after the other in an arena. Each has a prefix with its
 * node and length. The arena is compacted when a ninth of it is garbage.
 */
#include "overlay/overlay.h"

enum {
    PREFIX_LEN = 4,
    ARENA_PER_NODE = 2400,    /* a record with the longest names, tags and services */
    ARENA_SPARE = 256 * 1024, /* four claims for every slot, in the worst order */
    GARBAGE_MIN = 4096,
};

uint64_t core_entry_hash(const struct entry *e)
{
    return hs_wire_entry_hash(e->key, e->version, e->status);
}

static void account(struct hs_core *c, const struct entry *e, bool adds)
{
    uint64_t hash = core_entry_hash(e);

    c->mesh.hash += adds ? hash : 0 - hash;
    c->mesh.buckets[e->key % HS_MESH_BUCKETS] ^= (uint32_t)hash;
    c->mesh.is_review_due = c->mesh.is_review_due || e->status != HS_MESH_ALIVE || e->wants != 0;
    core_mesh_review_soon(c);
}

void core_entry_add(struct hs_core *c, uint16_t ix)
{
    if (!c->mesh.is_sparse)
        return;
    uint64_t key = hs_wire_id_hash(0, c->hot[ix].id.hex);

    c->mesh.entries[ix] = (struct entry){.key = key != 0 ? key : 1};
    account(c, &c->mesh.entries[ix], true);
}

static void drop_record(struct hs_core *c, struct entry *e)
{
    if (e->record_len > 0 && c->opts.records == NULL)
        c->mesh.arena_live -= PREFIX_LEN + (uint32_t)e->record_len;
    e->record_len = 0;
    e->asks = e->is_unsettled = e->has_texts = false;
}

/* The caller has closed the member's links. */
void core_entry_remove(struct hs_core *c, uint16_t ix)
{
    struct mesh *m = &c->mesh;

    if (!m->is_sparse)
        return;
    struct entry *e = &m->entries[ix];

    HS_ASSERT(e->neighbour == 0);
    account(c, e, false);
    drop_record(c, e);
    m->overlay_n -= e->is_overlay;
    *e = (struct entry){0};
}

/* Estimates when the member went down. SUSPECT is set one mesh timeout after the first unanswered
 * heartbeat. FAIL without an earlier status gives no time, so the result is 0. */
static int64_t down_at(const struct hs_core *c, enum hs_mesh_status status)
{
    int64_t silent_ms = status == HS_MESH_SUSPECT ? core_mesh_timeout_ms(c) : 0;

    return status == HS_MESH_FAIL ? 0 : later(c->now.mono.ms - silent_ms, 1);
}

/* Whether the change is a further record of a process that is alive. */
bool core_change_uses_tree(const struct hs_core *c, uint16_t ix, enum hs_mesh_status status)
{
    const struct entry *e = &c->mesh.entries[ix];

    if (ix == SELF)
        return c->mesh.is_own_routine;
    return core_has_change_tree(c) && e->has_texts && e->version != 0 && status == HS_MESH_ALIVE &&
           e->status == HS_MESH_ALIVE && core_record_fields(c, ix).life.process == e->process;
}

/* Every change of a version or a status goes through here, and is queued for the neighbours. */
void core_entry_set(struct hs_core *c, uint16_t ix, uint64_t version, enum hs_mesh_status status)
{
    struct entry *e = &c->mesh.entries[ix];
    enum hs_mesh_status was = (enum hs_mesh_status)e->status;
    uint32_t what = version > e->version ? OWES_RECORD : OWES_STATUS;

    HS_ASSERT(version > e->version || (version == e->version && status > e->status));
    core_owe_change(c, ix, what, core_change_uses_gates(c, ix, status),
                    core_change_uses_tree(c, ix, status));
    if (status == HS_MESH_SUSPECT)
        c->mesh.alarm_until = c->now.mono.ms + core_mesh_beat_ms(c);
    if (status != HS_MESH_ALIVE || e->status != HS_MESH_ALIVE)
        core_hurry_all(c);
    if (status != HS_MESH_ALIVE && was == HS_MESH_ALIVE)
        edit_past(c, ix)->down_at = down_at(c, status);
    c->mesh.changed_at = c->now.mono.ms;
    if (version % 2 == 1)
        drop_record(c, e);
    account(c, e, false);
    e->version = version;
    e->status = (uint8_t)status;
    e->since = c->now.mono.ms;
    e->is_fail_due = e->is_old_fail = false;
    account(c, e, true);
    c->above->entry_changed(c, ix, was);
}

/* ---- records ---- */

size_t core_arena_size(const struct hs_core_opts *opts)
{
    return (size_t)opts->nodes_max * ARENA_PER_NODE + ARENA_SPARE;
}

static void compact(struct mesh *m)
{
    uint32_t to = 0;

    for (uint32_t from = 0, len; from < m->arena_n; from += len) {
        struct entry *e = &m->entries[hs_get16(m->arena + from)];
        len = PREFIX_LEN + (uint32_t)hs_get16(m->arena + from + 2);
        if (e->record_len > 0 && e->record_off == from + PREFIX_LEN) {
            memmove(m->arena + to, m->arena + from, len);
            e->record_off = to + PREFIX_LEN;
            to += len;
        }
    }
    HS_ASSERT(to == m->arena_live);
    m->arena_n = to;
}

/* False if the arena is full; the old record stays then. */
bool core_entry_store(struct hs_core *c, uint16_t ix, const uint8_t *record, uint32_t len)
{
    struct mesh *m = &c->mesh;
    struct entry *e = &m->entries[ix];
    size_t size = core_arena_size(&c->opts);

    if (c->opts.records != NULL) {
        e->record_off = c->opts.records->put(c->opts.records, record, len);
        e->record_len = (uint16_t)len;
        return true;
    }
    if (len != e->record_len) {
        if (m->arena_live + PREFIX_LEN + len > size ||
            !core_grow(c, GROWING_ARENA, m->arena_n + PREFIX_LEN + len)) {
            COUNT(c, mesh_records_refused);
            return false;
        }
        drop_record(c, e);
        if (m->arena_n - m->arena_live > m->arena_live / 8 + GARBAGE_MIN ||
            m->arena_n + PREFIX_LEN + len > size)
            compact(m);
        hs_put16(m->arena + m->arena_n, ix);
        hs_put16(m->arena + m->arena_n + 2, (uint16_t)len);
        e->record_off = m->arena_n + PREFIX_LEN;
        e->record_len = (uint16_t)len;
        m->arena_n += PREFIX_LEN + len;
        m->arena_live += PREFIX_LEN + len;
    }
    memcpy(m->arena + e->record_off, record, len);
    return true;
}

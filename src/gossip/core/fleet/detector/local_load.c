/* local_load.c - what a member does when it is short of CPU time (rule 4).
 *
 * load/lateness.c has the states. A join burst and false suspicions both flood many updates.
 *
 * On a shared host, one handshake can stall its member for seconds, while that member's neighbours
 * wait only milliseconds. Each false suspicion then floods the fleet twice, and each join once.
 * Those floods stall further members.
 *
 * A member becomes contended if it keeps waiting for the CPU during a join burst or false
 * suspicions. For 50 ms per member, and at most ten node timeouts, connected peers then get five
 * more beats to reply, and routine updates wait.
 */
#include "fleet/fleet_calls.h"

/* ---- a join burst ---- */

enum {
    BURST_PART = 256, /* a join burst adds more than 1/256 of the members within a beat, */
    BURST_MIN = 3,    /* and more than this many */
    BURST_BEATS = 5,  /* for which a join burst lasts; paced records arrive in waves */
};

static bool has_grown(const struct hs_core *c)
{
    const struct fleet *f = &c->fleet;

    return f->list.table_at != 0 &&
           c->members.n > f->size_at_beat + later(f->size_at_beat / BURST_PART, BURST_MIN);
}

/* Whether so many members join that their first records must share frames. */
bool core_fleet_has_join_burst(const struct hs_core *c)
{
    return c->now.mono.ms < c->fleet.join_burst_until || has_grown(c);
}

void fleet_growth_beat(struct hs_core *c)
{
    struct fleet *f = &c->fleet;

    if (has_grown(c))
        f->join_burst_until = c->now.mono.ms + BURST_BEATS * core_mesh_beat_ms(c);
    if (core_fleet_has_join_burst(c))
        fleet_note_floods(c);
    f->size_at_beat = c->members.n;
}

/* ---- contention ---- */

enum {
    PAUSE_MS_PER_MEMBER = 5, /* a flood's cost grows with the fleet */
    CONTENDED_PAUSES = 10,   /* the last joiners arrive too slowly to count as a join burst */
    PATIENCE_BEATS = 5,      /* a lost host must still leave the answers within 15 s */
};

static int64_t pause_ms(const struct hs_core *c)
{
    return sooner((int64_t)c->members.n * PAUSE_MS_PER_MEMBER, c->conf.node_timeout_ms);
}

void fleet_note_floods(struct hs_core *c)
{
    core_notice_floods(c, CONTENDED_PAUSES * pause_ms(c));
}

/* The further time that a reply may take. The margin for this node's own delay counts towards
 * that time. */
int64_t fleet_patience_ms(const struct hs_core *c)
{
    int64_t ms = core_is_contended(c) ? PATIENCE_BEATS * core_mesh_beat_ms(c) : 0;

    return later(ms - core_delay_margin_ms(c), 0);
}

/* How long routine updates may wait because of contention. */
int64_t core_fleet_contended_pause_ms(const struct hs_core *c)
{
    return core_is_contended(c) ? pause_ms(c) : 0;
}

/* ---- the flags of every frame ---- */

/* Whether this node has just returned from a long stall, and may have missed the fleet's news. */
static bool was_absent(const struct hs_core *c)
{
    return c->pause.absent_until != 0 &&
           c->now.mono.ms < c->pause.absent_until + c->conf.node_timeout_ms;
}

/* A node that does not refute also postpones the changes of its instances, so its table is no list
 * for a joiner. After the record, the joiner gets a beat to fetch the new definitions. */
static bool is_outdated(const struct hs_core *c)
{
    if (fleet_is_accused(c) && c->mesh.is_own_due)
        return true;
    return (c->mesh.own_flags & HS_MESH_NO_LIST) != 0 &&
           c->now.mono.ms < c->mesh.entries[SELF].since + core_mesh_beat_ms(c);
}

/* A joiner would take the refusal of an excused member for a crash. */
static bool is_list_provisional(const struct hs_core *c)
{
    const struct restart *r = &c->fleet.restart;

    return r->awaits_witness && r->has_excused && c->now.mono.ms < r->excuses_until;
}

/* A slow node notices its own faults late, so it must end nobody's doubts. */
void fleet_flag_health(struct hs_core *c)
{
    bool is_unsure = c->fleet.health.is_unhealthy || core_is_slow(c);
    bool lacks_list = is_outdated(c) || was_absent(c) || is_list_provisional(c);

    c->mesh.own_flags = (is_unsure ? HS_MESH_UNHEALTHY : 0) | (lacks_list ? HS_MESH_NO_LIST : 0);
}

/* Records that a timer has run late, or that input was read late. */
void core_fleet_lagged(struct hs_core *c, int64_t ms)
{
    bool was_slow = core_is_slow(c);

    core_delay_observe(c, ms);
    c->counters[COUNT_fleet_overloads] += core_is_slow(c) && !was_slow;
    fleet_flag_health(c);
}

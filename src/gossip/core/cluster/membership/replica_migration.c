/* replica_migration.c - moves a spare replica to an orphan: a master without working replicas.
 *
 * Among the masters with the most replicas, the replica with the smallest ID moves. Its health is
 * ignored, so that nodes with different failure flags make the same choice. The move waits for
 * ORPHANED_MS, so that it does not disturb a running failover.
 */
#include "cluster/calls.h"

enum {
    ORPHANED_MS = 5000, /* as in Redis */
    /* The polling interval while an orphan exists. Otherwise, only changes trigger a survey. */
    SURVEY_MS = 1000,
};

/* The most working replicas that any master has, and the number of orphans with slots. */
struct supply {
    uint32_t most, orphans_n;
};

static bool is_replica_of_any(const struct hs_core *c, uint16_t ix)
{
    return is_used(c, ix) && cold_of(c, ix)->master != NIL16;
}

/* Sets cold.working_n for every master. */
static void count_working(struct hs_core *c)
{
    for (uint16_t i = 0; i < c->nodes_hi; i++)
        if (cold_of(c, i)->working_n != 0)
            edit_cold(c, i)->working_n = 0;
    for (uint16_t i = 0; i < c->nodes_hi; i++)
        if (is_replica_of_any(c, i) && !has_flag(c, i, HS_NODE_FAIL))
            edit_cold(c, cold_of(c, i)->master)->working_n++;
}

static bool is_orphan(const struct hs_core *c, uint16_t ix)
{
    return has_flag(c, ix, HS_NODE_MIGRATE_TO) && !has_flag(c, ix, HS_NODE_SLAVE | HS_NODE_FAIL) &&
           cold_of(c, ix)->working_n == 0;
}

static struct supply survey(struct hs_core *c)
{
    struct supply s = {0};

    count_working(c);
    for (uint16_t i = 1; i < c->nodes_hi; i++) {
        if (past_of(c, i)->orphaned_at != 0 && !(is_used(c, i) && is_orphan(c, i)))
            edit_past(c, i)->orphaned_at = 0;
        if (is_used(c, i) && has_flag(c, i, HS_NODE_MASTER) && !has_flag(c, i, HS_NODE_FAIL)) {
            s.most = cold_of(c, i)->working_n > s.most ? cold_of(c, i)->working_n : s.most;
            s.orphans_n += is_orphan(c, i) && cold_of(c, i)->slots_n > 0;
        }
    }
    return s;
}

/* Starts the wait for each new orphan. Returns the first orphan with slots, or NIL16. */
static uint16_t find_target(struct hs_core *c)
{
    uint16_t target = NIL16;

    for (uint16_t i = 1; i < c->nodes_hi; i++) {
        int64_t since = past_of(c, i)->orphaned_at;
        if (is_used(c, i) && is_orphan(c, i)) {
            edit_past(c, i)->orphaned_at = since == 0 ? c->now.mono.ms : since;
            target = target == NIL16 && cold_of(c, i)->slots_n > 0 ? i : target;
        }
    }
    return target;
}

/* Whether a master with `most` working replicas has a replica with a smaller ID than ours. */
static bool another_moves(const struct hs_core *c, uint32_t most)
{
    for (uint16_t i = 1; i < c->nodes_hi; i++)
        if (is_replica_of_any(c, i) && cold_of(c, cold_of(c, i)->master)->working_n == most &&
            memcmp(c->hot[i].id.hex, c->hot[SELF].id.hex, HS_ID_LEN) < 0)
            return true;
    return false;
}

/* Counts our master's replicas that are neither PFAIL nor FAIL, including this node. */
static uint32_t healthy_replicas_of_shard(const struct hs_core *c)
{
    uint32_t n = 0;

    for (uint16_t i = 0; i < c->nodes_hi; i++) {
        n += is_used(c, i) && cold_of(c, i)->master == cold_of(c, SELF)->master &&
             !has_flag(c, i, HS_NODE_FAIL | HS_NODE_PFAIL);
    }
    return n;
}

/* A node that has just joined may have heard of a replica before its master, which then only seems
 * to be an orphan. The replica's next header names the master again. */
static void ask_unplaced_replicas(struct hs_core *c)
{
    for (uint16_t i = 1; i < c->nodes_hi; i++)
        if (is_used(c, i) && has_flag(c, i, HS_NODE_SLAVE) && cold_of(c, i)->master == NIL16 &&
            cold_of(c, i)->link_state == LINK_UP && !is_overlay(c, i))
            core_queue_ping(c, i, PING_QUEUE_MAX);
}

static bool may_move(const struct hs_core *c)
{
    return cold_of(c, SELF)->master != NIL16 && c->conf.allow_replica_migration && c->state.ok;
}

/* When core_migrate() is next due, or INT64_MAX. */
int64_t core_migrate_at(const struct hs_core *c)
{
    return may_move(c) ? c->survey_at : INT64_MAX;
}

/* Runs on every tick. A survey, when due, is O(nodes). */
void core_migrate(struct hs_core *c)
{
    uint16_t master = cold_of(c, SELF)->master, target;
    struct supply s;

    if (!may_move(c) || c->now.mono.ms < c->survey_at)
        return;
    s = survey(c);
    c->survey_at = s.orphans_n == 0 ? INT64_MAX : c->now.mono.ms + SURVEY_MS;
    if (s.orphans_n == 0 || s.most < 2 || cold_of(c, master)->working_n != s.most ||
        healthy_replicas_of_shard(c) <= c->conf.migration_barrier)
        return;
    target = find_target(c);
    if (target == NIL16 || another_moves(c, s.most))
        return;
    ask_unplaced_replicas(c);
    int64_t due = past_of(c, target)->orphaned_at + ORPHANED_MS + 1;
    if (c->now.mono.ms >= due)
        core_follow(c, target);
    else
        c->survey_at = due < c->survey_at ? due : c->survey_at;
}

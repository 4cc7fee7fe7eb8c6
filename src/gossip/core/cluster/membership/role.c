/* role.c - role changes of peers and of this node. */
#include "cluster/calls.h"

enum { CROSSED_MS = 1000 };

/* Our view of the old master may predate a slot move. An UPDATE must not present such a slot as the
 * new master's claim, or its real owner would give the slot up. */
static void mark_unclaimed(struct hs_core *c, uint16_t old, uint16_t master,
                           const struct message *m)
{
    bool has_claimed = cold_of(c, master)->slots_n > 0;

    for (uint32_t s = 0; s < HS_SLOTS; s++)
        if (c->slots.owner[s] == old && (has_claimed || !hs_slot_test(m->slots, s)))
            hs_slot_set(c->slots.abandoned, s);
}

/* Handles a master that has become a replica. Within one shard, that is a failover, so the new
 * master gets the slots immediately. Otherwise, or without shard IDs, the slots become
 * unassigned. */
static void demoted(struct hs_core *c, uint16_t ix, uint16_t master, const struct message *m)
{
    uint64_t epoch = m->config_epoch;
    bool same_shard = master != NIL16 && core_same_shard(c, ix, master);

    if (same_shard && cold_of(c, ix)->config_epoch > epoch)
        return; /* the header is stale */
    if (!same_shard) {
        core_slots_clear(c, ix);
        return;
    }
    if (!has_flag(c, master, HS_NODE_MASTER)) {
        if (master == SELF)
            return; /* a peer's header must not promote this node here */
        core_node_become_master(c, master);
    }
    if (master != SELF && epoch > cold_of(c, master)->config_epoch)
        core_node_epoch(c, master, epoch);
    mark_unclaimed(c, ix, master, m);
    core_slots_move(c, ix, master);
    core_marks_follow(c, ix, master);
}

/* Confirms a change of role or readiness with a PING if both links were active just now. The links
 * are not ordered, so an older header may have undone the change, which could last for minutes. */
void core_ask_if_crossed(struct hs_core *c, uint16_t ix)
{
    int64_t both_at =
        sooner(cold_of(c, ix)->data_received[false], cold_of(c, ix)->data_received[true]);

    if (both_at != 0 && c->now.mono.ms - both_at < CROSSED_MS &&
        !core_queue_ping(c, ix, PING_QUEUE_MAX))
        COUNT(c, roles_unasked); /* the node's next message corrects the role */
}

/* A replica names us as its master, with slots and an epoch that is newer than any that we know for
 * our shard. This node was therefore promoted, and has restarted from an older nodes.conf. The
 * cluster still assigns the slots to this node, so no other node would take them: it resumes its
 * role. */
void core_resume_if_promoted(struct hs_core *c, uint16_t replica, const struct message *m)
{
    static const uint8_t no_slots[HS_SLOTS_BYTES];
    uint64_t epoch = m->config_epoch;

    if (i_am_master(c) || memcmp(m->slaveof, c->hot[SELF].id.hex, HS_ID_LEN) != 0 ||
        memcmp(m->slots, no_slots, sizeof(no_slots)) == 0 ||
        epoch <= cold_of(c, SELF)->config_epoch || epoch <= core_epoch_of_master(c, SELF) ||
        epoch <= cold_of(c, replica)->config_epoch)
        return;
    core_become_master(c);
    core_node_epoch(c, SELF, epoch);
    for (uint32_t s = 0; s < HS_SLOTS; s++) {
        uint16_t owner = c->slots.owner[s];
        if (hs_slot_test(m->slots, s) &&
            (owner == NIL16 || cold_of(c, owner)->config_epoch < epoch))
            core_slot_set(c, s, SELF);
    }
    core_want_sync(c);
    core_announce(c, true);
}

/* Applies the sender's role, which depends only on `slaveof`, not on the flags. */
void core_recv_role(struct hs_core *c, uint16_t ix, const struct message *m)
{
    static const uint8_t none[HS_ID_LEN];
    const uint8_t *slaveof = m->slaveof;
    bool is_master = memcmp(slaveof, none, HS_ID_LEN) == 0;
    uint16_t master;

    core_succession_read(c, ix, is_master, m->slots);
    if (is_master) {
        if (!has_flag(c, ix, HS_NODE_MASTER) || cold_of(c, ix)->master != NIL16) {
            core_node_become_master(c, ix);
            core_note(c, HS_NOTE_ROLE_MASTER, ix, HS_NIL, 0);
            core_ask_if_crossed(c, ix);
        }
        return;
    }
    master = cold_of(c, ix)->master;
    if (master == NIL16 || memcmp(c->hot[master].id.hex, slaveof, HS_ID_LEN) != 0)
        master = core_index_find(c, slaveof);
    if (master == ix)
        return; /* a node cannot be its own replica */
    if (!has_flag(c, ix, HS_NODE_SLAVE) || has_flag(c, ix, HS_NODE_MASTER)) {
        if (cold_of(c, ix)->slots_n > 0)
            demoted(c, ix, master, m);
        core_node_become_replica(c, ix);
        core_note(c, HS_NOTE_ROLE_REPLICA, ix, master == NIL16 ? HS_NIL : master, 0);
    }
    if (master != NIL16 && cold_of(c, ix)->master != master) {
        core_node_set_master(c, ix, master);
        if (master == SELF)
            core_handover_followed(c, ix);
        core_ask_if_crossed(c, ix);
        core_set_shard(c, ix, core_shard_of(c, master));
        core_unchain(c);
    }
}

/* If our master is itself a replica, follows its master. Like Valkey, we check on every demotion.
 * Redis checks only when slots move, which can leave a permanent chain. */
void core_unchain(struct hs_core *c)
{
    uint16_t master = cold_of(c, SELF)->master;
    uint16_t above = master == NIL16 ? NIL16 : cold_of(c, master)->master;

    if (above != NIL16 && above != SELF)
        core_follow(c, above);
}

/* Enters watch-only mode: stops replicating and cancels imports. Keeps any owned slots, because no
 * other node serves them. */
void core_watch_only(struct hs_core *c)
{
    struct hs_node_id shard;

    if (!i_am_master(c)) {
        core_election_reset(c);
        core_node_become_master(c, SELF);
        core_random_id(c, &shard); /* leave the former master's shard */
        core_set_shard(c, SELF, shard.hex);
    }
    for (uint32_t s = 0; s < HS_SLOTS && c->slots.importing_n > 0; s++)
        core_set_importing(c, s, NIL16);
}

/* Makes this node a replica of `master`, and drops its slots. Every demotion goes through here. */
void core_follow(struct hs_core *c, uint16_t master)
{
    HS_ASSERT(master != SELF && master != NIL16);
    if (c->conf.watch_only)
        return;
    core_slots_clear(c, SELF);
    core_close_slots(c);
    core_node_set_master(c, SELF, master);
    core_node_flags(c, SELF, HS_NODE_SLAVE, HS_NODE_MASTER | HS_NODE_MIGRATE_TO);
    core_set_shard(c, SELF, core_shard_of(c, master));
    core_election_reset(c);
    c->manual.end_at = 0;
    c->succession = (struct succession){0};
    core_comparison_end(c);
    c->withholding.master = MASTER_NEW;
    core_note(c, HS_NOTE_ROLE_REPLICA, SELF, master, 0);
    c->hdr_due = true;
    c->state.is_due = true;
    core_want_save(c);
    /* Broadcast the role, because a voter that does not know our master refuses its vote. Redis
     * waits for the next heartbeat to each node, which takes minutes in a large cluster. */
    core_announce(c, true);
}

void core_become_master(struct hs_core *c)
{
    core_election_reset(c);
    core_node_become_master(c, SELF);
    core_note(c, HS_NOTE_ROLE_MASTER, SELF, HS_NIL, 0);
    c->hdr_due = true;
}

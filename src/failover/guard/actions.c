/* actions.c - the actions and notes that a step emits, and the words that users read in them.
 *
 * The names of hold reasons and verdicts are a stable interface.
 */
#include "guard_int.h"

uint32_t guard_failover_votes(const struct hs_guard *g)
{
    uint32_t n = 1;
    for (uint32_t i = 0; i < g->peers_n; i++)
        n += g->peers[i].has_granted;
    return n;
}

struct hs_guard_action *guard_act(struct hs_guard *g, enum hs_guard_action_type type, hs_ix node)
{
    HS_ASSERT(has_room(g, 1));
    struct hs_guard_action *a = &g->out->v[g->out->n++];
    *a = (struct hs_guard_action){
        .type = type, .node = node, .master = HS_NIL, .replica = HS_NIL, .acts = g->conf.acts};
    return a;
}

static int64_t elapsed_ms(int64_t from, int64_t to)
{
    return from != NEVER && to != NEVER ? to - from : 0;
}

void guard_note(struct hs_guard *g, enum hs_guard_note note, hs_ix master, enum hs_guard_hold hold)
{
    if (!has_room(g, 1))
        return;
    struct hs_guard_action *a = guard_act(g, HS_GUARD_ACT_NOTE, HS_NIL);
    a->note = note;
    a->hold = hold;
    a->master = master;
    if (master == HS_NIL)
        return;
    const struct suspect *s = &g->nodes[master].suspect;
    const struct failover *f = &g->failover;
    a->is_empty = is_restarted(&g->nodes[master]);
    a->is_revoked = s->state == SUSPECT_REVOKED;
    a->is_reported = s->state == SUSPECT_EXITED;
    if (f->state == FAILOVER_IDLE || f->master != master) {
        a->after_ms = elapsed_ms(s->outage_at, g->now);
        a->known_ms = elapsed_ms(s->outage_at, s->proven_at);
        return;
    }
    a->replica = f->replica;
    a->guards_n = guard_failover_votes(g);
    a->after_ms = g->now - f->suspected_at;
    a->known_ms = f->proven_at - f->suspected_at;
    a->agreed_ms = a->told_ms = elapsed_ms(f->suspected_at, f->ordered_at);
}

static const struct {
    const char *name, *text;
} holds[HS_GUARD_HOLDS] = {
    [HS_GUARD_FREE] = {"none", "nothing prevents a failover"},
    [HS_GUARD_UNSURE] = {"unsure", "the evidence does not prove that the master has crashed"},
    [HS_GUARD_IS_ALIVE] = {"alive", "the master has shown a sign of life"},
    [HS_GUARD_PAUSED] = {"paused", "the guards are paused (HEARSAY GUARD RESUME ends the pause)"},
    [HS_GUARD_BLOCKED] = {"blocked", "the master was failed over recently, and the other masters "
                                     "would refuse another vote"},
    [HS_GUARD_TOO_MANY] = {"too-many", "the failovers of the last minute have reached "
                                       "guard-max-failovers"},
    [HS_GUARD_SERVERS] = {"left-to-servers", "the servers have marked the master FAIL and run "
                                             "their own election"},
    [HS_GUARD_GRACE] = {"restart-grace",
                        "the master may still restart with its data within guard-restart-grace"},
    [HS_GUARD_NO_REPLICA] = {"no-replica", "the master has no replica"},
    [HS_GUARD_NO_ANSWER] = {"replica-silent", "no replica answers this guard"},
    [HS_GUARD_NO_FAILOVER] = {"replica-nofailover",
                              "the replicas have cluster-replica-no-failover enabled"},
    [HS_GUARD_NO_DATA] = {"replica-empty", "no replica has a complete copy of the data"},
    [HS_GUARD_LINK_DOWN] = {"replica-link-down", "the replica lost its link while the master was "
                                                 "running, and lacks the later writes"},
    [HS_GUARD_BEHIND] = {"replica-behind", "the replica lags too far behind the master"},
    [HS_GUARD_SYNCING] = {"replica-syncing", "the replica is syncing or loading data"},
    [HS_GUARD_STALE] = {"replica-stale", "the replica's data is older than "
                                         "cluster-replica-validity-factor allows"},
    [HS_GUARD_NO_MEMORY] = {"replica-maxmemory",
                            "the promoted replica would evict keys or refuse writes (give it the "
                            "master's maxmemory and maxmemory-policy)"},
    [HS_GUARD_READ_ONLY] = {"replica-refuses-writes",
                            "the promoted replica would refuse writes because its last save "
                            "failed, its clients are paused or its fence is still closed"},
    [HS_GUARD_NO_WRITES] = {"replica-min-replicas", "the promoted replica would refuse writes "
                                                    "because of min-replicas-to-write"},
    [HS_GUARD_NO_ROOM] = {"replica-limits", "the promoted replica would refuse clients (give it "
                                            "the master's maxclients and cluster-databases)"},
    [HS_GUARD_NO_DISK] = {"replica-persistence",
                          "the replica has less persistence than its master (give it the master's "
                          "appendonly and save)"},
    [HS_GUARD_NEWER] = {"replica-version",
                        "another server of the shard has an older version and could not load the "
                        "replica's RDB format (finish the upgrade)"},
    [HS_GUARD_MODULES] =
        {"replica-modules",
         "the servers of the shard have different modules (load the same modules on all of them)"},
    [HS_GUARD_NO_USERS] = {"replica-users",
                           "the replica lacks an ACL user or a password of its master (ACL "
                           "SETUSER is not replicated, so run it on every server)"},
    [HS_GUARD_LOGIN] = {"replica-login",
                        "another server of the shard could not log in to the replica (set the same "
                        "masterauth and masteruser on masters and replicas)"},
    [HS_GUARD_BARRED] = {"replica-barred", "the replica stood for election less than four node "
                                           "timeouts ago, and would not stand again"},
    [HS_GUARD_VOTER_DISK] = {"voter-disk", "another master cannot write to its disk, and would "
                                           "exit when it saves its vote (fix that disk)"},
    [HS_GUARD_TOO_NEW] = {"replica-new", "the masters may refuse to vote, because they and the "
                                         "replica do not agree yet on its role or its slots"},
    [HS_GUARD_NO_ROUTE] =
        {"replica-cut-off",
         "the replica has working bus links to too few masters (check the network between them)"},
    [HS_GUARD_MIGRATING] = {"migrating",
                            "a slot of this master is being migrated, which its replica does not "
                            "know (let the resharding finish, or run redis-cli --cluster fix)"},
    [HS_GUARD_LATE] = {"replica-late", "a replica that may have more data is still busy"},
    [HS_GUARD_AHEAD] = {"replica-ahead",
                        "a replica that cannot be promoted has more data than the others"},
    [HS_GUARD_UNACCOUNTED] = {"replica-unaccounted",
                              "a replica that is silent or has restarted may have "
                              "confirmed writes that the others lack"},
    [HS_GUARD_NO_RIGHTS] = {"no-rights", "the replicas deny this guard the INFO command (check "
                                         "guard-auth-user and its ACL permissions)"},
    [HS_GUARD_NO_VOTERS] = {"no-voters", "too few masters answer and can vote to elect a replica"},
    [HS_GUARD_NO_GUARDS] = {"no-guards", "too few guards agree to form a quorum"},
    [HS_GUARD_REPLACED] = {"replaced", "a replica has already been promoted"},
    [HS_GUARD_STALLED] = {"stalled", "this guard stalled and is checking its evidence again"},
    [HS_GUARD_OBSERVES] = {"observes", "this guard only observes (guard observe)"},
    [HS_GUARD_SILENT] = {"silent", "the master does not answer this guard"},
    [HS_GUARD_DEAD] = {"dead", "the master has crashed, and the guards handle its failover"},
    [HS_GUARD_ELECTION] = {"election", "the guards are replacing a crashed master"},
    [HS_GUARD_NOT_TAKEN] = {"refused", "the replica did not accept CLUSTER FAILOVER"},
    [HS_GUARD_TIMEOUT] = {"timeout", "the replica did not take over within the servers' manual "
                                     "failover timeout"},
    [HS_GUARD_BUSY] = {"busy", "the master accepts connections but does not answer"},
};

const char *hs_guard_hold_name(enum hs_guard_hold h)
{
    return h < HS_GUARD_HOLDS ? holds[h].name : "?";
}

const char *hs_guard_hold_text(enum hs_guard_hold h)
{
    return h < HS_GUARD_HOLDS ? holds[h].text : "?";
}

const char *hs_guard_hold_proof(enum hs_guard_hold h)
{
    if (h == HS_GUARD_UNSURE || h == HS_GUARD_IS_ALIVE || h == HS_GUARD_GRACE ||
        h == HS_GUARD_SILENT || h == HS_GUARD_BUSY)
        return "gone";
    if (h == HS_GUARD_NO_FAILOVER || (h >= HS_GUARD_NO_MEMORY && h <= HS_GUARD_LOGIN))
        return "stand-in";
    if (h == HS_GUARD_NO_RIGHTS || (h >= HS_GUARD_NO_REPLICA && h <= HS_GUARD_LATE))
        return "data";
    if (h == HS_GUARD_BLOCKED || h == HS_GUARD_SERVERS ||
        (h >= HS_GUARD_BARRED && h <= HS_GUARD_NO_ROUTE))
        return "election";
    return h == HS_GUARD_MIGRATING ? "operation" : "-";
}

const char *hs_guard_verdict_name(enum hs_guard_verdict v)
{
    static const char *const names[] = {
        [HS_GUARD_VERDICT_NONE] = "none",
        [HS_GUARD_VERDICT_SUSPECT] = "suspect",
        [HS_GUARD_VERDICT_CRASHED] = "crashed",
        [HS_GUARD_VERDICT_EMPTY] = "empty",
        [HS_GUARD_VERDICT_FAILING_OVER] = "failing-over",
        [HS_GUARD_VERDICT_REPLACED] = "replaced",
    };
    HS_ASSERT(v <= HS_GUARD_VERDICT_REPLACED);
    return names[v];
}

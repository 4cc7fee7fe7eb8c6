/* guard_reasons.h - why guards do not promote a replica at once, and what they do instead.
 *
 * The decision, GUARD CHECK, the events and docs/reference/failover.md all use this table.
 * The names are a stable interface. All data is constant, so any thread may read it.
 */
#ifndef HEARSAY_GUARD_REASONS_H
#define HEARSAY_GUARD_REASONS_H

#include <stdbool.h>

enum hs_guard_outcome {
    HS_GUARD_PROMOTE, /* promote now */
    HS_GUARD_WAIT,    /* wait for a master that may return with its data, then promote */
    HS_GUARD_LEAVE,   /* leave the shard to the servers, for as long as the reason lasts */
};

enum { HS_GUARD_WAIT_MS = 5000 }; /* a supervisor restarts a crashed server within this time */

/* When a reason makes GUARD CHECK fail. */
enum hs_guard_severity {
    HS_GUARD_NOTICE,  /* never */
    HS_GUARD_WARNING, /* if every shard has a warning */
    HS_GUARD_ERROR,   /* always: the servers might not replace the master either */
};

/* X(constant, name, proof, outcome, severity, is_temporary, text, remedy). If the replicas of a
 * shard have equally serious reasons, the later row is reported. */
#define HS_GUARD_REASON_TABLE(X) \
    X(FREE, "none", "-", PROMOTE, NOTICE, false, "nothing prevents a failover", "") \
    X(UNSURE, "unsure", "gone", LEAVE, ERROR, false, \
      "the evidence does not prove that the master has crashed", "") \
    X(IS_ALIVE, "alive", "gone", LEAVE, ERROR, false, "the master has shown a sign of life", \
      "Check the network of the other guards") \
    X(PAUSED, "paused", "-", LEAVE, ERROR, false, \
      "the guards are paused (HEARSAY GUARD RESUME ends the pause)", "") \
    X(BLOCKED, "blocked", "election", LEAVE, ERROR, false, \
      "the master was failed over recently, and the other masters would refuse another vote", \
      "Wait for guard-block-period") \
    X(TOO_MANY, "too-many", "-", LEAVE, ERROR, false, \
      "the failovers of the last minute have reached guard-max-failovers", \
      "Find out why masters crash before you raise the limit") \
    X(SERVERS, "left-to-servers", "election", LEAVE, ERROR, false, \
      "the servers have marked the master FAIL and run their own election", "") \
    X(GRACE, "restart-grace", "gone", WAIT, NOTICE, false, \
      "the master may still restart with its data within guard-restart-grace", "") \
    X(RESTORED, "restored", "gone", LEAVE, NOTICE, false, \
      "the master has restarted with a snapshot older than its last save, which is a restore", "") \
    X(NO_REPLICA, "no-replica", "data", LEAVE, ERROR, false, "the master has no replica", \
      "Add a replica") \
    X(NO_ANSWER, "replica-silent", "data", LEAVE, ERROR, true, "no replica answers this guard", \
      "Check the replicas and their network") \
    X(NO_FAILOVER, "replica-nofailover", "stand-in", LEAVE, ERROR, false, \
      "the replicas have cluster-replica-no-failover enabled", \
      "Disable that setting on one replica") \
    X(NO_DATA, "replica-empty", "data", LEAVE, ERROR, true, \
      "no replica has a complete copy of the data", "Let a replica finish its sync") \
    X(LINK_DOWN, "replica-link-down", "data", LEAVE, ERROR, true, \
      "the replica lost its link while the master was running, and lacks the later writes", \
      "Read the replica's log") \
    X(BEHIND, "replica-behind", "data", LEAVE, WARNING, true, \
      "the replica lags too far behind the master", "Find out what slows the replica") \
    X(SYNCING, "replica-syncing", "data", LEAVE, ERROR, true, \
      "the replica is syncing or loading data", "") \
    X(STALE, "replica-stale", "data", LEAVE, ERROR, false, \
      "the replica's data is older than cluster-replica-validity-factor allows", \
      "Restore its replication link") \
    X(DIVERGED, "replica-diverged", "data", LEAVE, WARNING, false, \
      "the replica has diverged, and lacks data of its master", \
      "Read the replica's log, remove the cause, and restart the replica without its data files") \
    X(AHEAD, "replica-ahead", "data", LEAVE, WARNING, false, \
      "a replica that cannot be promoted has more data than the others", "Start the master") \
    X(UNACCOUNTED, "replica-unaccounted", "data", LEAVE, WARNING, false, \
      "a replica that is silent or has restarted may have confirmed writes that the others lack", \
      "Start the servers that are down") \
    X(UNKNOWN, "replica-unknown", "data", LEAVE, WARNING, false, \
      "a replica outside the shard confirms writes, which the shard's replicas may lack", \
      "Read the master's INFO replication, and disconnect that replica") \
    X(LATE, "replica-late", "data", LEAVE, WARNING, false, \
      "a replica that may have more data is still busy", "") \
    X(NO_MEMORY, "replica-maxmemory", "stand-in", LEAVE, WARNING, false, \
      "the promoted replica would evict keys or refuse writes", \
      "Give the replica the master's maxmemory and maxmemory-policy") \
    X(CLOCK, "replica-clock", "stand-in", LEAVE, WARNING, false, \
      "the replica's clock is over 5 s ahead of its master's, so keys would expire early", \
      "Synchronize the clocks of the servers' hosts") \
    X(READ_ONLY, "replica-refuses-writes", "stand-in", LEAVE, WARNING, false, \
      "the promoted replica would refuse writes or exit because its last save failed, its " \
      "clients are paused or its fence is still closed", \
      "Fix its disk and repeat the save, run CLIENT UNPAUSE, or start its agent") \
    X(NO_WRITES, "replica-min-replicas", "stand-in", LEAVE, ERROR, false, \
      "the promoted replica would refuse writes because of min-replicas-to-write", \
      "Add a replica") \
    X(NO_ROOM, "replica-limits", "stand-in", LEAVE, WARNING, false, \
      "the promoted replica would refuse clients", \
      "Check its maxclients, protected-mode, cluster-databases, firewall and certificate") \
    X(NO_USERS, "replica-users", "stand-in", LEAVE, WARNING, false, \
      "the replica lacks an ACL user or a password of its master, or denies that user all access", \
      "ACL SETUSER is not replicated, so run it on every server") \
    X(NO_DISK, "replica-persistence", "stand-in", WAIT, WARNING, false, \
      "the replica has less persistence than its master", \
      "Give the replica the master's appendonly and save") \
    X(UNREAD, "replica-unread", "data", WAIT, NOTICE, false, \
      "a server that guards cannot read may have become a replica", \
      "Give every master slots, or use monitor mode with a login on every server") \
    X(VERSION, "replica-version", "stand-in", WAIT, NOTICE, false, \
      "the replica runs another version than its master", "Finish the upgrade") \
    X(MODULES, "replica-modules", "stand-in", WAIT, NOTICE, false, \
      "the replica and its master have different modules", \
      "Load the same modules on every server") \
    X(LOGIN, "replica-login", "stand-in", WAIT, NOTICE, false, \
      "the old master might not be able to log in to the replica", \
      "Set the same masterauth and masteruser on masters and replicas") \
    X(DIFFERS, "replica-differs", "stand-in", WAIT, NOTICE, false, \
      "the replica differs from its master", "Remove the difference to get an immediate failover") \
    X(BARRED, "replica-barred", "election", LEAVE, WARNING, false, \
      "the replica may have stood for election within four node timeouts, and would not stand " \
      "again", \
      "") \
    X(VOTER_DISK, "voter-disk", "election", WAIT, NOTICE, false, \
      "the last save of another master failed, so that master may exit when it saves its vote", \
      "Check that disk, and run BGSAVE there") \
    X(NO_VOTERS, "no-voters", "election", LEAVE, ERROR, true, \
      "too few masters answer and can vote to elect a replica", "Bring the other masters back") \
    X(TOO_NEW, "replica-new", "election", LEAVE, ERROR, false, \
      "the masters may refuse to vote, because they and the replica do not agree yet on its role " \
      "or its slots", \
      "") \
    X(NO_ROUTE, "replica-cut-off", "election", LEAVE, ERROR, false, \
      "the replica has working bus links to too few masters", "Check the network between them") \
    X(MIGRATING, "migrating", "operation", LEAVE, WARNING, false, \
      "a slot of this master is being migrated, which its replica does not know", \
      "Let the resharding finish, or run redis-cli --cluster fix") \
    X(NO_RIGHTS, "no-rights", "data", LEAVE, ERROR, false, \
      "the replicas deny this guard the INFO command", \
      "Check guard-auth-user and its ACL permissions") \
    X(NO_GUARDS, "no-guards", "-", LEAVE, ERROR, false, \
      "too few guards agree, or a guard objects", "Run HEARSAY GUARD CHECK on each guard") \
    X(REPLACED, "replaced", "-", LEAVE, ERROR, false, "a replica has already been promoted", "") \
    X(STALLED, "stalled", "-", LEAVE, ERROR, true, \
      "this guard stalled and is checking its evidence again", "Give the guard more CPU") \
    X(OBSERVES, "observes", "-", LEAVE, ERROR, false, "this guard only observes (guard observe)", \
      "") \
    X(SILENT, "silent", "gone", LEAVE, ERROR, true, "the master does not answer this guard", \
      "Check its host and its network") \
    X(DEAD, "dead", "-", LEAVE, ERROR, false, \
      "the master has crashed, and the guards handle its failover", "") \
    X(ELECTION, "election", "-", LEAVE, ERROR, true, "the guards are replacing a crashed master", \
      "") \
    X(NOT_TAKEN, "refused", "-", LEAVE, ERROR, false, \
      "the replica did not accept CLUSTER FAILOVER", "") \
    X(TIMEOUT, "timeout", "-", LEAVE, ERROR, false, \
      "the replica did not take over within the servers' manual failover timeout", "") \
    X(BUSY, "busy", "gone", LEAVE, ERROR, false, \
      "the master accepts connections but does not answer", \
      "Find out what blocks the master. After a crash, see crash-memcheck-enabled")

enum hs_guard_hold {
#define X(constant, ...) HS_GUARD_##constant,
    HS_GUARD_REASON_TABLE(X)
#undef X
        HS_GUARD_HOLDS
};

struct hs_guard_reason {
    const char *name;
    const char *proof; /* the safety check that failed; "-" if the guards are the cause */
    enum hs_guard_outcome outcome;
    enum hs_guard_severity severity;
    bool is_temporary; /* a switchover waits for this reason to clear */
    const char *text;
    const char *remedy; /* "" if there is nothing to do */
};

const struct hs_guard_reason *hs_guard_reason(enum hs_guard_hold h);
const char *hs_guard_hold_name(enum hs_guard_hold h);
/* "promote", "wait" or "leave". */
const char *hs_guard_outcome_name(enum hs_guard_outcome o);

#endif

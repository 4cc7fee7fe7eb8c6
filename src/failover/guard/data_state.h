/* data_state.h - what the guard derives about a server's data from successive reports. */
#ifndef HEARSAY_GUARD_DATA_STATE_H
#define HEARSAY_GUARD_DATA_STATE_H

#include "hearsay/guard.h"

/* A key count at a position in a replication stream. */
struct count {
    uint64_t history; /* 0: there is no count */
    int64_t offset, keys;
};

/* A difference between the key counts of a master and its replica that no stream explains. */
struct gap {
    int64_t keys;              /* that the replica lacks at least; negative: extra keys; 0: none */
    int64_t began_at, seen_at; /* the first and the last counts that showed it */
    int64_t least, least_at;   /* the smallest difference so far */
    bool is_steady;            /* it has stopped narrowing */
};

/* Counters of struct hs_guard_health, with the process and the role in which they were read. */
struct counters {
    uint64_t run;
    bool is_replica;
    int64_t rejected_n, rejected_writes_n, evicted_n, syncs_n;
};

/* What a snapshot holds at least. Zeros if no save is known. */
struct snapshot_bounds {
    int64_t offset, keys; /* keys without a time to live */
};

/* The saves of one process, while it is a master. */
struct save_watch {
    enum { SAVES_UNWATCHED, SAVES_STARTING, SAVES_WATCHED } state;
    struct snapshot_bounds holds;        /* the last save */
    int64_t ended_s, writes;             /* in the previous report */
    int64_t idle_offset, idle_removed_n; /* in the last report without a running save */
};

/* The AOF of one process, as of its last report. */
struct aof_watch {
    uint64_t history; /* of the stream that the offsets refer to; 0: there is no report */
    bool has_aof, syncs_always;
    struct hs_guard_aof file;
    int64_t offset, reported_at;
    int64_t written_offset;            /* the file has every write up to here */
    int64_t sampled_bytes, sampled_at; /* the file's size, sampled every GUARD_LAG_MS */
    int64_t settled_bytes;             /* the previous sample */
};

/* What decides between a master that has restarted from its AOF and one of its replicas. */
struct aof_restart {
    const struct aof_watch *old;
    bool has_exited; /* the old process was seen to exit, so its host has kept unsynced data */
    struct hs_guard_aof loaded;
    bool has_removed_keys; /* the new process has expired or evicted keys */
    int64_t replica_offset;
};

#endif

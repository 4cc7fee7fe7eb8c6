/* check_guard_aof.c - the choice between an AOF and a replica, for every history of a small model.
 *
 * The model knows which writes the file and the replica have. The rule sees only what INFO shows.
 */
/* test: group=compute jobs=quick,asan-nightly */
#include "guard_int.h"
#include "hs_test.h"

enum { BASE = 5000, OLD_WRITES = 1000, GETACK_BYTES = 37, TIMESTAMP_BYTES = 16, DEL_BYTES = 30 };
enum policy { ALWAYS, EVERYSEC, NO_AOF };
enum rewrite { NO_REWRITE, SHRINKS, GROWS, REWRITES };

/* Writes are numbered, and the old process had OLD_WRITES of them at its last report. */
struct history {
    int policy, write_bytes;
    int buffered_n;  /* at that report */
    int later_n;     /* after that report */
    int unwritten_n; /* in the buffer at the end */
    int unsynced_n;  /* that the file loses with the host's power; 0: the process only exits */
    int lag_n;       /* that the replica lacks */
    int pings_n, waits, timestamps_n;
    int rewrite, is_rewrite_seen; /* one that ends after the last report */
    int hides_base;               /* Redis 6.2 */
    int expired_n;                /* in the new process */
};

static int64_t in_replica(const struct history *h)
{
    return OLD_WRITES + h->later_n - h->lag_n;
}

static int64_t in_file(const struct history *h)
{
    return OLD_WRITES + h->later_n - h->unwritten_n - h->unsynced_n;
}

static int64_t offset_of(const struct history *h, int64_t writes_n)
{
    return writes_n * (h->write_bytes + (h->waits ? GETACK_BYTES : 0));
}

static bool is_possible(const struct history *h)
{
    if (h->policy == ALWAYS && h->unwritten_n + h->unsynced_n > 0)
        return false;
    if (h->timestamps_n > 0 && in_file(h) <= OLD_WRITES) /* they come with later writes */
        return false;
    return h->unwritten_n <= h->buffered_n + h->later_n &&
           (h->rewrite != NO_REWRITE || !h->is_rewrite_seen);
}

static struct hs_guard_aof loaded_file(const struct history *h)
{
    static const int64_t bases[REWRITES] = {BASE, BASE, 100 * BASE};
    int64_t first = h->rewrite == NO_REWRITE ? 0 : OLD_WRITES - (h->is_rewrite_seen ? 500 : 0);
    int64_t bytes = bases[h->rewrite] + hs_max(0, in_file(h) - first) * h->write_bytes +
                    (int64_t)h->timestamps_n * TIMESTAMP_BYTES;
    return (struct hs_guard_aof){.bytes = bytes + (int64_t)h->expired_n * DEL_BYTES,
                                 .base_bytes = h->hides_base ? bytes : bases[h->rewrite]};
}

static struct aof_watch last_report(const struct history *h)
{
    int64_t written_n = OLD_WRITES - h->buffered_n;
    return (struct aof_watch){
        .has_aof = h->policy != NO_AOF,
        .syncs_always = h->policy == ALWAYS,
        .file = {.bytes = BASE + written_n * h->write_bytes,
                 .base_bytes = BASE,
                 .buffered_bytes = (int64_t)h->buffered_n * h->write_bytes,
                 .is_rewriting = h->is_rewrite_seen},
        .offset = offset_of(h, OLD_WRITES),
        .written_offset = offset_of(h, h->buffered_n > 0 ? OLD_WRITES - 200 : OLD_WRITES),
        .settled_bytes = BASE + (int64_t)(OLD_WRITES - 200) * h->write_bytes,
    };
}

static bool prefers_replica(const struct history *h)
{
    const struct aof_watch old = last_report(h);
    return guard_aof_may_lack_writes(&(struct aof_restart){
        .old = &old,
        .has_exited = h->unsynced_n == 0,
        .loaded = loaded_file(h),
        .has_removed_keys = h->expired_n > 0,
        .replica_offset = offset_of(h, in_replica(h)) + (int64_t)h->pings_n * GUARD_PING_BYTES,
    });
}

/* The cases in which a failover would be needless, and the reports show that. */
static bool must_keep_master(const struct history *h)
{
    bool is_plain = h->rewrite == NO_REWRITE && !h->hides_base && h->expired_n == 0;
    bool is_whole = h->unwritten_n + h->unsynced_n == 0;
    if (h->policy != EVERYSEC)
        return h->policy == ALWAYS;
    if (h->unsynced_n == 0 && in_replica(h) <= OLD_WRITES - (h->buffered_n > 0 ? 200 : 0))
        return true; /* the master was idle, or the replica lags */
    if (!is_plain || !is_whole || h->waits)
        return false;
    return (h->lag_n == 0 && h->timestamps_n == 0) || (h->lag_n >= 100 && h->later_n >= 100);
}

/* Takes the next digit of a number that stands for a combination. */
#define PICK(rest, ...) \
    pick(rest, (const int[]){__VA_ARGS__}, sizeof((const int[]){__VA_ARGS__}) / sizeof(int))

static int pick(size_t *rest, const int *values, size_t n)
{
    int value = values[*rest % n];
    *rest /= n;
    return value;
}

/* False after the last combination. */
static bool combination(size_t number, struct history *h)
{
    h->policy = PICK(&number, ALWAYS, EVERYSEC, NO_AOF);
    h->write_bytes = PICK(&number, GUARD_FLUSH_BYTES_MIN, 31, 200);
    h->buffered_n = PICK(&number, 0, 1, 100);
    h->later_n = PICK(&number, 0, 1, 2, 100, 400);
    h->unwritten_n = PICK(&number, 0, 1, 2, 100);
    h->unsynced_n = PICK(&number, 0, 1, 100, 700);
    h->lag_n = PICK(&number, 0, 1, 100, 300, 900);
    h->pings_n = PICK(&number, 0, 1);
    h->waits = PICK(&number, false, true);
    h->timestamps_n = PICK(&number, 0, 2);
    h->rewrite = PICK(&number, NO_REWRITE, SHRINKS, GROWS);
    h->is_rewrite_seen = PICK(&number, false, true);
    h->hides_base = PICK(&number, false, true);
    h->expired_n = PICK(&number, 0, 1, 5000);
    return number == 0;
}

TEST(no_write_of_a_replica_is_lost_and_a_complete_file_keeps_its_master)
{
    size_t lacking_n = 0, kept_n = 0;
    struct history h;
    for (size_t number = 0; combination(number, &h); number++) {
        if (!is_possible(&h))
            continue;
        bool lacks = h.policy == NO_AOF || in_replica(&h) > in_file(&h);
        if (lacks && !prefers_replica(&h))
            ck_abort_msg("combination %zu loses a write", number);
        if (must_keep_master(&h) && prefers_replica(&h))
            ck_abort_msg("combination %zu replaces its master", number);
        lacking_n += lacks;
        kept_n += must_keep_master(&h);
    }
    ck_assert_uint_gt(lacking_n, 10000);
    ck_assert_uint_gt(kept_n, 10000);
}

/* Each bit is one doubt about a short file, which clients have written to since the last report. */
TEST(a_shorter_file_is_a_restore_only_without_any_doubt)
{
    enum { NO_EXIT = 1, EXPIRY = 2, REWRITING = 4, RECENT = 8, NO_TAIL = 16, DOUBTS = 32 };
    for (int doubts = 0; doubts < DOUBTS; doubts++) {
        struct aof_watch old = last_report(&(struct history){EVERYSEC, .write_bytes = 100});
        old.file.is_rewriting = doubts & REWRITING;
        int64_t bytes = old.settled_bytes - (doubts & RECENT ? 0 : 1);
        const struct aof_restart restart = {
            .old = &old,
            .has_exited = !(doubts & NO_EXIT),
            .loaded = {.bytes = bytes, .base_bytes = doubts & NO_TAIL ? bytes - 500 : BASE},
            .has_removed_keys = doubts & EXPIRY,
            .replica_offset = old.offset + 500,
        };
        ck_assert_msg(guard_aof_may_lack_writes(&restart) == (doubts != 0), "doubts %d", doubts);
    }
}

TEST(an_offset_counts_as_written_once_the_buffer_has_reached_the_file)
{
    static const struct {
        uint64_t history;
        int64_t offset, bytes, base_bytes, buffered_bytes, written_offset;
    } reports[] = {
        {1, 100, 60, 0, 40, 0},     {1, 200, 60, 0, 140, 0},    {1, 300, 250, 0, 50, 200},
        {1, 400, 400, 0, 0, 400},   {1, 500, 400, 0, 100, 400}, {1, 600, 900, 900, 10, 400},
        {1, 700, 990, 900, 9, 600}, {2, 800, 999, 900, 9, 0},
    };
    static struct hs_guard g;
    static struct node n;
    for (size_t i = 0; i < sizeof(reports) / sizeof(reports[0]); i++) {
        n.report.info = (struct hs_guard_info){
            .history = reports[i].history,
            .offset = reports[i].offset,
            .health.aof = {reports[i].bytes, reports[i].base_bytes, reports[i].buffered_bytes},
        };
        g.now += GUARD_LAG_MS;
        guard_watch_aof(&g, &n);
        ck_assert_int_eq(n.master.aof.written_offset, reports[i].written_offset);
        bool is_first = i == 0 || reports[i].history != reports[i - 1].history;
        ck_assert_int_eq(n.master.aof.settled_bytes, is_first ? 0 : reports[i - 1].bytes);
    }
}

FIXTURE(.timeout_s = 60);

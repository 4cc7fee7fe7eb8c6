/* The store thread against a disk that fails on demand: it never gives up,
 * newest wins, and what is reported saved is on disk.
 */
/* test: group=waiting load=25 jobs=quick,asan,tsan */
#include "hs_test.h"
#include "store_int.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

enum { WAIT_MS = 30000 };

static char dir[] = "/tmp/check_store_XXXXXX";
static char path[PATH_MAX];
static struct hs_store *store;
static struct hs_wake owner;
static pthread_t thread;
static bool running;

static atomic_int disk_error; /* errno of every rename, 0: it works */
static atomic_int renames;
static struct hs_topo *while_saving; /* submitted, as 9, from within the next rename */
static bool while_saving_sync;

static int t_rename(const char *from, const char *to)
{
    atomic_fetch_add(&renames, 1);
    if (while_saving != NULL)
        hs_store_submit(store, while_saving, 9, while_saving_sync);
    while_saving = NULL;
    if (atomic_load(&disk_error) == 0)
        return rename(from, to);
    errno = atomic_load(&disk_error);
    return -1;
}

/* What a disk needs for that differs, and is not what is looked at here. */
static int t_fsync(int fd)
{
    (void)fd;
    return 0;
}

static struct store_io io;

static struct hs_topo *topology(uint64_t epoch)
{
    struct hs_topo *t = hs_topo_create(1, 0, 0);
    ck_assert_ptr_nonnull(t);
    struct hs_topo_node *me = &t->nodes[0];
    memset(me->id.hex, 'a', HS_ID_LEN);
    snprintf(me->ip, sizeof(me->ip), "127.0.0.1");
    me->flags = HS_NODE_MYSELF | HS_NODE_MASTER;
    me->master = HS_TOPO_NONE;
    me->hostname = me->nodename = me->client_ipv4 = me->client_ipv6 = me->zone = "";
    t->nodes_n = 1;
    t->current_epoch = epoch;
    return t;
}

/* The epoch the file holds, 0 for an empty file. */
static uint64_t on_disk(void)
{
    struct hs_conf_error err;
    char text[4096];
    FILE *f = fopen(path, "r");
    ck_assert_ptr_nonnull(f);
    size_t n = fread(text, 1, sizeof(text), f);
    fclose(f);
    if (n == 0)
        return 0;
    struct hs_topo *t = hs_nodesconf_parse(text, n, 1, &err);
    ck_assert_msg(t != NULL, "%u: %s", err.line, err.text);
    uint64_t epoch = t->current_epoch;
    hs_topo_destroy(t);
    return epoch;
}

static int64_t now_ms(void)
{
    struct timespec ts;
    clock_gettime(CLOCK_MONOTONIC, &ts);
    return (int64_t)ts.tv_sec * 1000 + ts.tv_nsec / 1000000;
}

static void wait_saved(uint64_t seq)
{
    int64_t end = now_ms() + WAIT_MS;
    while (hs_store_saved(store) < seq) {
        ck_assert_msg(now_ms() < end, "seq %lu was not saved in time", (unsigned long)seq);
        hs_doze_begin(&owner.doze);
        if (hs_store_saved(store) < seq)
            hs_wake_wait(&owner, WAIT_MS);
        hs_doze_end(&owner.doze);
    }
}

static void wait_failures(uint64_t n)
{
    int64_t end = now_ms() + WAIT_MS;
    while (hs_store_failures(store) < n) {
        ck_assert(now_ms() < end);
        nanosleep(&(struct timespec){.tv_nsec = 5000000}, NULL);
    }
}

static void *run(void *arg)
{
    hs_store_run(arg);
    return NULL;
}

static void start(void)
{
    ck_assert_int_eq(pthread_create(&thread, NULL, run, store), 0);
    running = true;
}

static void stop(void)
{
    hs_store_stop(store);
    if (running)
        pthread_join(thread, NULL);
    running = false;
}

static void setup(void)
{
    struct hs_topo *boot;
    char why[512];
    int code;
    ck_assert_ptr_nonnull(mkdtemp(dir));
    snprintf(path, sizeof(path), "%s/nodes.conf", dir);
    store = hs_store_open(path, 1, &boot, why, sizeof(why), &code);
    ck_assert_msg(store != NULL, "%s", why);
    ck_assert_ptr_null(boot);
    ck_assert_int_eq(hs_wake_init(&owner), 0);
    hs_store_notify(store, &owner);
    io = store_io_real;
    io.fsync = t_fsync;
    io.rename = t_rename;
    store->file.io = &io;
    hs_log_set_level(HS_LOG_NOTHING);
}

static void teardown(void)
{
    stop();
    hs_store_close(store);
    hs_wake_fini(&owner);
    unlink(path);
    ck_assert_int_eq(rmdir(dir), 0);
}

TEST(a_synchronous_save_is_on_disk_when_it_is_reported)
{
    start();
    for (uint64_t seq = 1; seq <= 20; seq++) {
        hs_store_submit(store, topology(seq), seq, true);
        wait_saved(seq);
        ck_assert_uint_eq(on_disk(), seq);
    }
    ck_assert_uint_eq(hs_store_failures(store), 0);
}

static atomic_uint asked_runs;

static void count_run(void *ctx)
{
    ck_assert_ptr_eq(ctx, &asked_runs);
    ck_assert(pthread_equal(pthread_self(), thread));
    atomic_fetch_add(&asked_runs, 1);
}

static void wait_asked(uint64_t n)
{
    int64_t end = now_ms() + WAIT_MS;
    while (hs_store_asked(store) < n) {
        ck_assert(now_ms() < end);
        hs_doze_begin(&owner.doze);
        if (hs_store_asked(store) < n)
            hs_wake_wait(&owner, WAIT_MS);
        hs_doze_end(&owner.doze);
    }
}

TEST(what_is_asked_for_runs_on_the_thread_between_saves)
{
    start();
    for (uint64_t n = 1; n <= 20; n++) {
        hs_store_ask(store, count_run, &asked_runs);
        hs_store_submit(store, topology(n), n, true);
        wait_asked(n);
        ck_assert_uint_eq(atomic_load(&asked_runs), n);
        wait_saved(n);
    }
    hs_store_ask(store, count_run, &asked_runs);
    stop(); /* also what was asked for last */
    ck_assert_uint_eq(atomic_load(&asked_runs), 21);
}

static void ask_again(void *ctx)
{
    hs_store_ask(store, count_run, ctx);
}

static void stop_it(void *ctx)
{
    hs_store_stop(ctx);
}

/* Between its look for something to do and its sleep there is a moment. */
TEST(what_comes_while_the_thread_is_busy_does_not_wait_for_the_next_ring)
{
    start();
    hs_store_ask(store, ask_again, &asked_runs);
    wait_asked(2);
    ck_assert_uint_eq(atomic_load(&asked_runs), 1);
    hs_store_ask(store, stop_it, store);
    pthread_join(thread, NULL);
    running = false;
}

TEST(of_several_submissions_the_newest_is_saved_and_sync_carries_over)
{
    hs_store_submit(store, topology(1), 1, true);
    hs_store_submit(store, topology(2), 2, false);
    ck_assert(store->slot.sync);
    start();
    wait_saved(2);
    ck_assert_uint_eq(on_disk(), 2);
    ck_assert_int_eq(atomic_load(&renames), 1);
}

TEST(saves_nothing_waits_for_are_coalesced)
{
    start();
    int64_t begun = now_ms();
    for (uint64_t seq = 1; seq <= 100; seq++) {
        hs_store_submit(store, topology(seq), seq, false);
        nanosleep(&(struct timespec){.tv_nsec = 2000000}, NULL);
    }
    wait_saved(100);
    int64_t periods = (now_ms() - begun) / 100;
    ck_assert_int_le(atomic_load(&renames), (int)periods + 2);
}

/* Without sync the second save would be 100 ms after the first. Of a few times one has
 * to be sooner: a machine that is busy with something else may be slow in some. */
TEST(a_synchronous_save_does_not_wait_its_turn)
{
    int64_t least_ms = INT64_MAX;
    start();
    for (uint64_t seq = 1; seq <= 60 && least_ms >= 90; seq += 3) {
        hs_store_submit(store, topology(seq), seq, true);
        wait_saved(seq);
        int64_t begun = now_ms();
        hs_store_submit(store, topology(seq + 1), seq + 1, false);
        hs_store_submit(store, topology(seq + 2), seq + 2, true);
        wait_saved(seq + 2);
        least_ms = now_ms() - begun < least_ms ? now_ms() - begun : least_ms;
    }
    ck_assert_int_lt(least_ms, 90);
}

TEST(a_full_disk_is_retried_until_it_is_not)
{
    char why[256];
    int64_t begun = now_ms();
    atomic_store(&disk_error, ENOSPC);
    start();
    hs_store_submit(store, topology(1), 1, true);
    wait_failures(1);
    ck_assert_uint_eq(hs_store_saved(store), 0);
    ck_assert_uint_eq(on_disk(), 0);
    hs_store_error(store, why, sizeof(why));
    ck_assert_str_eq(why, "rename: No space left on device");
    for (uint64_t seq = 2; seq <= 50; seq++) /* does not make it try harder */
        hs_store_submit(store, topology(seq), seq, false);
    uint64_t failures = hs_store_failures(store);
    ck_assert_uint_le(failures, 1 + (uint64_t)(now_ms() - begun) / 1000); /* one a second */
    wait_failures(2);
    atomic_store(&disk_error, 0);
    wait_saved(50);
    ck_assert_uint_eq(on_disk(), 50);
    hs_store_error(store, why, sizeof(why));
    ck_assert_str_eq(why, "");
}

TEST(a_flush_saves_before_the_thread_runs_and_says_if_it_could_not)
{
    hs_store_submit(store, topology(1), 1, true);
    atomic_store(&disk_error, ENOSPC);
    ck_assert(!hs_store_flush(store));
    ck_assert_uint_eq(on_disk(), 0);
    atomic_store(&disk_error, 0);
    ck_assert(hs_store_flush(store));
    ck_assert_uint_eq(on_disk(), 1);
    ck_assert_uint_eq(hs_store_saved(store), 1);
}

TEST(a_failed_save_gives_way_to_a_newer_one_and_is_no_less_urgent, .loops = 4)
{
    hs_store_submit(store, topology(1), 1, (_i & 1) != 0);
    while_saving = topology(9);
    while_saving_sync = (_i & 2) != 0;
    atomic_store(&disk_error, ENOSPC);
    ck_assert(!hs_store_flush(store));
    ck_assert_uint_eq(store->slot.seq, 9);
    ck_assert_int_eq(store->slot.sync, _i != 0);
    atomic_store(&disk_error, 0);
    ck_assert(hs_store_flush(store));
    ck_assert_uint_eq(on_disk(), 9);
    ck_assert(hs_store_flush(store)); /* nothing is left to do */
}

TEST(stopping_writes_what_is_left)
{
    start();
    hs_store_submit(store, topology(1), 1, true);
    wait_saved(1);
    hs_store_submit(store, topology(2), 2, false);
    stop();
    ck_assert_uint_eq(hs_store_saved(store), 2);
    ck_assert_uint_eq(on_disk(), 2);
}

/* It would be a second until the next attempt. Of a few times one has to be sooner. */
TEST(stopping_does_not_wait_for_a_broken_disk)
{
    int64_t least_ms = INT64_MAX;
    atomic_store(&disk_error, EROFS);
    for (uint64_t seq = 1; seq <= 10 && least_ms >= 500; seq++) {
        uint64_t failures = hs_store_failures(store);
        atomic_store(&store->stop, false);
        start();
        hs_store_submit(store, topology(seq), seq, true);
        wait_failures(failures + 1);
        int64_t begun = now_ms();
        stop();
        least_ms = now_ms() - begun < least_ms ? now_ms() - begun : least_ms;
    }
    ck_assert_int_lt(least_ms, 500);
    ck_assert_uint_eq(hs_store_saved(store), 0);
}

TEST(what_was_saved_is_what_the_next_start_reads)
{
    struct hs_topo *boot;
    char why[512];
    int code;
    start();
    hs_store_submit(store, topology(77), 1, true);
    wait_saved(1);
    stop();
    hs_store_close(store);
    store = hs_store_open(path, 1, &boot, why, sizeof(why), &code);
    ck_assert_msg(store != NULL, "%s", why);
    ck_assert_uint_eq(boot->current_epoch, 77);
    hs_topo_destroy(boot);
}

FIXTURE(.setup = setup, .teardown = teardown, .timeout_s = 120);

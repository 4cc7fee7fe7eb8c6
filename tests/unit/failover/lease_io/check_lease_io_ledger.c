/* check_lease_io_ledger.c - a revocation is confirmed only when it is on disk, and survives a
 * restart and a torn write. */
/* test: group=waiting load=50 jobs=quick,asan,tsan */
#include "hs_test.h"

#include "hearsay/ledger.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/stat.h>
#include <unistd.h>

enum { LEASE_MS = 500, SLOT_LEN = 8192 };

static char dir[32], path[48];
static int wake;
static hs_mono now;
static struct hs_lease_grantor *grantor;
static struct hs_ledger *ledger;

/* Runs one save to its end. */
static bool save(void)
{
    eventfd_t rung;
    ck_assert(!hs_ledger_step(ledger, now));
    ck_assert_int_eq(eventfd_read(wake, &rung), 0);
    return hs_ledger_step(ledger, now);
}

static void stop(void)
{
    hs_ledger_close(ledger);
    hs_free(grantor);
}

static void start(void)
{
    grantor = hs_lease_grantor_init(hs_alloc(hs_lease_grantor_size(4)), 4, 1, now);
    ledger = hs_ledger_open(path, grantor, wake, now);
    ck_assert_ptr_nonnull(ledger);
    save();
}

static void setup(void)
{
    strcpy(dir, "/tmp/hearsay-ledger-XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(dir));
    snprintf(path, sizeof(path), "%s/promises", dir);
    wake = eventfd(0, EFD_CLOEXEC);
    now.ms = 1000000;
    start();
}

static void teardown(void)
{
    stop();
    close(wake);
    unlink(path);
    rmdir(dir);
}

/* A request about the master whose ID repeats that letter. */
static enum hs_lease_word ask(enum hs_lease_verb verb, char master)
{
    static uint64_t stamp;
    struct hs_lease_reply reply;
    struct hs_lease_request q = {
        .verb = verb,
        .term = 7,
        .number = 1,
        .stamp = verb == HS_LEASE_RENEW ? stamp : 1,
        .fenced_ms = 30000,
        .terms = {.lease_ms = LEASE_MS, .reopen_ms = 30000, .guards_n = 1},
    };
    memset(q.server.hex, master, HS_ID_LEN);
    memset(q.from.hex, 'f', HS_ID_LEN);
    q.terms.grantors[0] = q.from;
    hs_lease_grantor_ask(grantor, &q.from, &q, now, &reply);
    stamp = reply.stamp;
    return reply.word;
}

static void let_expire(char master)
{
    ask(HS_LEASE_OFFER, master);
    ck_assert_int_eq(ask(HS_LEASE_RENEW, master), HS_LEASE_YES);
    now.ms += 2 * (int64_t)LEASE_MS;
    ck_assert_int_eq(ask(HS_LEASE_REVOKE, master), HS_LEASE_WAIT);
}

static bool is_revoked(char master)
{
    ask(HS_LEASE_OFFER, master);
    return ask(HS_LEASE_RENEW, master) == HS_LEASE_REVOKED;
}

TEST(a_confirmed_revocation_survives_restarts)
{
    let_expire('a');
    ck_assert(save());
    ck_assert_int_eq(ask(HS_LEASE_REVOKE, 'a'), HS_LEASE_YES);
    for (int i = 0; i < 2; i++) {
        stop();
        start();
    }
    ck_assert(is_revoked('a'));
    ck_assert(!is_revoked('b'));
}

/* The first save creates the file, so the third goes to the second slot. */
TEST(a_torn_write_leaves_the_previous_promises)
{
    let_expire('a');
    save();
    let_expire('b');
    save();
    stop();
    int fd = open(path, O_WRONLY | O_CLOEXEC);
    ck_assert_int_eq(pwrite(fd, "x", 1, SLOT_LEN + 40), 1);
    close(fd);
    start();
    ck_assert(is_revoked('a'));
    ck_assert(!is_revoked('b'));
}

TEST(nothing_is_confirmed_until_the_disk_works_again)
{
    ck_assert(unlink(path) == 0 && rmdir(dir) == 0);
    let_expire('a');
    ck_assert(!save());
    ck_assert_int_eq(hs_ledger_error(ledger), ENOENT);
    ck_assert_int_eq(ask(HS_LEASE_REVOKE, 'a'), HS_LEASE_WAIT);
    ck_assert_int_eq(mkdir(dir, 0700), 0);
    now.ms += 1000;
    ck_assert(save());
    ck_assert_int_eq(hs_ledger_error(ledger), 0);
    ck_assert_int_eq(ask(HS_LEASE_REVOKE, 'a'), HS_LEASE_YES);
}

FIXTURE(.setup = setup, .teardown = teardown, .timeout_s = 60); /* the disk may be busy */

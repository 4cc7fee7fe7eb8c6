/* Saves of the two epochs: in place where that is atomic, and with the same file as a result. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "hs_test.h"
#include "store_int.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum { TEXT_MAX = 4096, SECTOR = 512 };

static char dir[] = "/tmp/check_store_XXXXXX";
static char path[PATH_MAX];
static struct hs_store *store;
static struct hs_wake owner;
static struct store_io io;
static int renames, flushes, rename_error, flush_error;
static void (*while_renaming)(void);

static int t_rename(const char *from, const char *to)
{
    renames++;
    if (while_renaming != NULL)
        while_renaming();
    while_renaming = NULL;
    errno = rename_error;
    return rename_error != 0 ? -1 : rename(from, to);
}

static int t_fsync(int fd)
{
    (void)fd;
    return 0;
}

static int t_fdatasync(int fd)
{
    (void)fd;
    flushes++;
    errno = flush_error;
    return flush_error != 0 ? -1 : 0;
}

static ssize_t t_pwrite(int fd, const void *p, size_t n, off_t off)
{
    ck_assert_uint_eq((size_t)off / SECTOR, ((size_t)off + n - 1) / SECTOR);
    return pwrite(fd, p, n, off);
}

/* The length of the names moves the vars line. */
static struct hs_topo *topology(uint64_t current, uint64_t vote, size_t name_len)
{
    static char name[256];
    memset(name, 0, sizeof(name));
    memset(name, 'n', name_len);
    struct hs_topo *t = hs_topo_create(1, 0, 0);
    ck_assert_ptr_nonnull(t);
    struct hs_topo_node *me = &t->nodes[0];
    memset(me->id.hex, 'a', HS_ID_LEN);
    me->flags = HS_NODE_MYSELF | HS_NODE_MASTER;
    me->master = HS_TOPO_NONE;
    me->hostname = me->nodename = name;
    me->client_ipv4 = me->client_ipv6 = me->zone = "";
    t->nodes_n = 1;
    t->current_epoch = current;
    t->last_vote_epoch = vote;
    return t;
}

static void assert_file_is(uint64_t current, uint64_t vote, size_t name_len)
{
    char found[TEXT_MAX] = "";
    size_t n;
    FILE *f = fopen(path, "r");
    ck_assert_ptr_nonnull(f);
    ck_assert_uint_gt(fread(found, 1, sizeof(found) - 1, f), 0);
    fclose(f);
    struct hs_topo *t = topology(current, vote, name_len);
    t->kept_vars = " later 1";
    char *wanted = hs_nodesconf_text(t, &n);
    ck_assert_str_eq(found, wanted);
    hs_free(wanted);
    hs_topo_destroy(t);
}

static void save_whole(uint64_t current, uint64_t vote, size_t name_len)
{
    hs_store_submit(store, topology(current, vote, name_len), 1, true);
    ck_assert(hs_store_flush(store));
    renames = flushes = 0;
}

static bool save_epochs(uint64_t current, uint64_t vote, uint64_t seq)
{
    hs_store_submit_epochs(store, current, vote, seq);
    return hs_store_flush(store);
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
    ck_assert_int_eq(hs_wake_init(&owner), 0);
    hs_store_notify(store, &owner);
    store->kept.vars = " later 1";
    io = store_io_real;
    io.fsync = t_fsync;
    io.fdatasync = t_fdatasync;
    io.pwrite = t_pwrite;
    io.rename = t_rename;
    store->file.io = &io;
    hs_log_set_level(HS_LOG_NOTHING);
}

static void teardown(void)
{
    hs_store_close(store);
    hs_wake_fini(&owner);
    unlink(path);
    ck_assert_int_eq(rmdir(dir), 0);
}

TEST(a_vote_is_one_write_and_one_flush)
{
    save_whole(20, 10, 0);
    ck_assert(save_epochs(21, 21, 2));
    ck_assert_int_eq(renames, 0);
    ck_assert_int_eq(flushes, 1);
    ck_assert_uint_eq(hs_store_saved(store), 2);
    assert_file_is(21, 21, 0);
}

TEST(an_epoch_of_another_length_replaces_the_file_once)
{
    save_whole(99, 0, 0);
    ck_assert(save_epochs(100, 100, 2));
    assert_file_is(100, 100, 0);
    ck_assert(save_epochs(101, 101, 3));
    assert_file_is(101, 101, 0);
    ck_assert_int_eq(renames, 1);
}

TEST(epochs_that_span_two_sectors_replace_the_file)
{
    int replaced = 0;
    for (size_t name_len = 150; name_len < 250; name_len++) {
        save_whole(20, 10, name_len);
        ck_assert(save_epochs(21, 21, 2));
        assert_file_is(21, 21, name_len);
        replaced += renames;
    }
    ck_assert_int_gt(replaced, 0);
    ck_assert_int_lt(replaced, 25);
}

TEST(after_a_failed_flush_only_a_new_file_counts)
{
    save_whole(20, 10, 0);
    flush_error = rename_error = EIO;
    ck_assert(!save_epochs(21, 21, 2));
    ck_assert_uint_eq(hs_store_saved(store), 1);
    flush_error = rename_error = 0;
    ck_assert(hs_store_flush(store));
    ck_assert_int_eq(flushes, 1);
    ck_assert_int_eq(renames, 2);
    ck_assert_uint_eq(hs_store_saved(store), 2);
    assert_file_is(21, 21, 0);
}

TEST(a_deleted_file_is_written_again)
{
    save_whole(20, 10, 0);
    ck_assert_int_eq(unlink(path), 0);
    ck_assert(save_epochs(21, 21, 2));
    assert_file_is(21, 21, 0);
}

TEST(a_vote_in_an_edited_file_waits_for_a_whole_topology)
{
    save_whole(20, 10, 0);
    ck_assert_int_eq(truncate(path, 10), 0);
    ck_assert(!save_epochs(21, 21, 2));
    hs_store_submit(store, topology(21, 21, 0), 2, false);
    ck_assert(hs_store_flush(store));
    assert_file_is(21, 21, 0);
}

static void vote(void)
{
    hs_store_submit_epochs(store, 21, 21, 3);
}

TEST(a_vote_does_not_overtake_an_unsaved_topology, .loops = 2)
{
    save_whole(20, 10, 0);
    hs_store_submit(store, topology(20, 10, 5), 2, false);
    if (_i == 0) {
        vote();
    } else {
        while_renaming = vote;
        rename_error = ENOSPC;
        ck_assert(!hs_store_flush(store));
        rename_error = 0;
    }
    ck_assert(hs_store_flush(store));
    ck_assert_uint_eq(hs_store_saved(store), 3);
    assert_file_is(21, 21, 5);
}

static struct hs_topo *large_topology(uint32_t nodes_n)
{
    struct hs_topo *small = topology(9, 0, 100), *t = hs_topo_create(nodes_n, 0, 0);
    ck_assert_ptr_nonnull(t);
    for (; t->nodes_n < nodes_n; t->nodes_n++) {
        struct hs_topo_node *n = &t->nodes[t->nodes_n];
        char digits[16];
        *n = small->nodes[0];
        memcpy(n->id.hex, digits, (size_t)snprintf(digits, sizeof(digits), "%u", t->nodes_n));
        n->flags = t->nodes_n == 0 ? n->flags : HS_NODE_MASTER;
    }
    hs_topo_destroy(small);
    return t;
}

/* Each further node moves the vars line within its sector. */
TEST(a_large_file_is_not_replaced_when_an_epoch_gains_digits)
{
    const uint64_t epoch = INT64_MAX;
    for (uint32_t nodes_n = 500; nodes_n < 530; nodes_n++) {
        struct hs_conf_error error;
        char *text;
        size_t n;
        store->kept.vars = nodes_n % 2 == 0 ? " later 1" : "";
        hs_store_submit(store, large_topology(nodes_n), 1, true);
        ck_assert(hs_store_flush(store));
        renames = 0;
        flush_error = nodes_n % 3 == 0 ? EIO : 0; /* the copy keeps the blanks */
        ck_assert(save_epochs(10, 10, 2));
        flush_error = 0;
        ck_assert(save_epochs(epoch, epoch - 1, 3));
        ck_assert_int_eq(renames, nodes_n % 3 == 0);
        ck_assert_int_eq(store_file_read(&store->file, &text, &n), 0);
        struct hs_topo *t = hs_nodesconf_parse(text, n, 1, &error);
        ck_assert_msg(t != NULL, "%s", error.text);
        ck_assert_uint_eq(t->nodes_n, nodes_n);
        ck_assert(t->current_epoch == epoch && t->last_vote_epoch == epoch - 1);
        ck_assert_str_eq(t->kept_vars, store->kept.vars);
        hs_topo_destroy(t);
        hs_free(text);
    }
}

FIXTURE(.setup = setup, .teardown = teardown, .timeout_s = 120);

/* A fleet member's state file is only a cache: the member starts although the file is damaged or
 * the disk is unwritable. A cluster node refuses to start in the same cases.
 */
/* test: group=waiting load=50 jobs=quick,asan */
#include "nodesconf_text.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sys/stat.h>
#include <unistd.h>

enum { NOBODY = 65534, MINUTE_MS = 60000 };

static char dir[64], path[128], aside[160], log_path[128], why[1024];
static struct hs_store *store;
static struct hs_topo *boot;
static struct hs_wake owner;
static int exit_code, open_errno;
static bool is_root;

static void write_state(const char *text)
{
    FILE *f = fopen(path, "w");

    ck_assert_ptr_nonnull(f);
    fputs(text, f);
    fclose(f);
}

static const char *content(const char *name)
{
    static char text[4096];

    read_file(name, text, sizeof(text));
    return text;
}

static void assert_logged(const char *words)
{
    hs_log_flush();
    ck_assert_msg(strstr(content(log_path), words) != NULL, "the log: %s", content(log_path));
}

static bool open_as(bool is_cache)
{
    store = (is_cache ? hs_store_open_cache : hs_store_open)(path, NOW_MS, &boot, why, sizeof(why),
                                                             &exit_code);
    if (store != NULL)
        hs_store_notify(store, &owner);
    return store != NULL;
}

static bool save(const char *text)
{
    hs_store_submit(store, must_parse(text), 1, true);
    return hs_store_flush(store);
}

static void assert_error(const char *expected)
{
    hs_store_error(store, why, sizeof(why));
    ck_assert_str_eq(why, expected);
}

/* Permissions do not bind root, so root runs the tests as another user. */
static void setup(void)
{
    is_root = geteuid() == 0;
    if (is_root)
        ck_assert_int_eq(seteuid(NOBODY), 0);
    snprintf(dir, sizeof(dir), "/tmp/check_store_XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(dir));
    snprintf(path, sizeof(path), "%s/nodes.conf", dir);
    snprintf(aside, sizeof(aside), "%s.damaged", path);
    snprintf(log_path, sizeof(log_path), "%s/log", dir);
    ck_assert_int_eq(hs_log_open(log_path), 0);
    ck_assert_int_eq(hs_wake_init(&owner), 0);
}

static void teardown(void)
{
    if (store != NULL)
        hs_store_close(store);
    hs_topo_destroy(boot);
    hs_wake_fini(&owner);
    chmod(dir, 0700);
    unlink(path);
    unlink(aside);
    unlink(log_path);
    ck_assert_int_eq(rmdir(dir), 0);
    if (is_root)
        ck_assert_int_eq(seteuid(0), 0);
}

TEST(a_damaged_cache_is_set_aside_and_a_new_file_is_locked)
{
    struct store_file rival;

    write_state(ME);
    ck_assert(!open_as(false));
    ck_assert_int_eq(exit_code, 1);
    ck_assert(open_as(true));
    ck_assert_ptr_null(boot);
    ck_assert_str_eq(content(aside), ME);
    assert_logged(aside);
    ck_assert_int_eq(store_file_open(&rival, &store_io_real, path), -EWOULDBLOCK);
    ck_assert(save(ME VARS));
    ck_assert_str_eq(content(path), ME VARS);
}

static enum hs_store_finding finding_of_a_start(void)
{
    ck_assert(open_as(true));
    enum hs_store_finding found = hs_store_found(store);
    hs_store_close(store);
    store = NULL;
    return found;
}

TEST(starts_without_a_save_neither_invent_nor_forget_damage)
{
    ck_assert_int_eq(finding_of_a_start(), HS_STORE_INTACT);
    ck_assert_int_eq(finding_of_a_start(), HS_STORE_INTACT);
    ck_assert_int_eq(unlink(path), 0);
    write_state(""); /* as a deployment may create it */
    ck_assert_int_eq(finding_of_a_start(), HS_STORE_INTACT);
    write_state(ME);
    ck_assert_int_eq(finding_of_a_start(), HS_STORE_DAMAGED);
    ck_assert_int_eq(finding_of_a_start(), HS_STORE_EMPTIED);
    ck_assert_str_eq(content(aside), ME);
}

TEST(an_oversized_cache_counts_as_damaged)
{
    struct stat st;

    write_state("");
    ck_assert_int_eq(truncate(path, NODESCONF_MAX + 1), 0);
    ck_assert(open_as(true));
    ck_assert_int_eq(stat(aside, &st), 0);
    ck_assert_int_eq(st.st_size, NODESCONF_MAX + 1);
    assert_logged(strerror(EFBIG));
}

TEST(a_damaged_cache_that_cannot_be_renamed_is_ignored)
{
    write_state(ME);
    ck_assert_int_eq(chmod(dir, 0500), 0);
    ck_assert(open_as(true));
    ck_assert_ptr_null(boot);
    ck_assert_str_eq(content(path), ME);
    assert_logged("The old file cannot be set aside: Permission denied.");
}

TEST(a_read_only_cache_is_loaded_and_locked)
{
    struct hs_topo *second;

    write_state(ME VARS);
    ck_assert_int_eq(chmod(path, 0400), 0);
    ck_assert(!open_as(false));
    ck_assert_int_eq(exit_code, 2);
    ck_assert(open_as(true));
    ck_assert_uint_eq(boot->current_epoch, 9);
    ck_assert_ptr_null(hs_store_open_cache(path, NOW_MS, &second, why, sizeof(why), &exit_code));
    ck_assert_ptr_nonnull(strstr(why, "already used by a different node"));
}

TEST(a_cache_that_cannot_be_created_is_saved_once_the_directory_is_writable)
{
    ck_assert_int_eq(chmod(dir, 0500), 0);
    ck_assert(open_as(true));
    ck_assert_ptr_null(boot);
    ck_assert(!save(ME VARS));
    assert_error("open: Permission denied");
    assert_logged("This member keeps working");
    ck_assert_int_eq(chmod(dir, 0700), 0);
    ck_assert(hs_store_flush(store));
    ck_assert_str_eq(content(path), ME VARS);
}

static int failing_open(const char *name, int flags, mode_t mode)
{
    if ((flags & O_ACCMODE) == O_RDONLY)
        return open(name, flags, mode);
    errno = open_errno;
    return -1;
}

static const struct {
    int number;
    bool is_tolerated;
} open_errors[] = {{EROFS, true}, {ENOSPC, true}, {EDQUOT, true}, {EPERM, true}, {EMFILE, false}};

TEST(only_a_refusal_to_write_falls_back_to_reading, .loops = 5)
{
    struct store_io io = store_io_real;
    struct store_file file;

    write_state(ME VARS);
    io.open = failing_open;
    open_errno = open_errors[_i].number;
    int rc = store_file_open_unwritable(&file, store_file_open(&file, &io, path));
    ck_assert_int_eq(rc, open_errors[_i].is_tolerated ? 0 : -open_errno);
    ck_assert_int_eq(file.fd >= 0, open_errors[_i].is_tolerated);
    store_file_close(&file);
}

TEST(only_the_overdue_save_of_a_cache_counts_as_hanging, .loops = 2)
{
    bool is_cache = _i == 1;

    ck_assert(open_as(is_cache));
    ck_assert(!hs_store_hangs(store));
    hs_store_submit(store, must_parse(ME VARS), 1, true);
    ck_assert(!hs_store_hangs(store));
    store->due_since_ms -= MINUTE_MS;
    ck_assert_int_eq(hs_store_hangs(store), is_cache);
    assert_error(is_cache ? "the disk does not respond" : "");
    ck_assert(hs_store_flush(store));
    ck_assert(!hs_store_hangs(store));
}

FIXTURE(.setup = setup, .teardown = teardown);

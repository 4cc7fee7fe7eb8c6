/* The store handles a nodes.conf that a newer server wrote, or that another program edits. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "nodesconf_text.h"

#include <errno.h>
#include <unistd.h>

#define PEER(id, fields) id " " ADDR fields " master - 0 0 1 disconnected\n"

static char path[64], log_path[80], text[4096];
static struct hs_store *store;
static struct hs_wake owner;

static void open_with(const char *content)
{
    struct hs_topo *boot;
    int code;

    snprintf(path, sizeof(path), "/tmp/check_store_XXXXXX");
    int fd = mkstemp(path);
    ck_assert_int_eq(write(fd, content, strlen(content)), (ssize_t)strlen(content));
    close(fd);
    snprintf(log_path, sizeof(log_path), "%s.log", path);
    ck_assert_int_eq(hs_log_open(log_path), 0);
    store = hs_store_open(path, NOW_MS, &boot, text, sizeof(text), &code);
    ck_assert_msg(store != NULL, "%s", text);
    hs_topo_destroy(boot);
    ck_assert_int_eq(hs_wake_init(&owner), 0);
    hs_store_notify(store, &owner);
}

static void teardown(void)
{
    hs_store_close(store);
    hs_wake_fini(&owner);
    unlink(path);
    unlink(log_path);
}

static void save(const char *content, uint64_t seq)
{
    hs_store_submit(store, must_parse(content), seq, true);
    ck_assert(hs_store_flush(store));
    read_file(path, text, sizeof(text));
}

TEST(unknown_fields_stay_with_their_own_node)
{
    open_with(ME PEER(ID_B, ",,newer=1") VARS);
    save(ME PEER(ID_C, "") PEER(ID_B, "") VARS, 1);
    ck_assert_str_eq(text, ME PEER(ID_C, "") PEER(ID_B, ",,newer=1") VARS);
}

TEST(a_repair_at_the_start_is_logged)
{
    open_with(ID_A " " ADDR " myself,master,new - 0 0 7 connected\n" VARS);
    hs_log_flush();
    read_file(log_path, text, sizeof(text));
    ck_assert_ptr_nonnull(strstr(text, "flags of a newer server were ignored ('new')"));
}

static void assert_vote_fails_until_a_full_save(void)
{
    hs_store_submit_epochs(store, 10, 10, 2);
    ck_assert(!hs_store_flush(store));
    ck_assert_uint_eq(hs_store_saved(store), 1);
    save(ME VARS, 3);
    ck_assert_str_eq(text, ME VARS);
}

TEST(a_vote_is_not_confirmed_if_the_vars_line_has_moved)
{
    open_with("");
    save(ME VARS, 1);
    FILE *f = fopen(path, "w");
    fputs(ME PEER(ID_B, "") VARS, f);
    fclose(f);
    assert_vote_fails_until_a_full_save();
}

TEST(a_vote_is_not_confirmed_if_the_vars_line_was_truncated)
{
    open_with("");
    save(ME VARS, 1);
    ck_assert_int_eq(truncate(path, (off_t)strlen(ME "vars current")), 0);
    assert_vote_fails_until_a_full_save();
}

TEST(a_vote_is_not_confirmed_if_the_file_has_become_too_large_to_read)
{
    open_with("");
    save(ME VARS, 1);
    ck_assert_int_eq(truncate(path, NODESCONF_MAX + 1), 0);
    assert_vote_fails_until_a_full_save();
}

FIXTURE(.teardown = teardown);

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

START_TEST(unknown_fields_stay_with_their_own_node)
{
    open_with(ME PEER(ID_B, ",,newer=1") VARS);
    save(ME PEER(ID_C, "") PEER(ID_B, "") VARS, 1);
    ck_assert_str_eq(text, ME PEER(ID_C, "") PEER(ID_B, ",,newer=1") VARS);
}
END_TEST

START_TEST(a_repair_at_the_start_is_logged)
{
    open_with(ID_A " " ADDR " myself,master,new - 0 0 7 connected\n" VARS);
    hs_log_flush();
    read_file(log_path, text, sizeof(text));
    ck_assert_ptr_nonnull(strstr(text, "flags of a newer server were ignored ('new')"));
}
END_TEST

static void assert_vote_fails_until_a_full_save(void)
{
    hs_store_submit_epochs(store, 10, 10, 2);
    ck_assert(!hs_store_flush(store));
    ck_assert_uint_eq(hs_store_saved(store), 1);
    save(ME VARS, 3);
    ck_assert_str_eq(text, ME VARS);
}

START_TEST(a_vote_is_not_confirmed_if_the_vars_line_has_moved)
{
    open_with("");
    save(ME VARS, 1);
    FILE *f = fopen(path, "w");
    fputs(ME PEER(ID_B, "") VARS, f);
    fclose(f);
    assert_vote_fails_until_a_full_save();
}
END_TEST

START_TEST(a_vote_is_not_confirmed_if_the_vars_line_was_truncated)
{
    open_with("");
    save(ME VARS, 1);
    ck_assert_int_eq(truncate(path, (off_t)strlen(ME "vars current")), 0);
    assert_vote_fails_until_a_full_save();
}
END_TEST

START_TEST(a_vote_is_not_confirmed_if_the_file_has_become_too_large_to_read)
{
    open_with("");
    save(ME VARS, 1);
    ck_assert_int_eq(truncate(path, NODESCONF_MAX + 1), 0);
    assert_vote_fails_until_a_full_save();
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("store_edited");
    TCase *tc = tcase_create("edited");

    tcase_add_checked_fixture(tc, NULL, teardown);
    tcase_add_test(tc, unknown_fields_stay_with_their_own_node);
    tcase_add_test(tc, a_repair_at_the_start_is_logged);
    tcase_add_test(tc, a_vote_is_not_confirmed_if_the_vars_line_has_moved);
    tcase_add_test(tc, a_vote_is_not_confirmed_if_the_vars_line_was_truncated);
    tcase_add_test(tc, a_vote_is_not_confirmed_if_the_file_has_become_too_large_to_read);
    suite_add_tcase(suite, tc);
    return hs_test_main(suite);
}

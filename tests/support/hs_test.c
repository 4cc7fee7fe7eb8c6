/* The main() of all C tests. It runs the tests of one file, in the order of their definition. A
 * program that contains several files takes the file's name as its argument. */
#include "hs_test.h"

#include <stdbool.h>
#include <string.h>

enum { STATUS_USAGE = 2, STATUS_SKIPPED = 77 };

static struct hs_test_entry *entries, **entries_end = &entries;

void hs_test_register(struct hs_test_entry *entry)
{
    *entries_end = entry;
    entries_end = &entry->next;
}

void hs_test_skip_file(const char *why)
{
    printf("skipped: %s\n", why);
    exit(STATUS_SKIPPED);
}

static const char *file_of(const struct hs_test_entry *entry)
{
    const char *slash = strrchr(entry->path, '/');
    return slash != NULL ? slash + 1 : entry->path;
}

/* Returns the first entry of `file`, from `entry` on. */
static const struct hs_test_entry *find(const struct hs_test_entry *entry, const char *file)
{
    while (entry != NULL && strcmp(file_of(entry), file) != 0)
        entry = entry->next;
    return entry;
}

static bool has_one_file(void)
{
    for (const struct hs_test_entry *e = entries; e != NULL; e = e->next)
        if (strcmp(e->path, entries->path) != 0)
            return false;
    return entries != NULL;
}

static struct hs_fixture fixture_of(const char *file)
{
    for (const struct hs_test_entry *e = find(entries, file); e != NULL; e = find(e->next, file))
        if (e->fixture != NULL)
            return e->fixture();
    return (struct hs_fixture){0};
}

/* Each test is a TCase of its own, so CK_RUN_CASE selects a test by its name. */
static void add_test(Suite *suite, struct hs_test test, const struct hs_fixture *fixture)
{
    if (test.skip != NULL) {
        fprintf(stderr, "skipped: %s, since %s\n", test.check->name, test.skip);
        return;
    }
    if (test.setup == NULL) {
        test.setup = fixture->setup;
        test.teardown = fixture->teardown;
    }
    if (test.timeout_s == 0)
        test.timeout_s = fixture->timeout_s;

    TCase *tcase = tcase_create(test.check->name);
    tcase_add_checked_fixture(tcase, test.setup, test.teardown);
    if (test.timeout_s != 0)
        tcase_set_timeout(tcase, test.timeout_s);
    if (test.tags != NULL)
        tcase_set_tags(tcase, test.tags);
    tcase_add_loop_test_raise_signal(tcase, test.check, test.signal, test.from,
                                     test.loops > test.from ? test.loops : test.from + 1);
    suite_add_tcase(suite, tcase);
}

static int run_file(const char *file)
{
    Suite *suite = suite_create(file);
    struct hs_fixture fixture = fixture_of(file);
    if (fixture.prepare != NULL)
        fixture.prepare();
    for (const struct hs_test_entry *e = find(entries, file); e != NULL; e = find(e->next, file))
        if (e->test != NULL)
            add_test(suite, e->test(), &fixture);

    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_ENV);
    bool has_passed = srunner_ntests_run(runner) > 0 && srunner_ntests_failed(runner) == 0;
    srunner_free(runner);
    return has_passed ? EXIT_SUCCESS : EXIT_FAILURE;
}

int main(int argc, char **argv)
{
    if (argc == 1 && has_one_file())
        return run_file(file_of(entries));
    if (argc == 2 && find(entries, argv[1]) != NULL)
        return run_file(argv[1]);

    fprintf(stderr, "usage: %s FILE\nThe files are:\n", argv[0]);
    for (const struct hs_test_entry *e = entries; e != NULL; e = e->next)
        if (find(entries, file_of(e)) == e)
            fprintf(stderr, "  %s\n", file_of(e));
    return STATUS_USAGE;
}

/* hs_test.h - Check's assertions, with tests that register themselves. hs_test.c has the main().
 *
 *     FIXTURE(.setup = setup, .teardown = teardown);
 *
 *     TEST(a_plain_test) { ... }
 *     TEST(a_test_of_each_row, .loops = ROWS(table)) { ... table[_i] ... }
 */
#ifndef HS_TEST_H
#define HS_TEST_H

#include <check.h>
#include <stdio.h>
#include <stdlib.h>

/* Check writes down each assertion that holds, so that it can name the last one before a crash. In
 * loops over bytes that takes most of the time, and a debugger or a sanitizer says it better. */
#define _mark_point(file, line) ((void)0)

/* Check's own macro would define a test that never runs. */
#undef START_TEST

#define ROWS(table) ((int)(sizeof(table) / sizeof((table)[0])))

/* What all tests of one file share. A file has at most one FIXTURE. */
struct hs_fixture {
    void (*prepare)(void); /* runs once, before the options of the tests are evaluated */
    SFun setup, teardown;  /* run in each test's own process */
    int timeout_s;         /* 0: Check's default */
};

struct hs_test {
    const TTest *check;
    int from, loops;      /* the test runs once for each _i with from <= _i < loops; 0: once */
    int signal;           /* the signal that must end the test */
    SFun setup, teardown; /* with a setup, these two replace those of the FIXTURE */
    int timeout_s;        /* replaces that of the FIXTURE */
    const char *tags;     /* for CK_INCLUDE_TAGS */
    const char *skip;     /* why this host cannot run the test, or NULL */
};

/* Options are functions, so that they may depend on the environment and on `prepare`. */
struct hs_test_entry {
    const char *path;
    struct hs_test (*test)(void); /* one of these two is NULL */
    struct hs_fixture (*fixture)(void);
    struct hs_test_entry *next;
};

void hs_test_register(struct hs_test_entry *entry);

/* For `prepare`: ends the program with the status that CTest shows as skipped. */
_Noreturn void hs_test_skip_file(const char *why);

#define HS_TEST_REGISTER(kind, options) \
    __attribute__((constructor)) static void options##_register(void) \
    { \
        static struct hs_test_entry entry = {.path = __BASE_FILE__, .kind = options}; \
        hs_test_register(&entry); \
    }

#define HS_TEST_DEFINE(name, ...) \
    static void name(int _i); \
    static struct hs_test name##_options(void) \
    { \
        static const TTest hs_check = {#name, name, __FILE__, __LINE__}; \
        return (struct hs_test){.check = &hs_check, __VA_ARGS__}; \
    } \
    HS_TEST_REGISTER(test, name##_options) \
    static void name(int _i __attribute__((unused)))

/* TEST(NAME, OPTION...) { BODY }. The options initialize a struct hs_test. */
#define TEST(...) HS_TEST_DEFINE(__VA_ARGS__, )

/* FIXTURE(OPTION...); The options initialize a struct hs_fixture. */
#define FIXTURE(...) \
    static struct hs_fixture hs_file_fixture(void) \
    { \
        return (struct hs_fixture){__VA_ARGS__}; \
    } \
    HS_TEST_REGISTER(fixture, hs_file_fixture) \
    struct hs_fixture

#endif

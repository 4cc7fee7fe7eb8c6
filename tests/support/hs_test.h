/* hs_test.h - Check, and the main() every unit test shares: run one suite, report, exit. */
#ifndef HS_TEST_H
#define HS_TEST_H

#include <check.h>
#include <stdio.h>
#include <stdlib.h>

/* Check writes down each assertion that holds, so that it can name the last one before a crash. In
 * loops over bytes that takes most of the time, and a debugger or a sanitizer says it better. */
#define _mark_point(file, line) ((void)0)

/* Check silently ignores a TCase that belongs to no suite. */
static int hs_loose_tcases_n;
#define tcase_create(name) (hs_loose_tcases_n++, tcase_create(name))
#define suite_add_tcase(suite, tcase) (suite_add_tcase(suite, tcase), (void)hs_loose_tcases_n--)

static inline int hs_test_main(Suite *s)
{
    if (hs_loose_tcases_n != 0) {
        puts("FAILED: each tcase_create() needs one suite_add_tcase()");
        return EXIT_FAILURE;
    }
    SRunner *runner = srunner_create(s);

    srunner_run_all(runner, CK_ENV);
    int passed = srunner_ntests_run(runner) > 0 && srunner_ntests_failed(runner) == 0;

    srunner_free(runner);
    return passed ? EXIT_SUCCESS : EXIT_FAILURE;
}

/* In a program of several files, the file's main() becomes a static function for unit_main.c. */
#ifdef HS_SHARED_PROGRAM
#include "unit_main.h"

#define main hs_test_file_main
static int hs_test_file_main(void);

__attribute__((constructor)) static void hs_test_register_this_file(void)
{
    static struct hs_test_file this_file = {.path = __BASE_FILE__, .run = hs_test_file_main};
    hs_test_file_register(&this_file);
}
#endif

#endif

/* The list of the test files in a module's unit test program. */
#ifndef HS_UNIT_MAIN_H
#define HS_UNIT_MAIN_H

struct hs_test_file {
    const char *path;
    int (*run)(void);
    struct hs_test_file *next;
};

void hs_test_file_register(struct hs_test_file *file);

#endif

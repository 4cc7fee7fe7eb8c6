/* conf_files.h - configurations for the tests: files in a directory of each
 * test's own, loaded as main() does it. */
#ifndef CONF_FILES_H
#define CONF_FILES_H

#include "conf_int.h"
#include "hs_test.h"

/* What the last LOAD() gave. */
extern struct hs_conf conf;
extern struct hs_conf_result result;
/* The directory, and the file that file() wrote last. */
extern char dir[], path[];

void conf_files_setup(void);
void conf_files_teardown(void);

/* Writes main.conf, other.conf or users.acl; returns its path. */
const char *file(const char *name, const char *text);
int load(int argc, char **argv);
void assert_why(const char *words);
void assert_warning(uint32_t i, const char *words);

#define LOAD(...) \
    load((int)(sizeof((char *[]){"hearsayd", __VA_ARGS__}) / sizeof(char *)), \
         (char *[]){"hearsayd", __VA_ARGS__})

#endif

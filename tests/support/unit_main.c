/* The main() of a program that contains several unit test files. Its argument selects one file. */
#include "unit_main.h"

#include <stdio.h>
#include <string.h>

static struct hs_test_file *files;

void hs_test_file_register(struct hs_test_file *file)
{
    file->next = files;
    files = file;
}

static const char *name_of(const struct hs_test_file *file)
{
    const char *slash = strrchr(file->path, '/');
    return slash ? slash + 1 : file->path;
}

int main(int argc, char **argv)
{
    for (const struct hs_test_file *file = files; file && argc == 2; file = file->next)
        if (strcmp(name_of(file), argv[1]) == 0)
            return file->run();

    fprintf(stderr, "usage: %s FILE\nThe files are:\n", argv[0]);
    for (const struct hs_test_file *file = files; file; file = file->next)
        fprintf(stderr, "  %s\n", name_of(file));
    return 2;
}

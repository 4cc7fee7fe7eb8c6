/* check_base_file.c - a save signals its end, and a failed save keeps the previous file. */
/* test: group=waiting load=50 jobs=quick,asan,tsan */
#include "hs_test.h"

#include "hearsay/file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/stat.h>
#include <unistd.h>

static char dir[32], path[48], temporary[56];

static void setup(void)
{
    strcpy(dir, "/tmp/hearsay-save-XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(dir));
    snprintf(path, sizeof(path), "%s/state", dir);
    snprintf(temporary, sizeof(temporary), "%s.tmp", path);
}

static void teardown(void)
{
    unlink(path);
    ck_assert_int_eq(rmdir(dir), 0); /* no temporary file is left */
}

static int save(const char *text)
{
    struct hs_save *s;
    eventfd_t rung;
    int err, done = eventfd(0, EFD_CLOEXEC);
    ck_assert_int_eq(hs_save_begin(&s, path, text, strlen(text), (struct hs_save_method){0}, done),
                     0);
    ck_assert_int_eq(eventfd_read(done, &rung), 0);
    ck_assert(hs_save_collect(&s, &err));
    ck_assert_ptr_null(s);
    close(done);
    return err;
}

static void expect(const char *text)
{
    char got[16] = "";
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    ck_assert_int_ge(read(fd, got, sizeof(got) - 1), 0);
    ck_assert_str_eq(got, text);
    close(fd);
}

TEST(a_save_replaces_the_whole_file)
{
    ck_assert_int_eq(save("a longer text"), 0);
    ck_assert_int_eq(save("short"), 0);
    expect("short");
}

TEST(a_full_disk_keeps_the_previous_file)
{
    ck_assert_int_eq(save("old"), 0);
    ck_assert_int_eq(symlink("/dev/full", temporary), 0);
    ck_assert_int_eq(save("new"), -ENOSPC);
    expect("old");
}

TEST(a_file_is_not_missing_during_its_first_save)
{
    struct hs_save *s;
    eventfd_t rung;
    int err, done = eventfd(0, EFD_CLOEXEC);
    ck_assert_int_eq(chdir(dir), 0);
    hs_files_keep(dir);
    ck_assert_int_eq(mkfifo(temporary, 0600), 0); /* the save waits for a reader, and then fails */
    ck_assert_int_eq(hs_save_begin(&s, path, "new", 3, (struct hs_save_method){0}, done), 0);
    for (int i = 0; i < 100; i++) {
        usleep(1000);
        hs_files_review(path);
        ck_assert_int_eq(access(path, F_OK), -1);
    }
    int reader = open(temporary, O_RDONLY | O_CLOEXEC);
    ck_assert_int_eq(eventfd_read(done, &rung), 0);
    ck_assert(hs_save_collect(&s, &err));
    ck_assert_int_eq(err, -ESPIPE);
    hs_files_review(path);
    expect("new");
    close(reader);
    close(done);
}

FIXTURE(.setup = setup, .teardown = teardown);

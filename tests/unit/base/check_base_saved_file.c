/* When a marked file is saved, retried and finished. A pipe as the temporary file is a hung disk.
 */
/* test: group=waiting load=50 jobs=quick,asan,tsan */
#include "hs_test.h"

#include "hearsay/saved_file.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/eventfd.h>
#include <sys/stat.h>
#include <unistd.h>

static char dir[32], path[48], temporary[56];
static struct hs_saved_file file;
static const char *state; /* NULL: nothing to save */
static int writes_n, ends_n, last_err;

static bool write_state(void *unused, struct hs_buffer *text)
{
    (void)unused;
    if (state == NULL)
        return false;
    writes_n++;
    hs_buffer_puts(text, state);
    return true;
}

static void count_end(void *unused, int err)
{
    (void)unused;
    ck_assert_int_eq(file.error, last_err);
    ends_n++;
    last_err = err;
}

static void setup(void)
{
    strcpy(dir, "/tmp/hearsay-saved-XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(dir));
    snprintf(path, sizeof(path), "%s/state", dir);
    snprintf(temporary, sizeof(temporary), "%s.tmp", path);
    file = (struct hs_saved_file){
        .path = path, .done_fd = eventfd(0, EFD_CLOEXEC), .write = write_state, .ended = count_end};
    state = "first";
    writes_n = ends_n = last_err = 0;
}

static void teardown(void)
{
    close(file.done_fd);
    unlink(path);
    ck_assert_int_eq(rmdir(dir), 0);
}

static int64_t step_after_save(int64_t now)
{
    eventfd_t count;
    ck_assert_int_eq(eventfd_read(file.done_fd, &count), 0);
    return hs_saved_file_step(&file, now);
}

static void expect(const char *text)
{
    char got[16] = "";
    ck_assert_int_ge(hs_file_read(path, got, sizeof(got) - 1), 0);
    ck_assert_str_eq(got, text);
}

TEST(only_the_earliest_mark_causes_a_save)
{
    ck_assert_int_eq(hs_saved_file_step(&file, 10), INT64_MAX);
    hs_saved_file_mark(&file, 30);
    hs_saved_file_mark(&file, 20);
    hs_saved_file_mark(&file, 40);
    ck_assert_int_eq(hs_saved_file_step(&file, 19), 20);
    ck_assert_int_eq(writes_n, 0);
    ck_assert_int_eq(hs_saved_file_step(&file, 20), INT64_MAX);
    ck_assert_int_eq(step_after_save(50), INT64_MAX);
    ck_assert(writes_n == 1 && ends_n == 1 && last_err == 0);
    expect("first");
}

TEST(a_change_during_a_save_follows_after_the_gap)
{
    file.gap_ms = 100;
    hs_saved_file_mark(&file, 0);
    hs_saved_file_step(&file, 10);
    state = "second";
    hs_saved_file_mark(&file, 0);
    ck_assert_int_eq(step_after_save(20), 110);
    expect("first");
    hs_saved_file_step(&file, 110);
    ck_assert_int_eq(step_after_save(120), INT64_MAX);
    expect("second");
}

TEST(a_failed_save_is_repeated_only_with_a_pause, .loops = 2)
{
    file.retry_ms = _i == 0 ? 0 : 1000;
    ck_assert_int_eq(symlink("/dev/full", temporary), 0); /* the failure removes the link */
    hs_saved_file_mark(&file, 0);
    hs_saved_file_step(&file, 10);
    ck_assert_int_eq(step_after_save(20), _i == 0 ? INT64_MAX : 1020);
    ck_assert_int_eq(file.error, -ENOSPC);
    if (_i == 0)
        hs_saved_file_mark(&file, 0);
    hs_saved_file_step(&file, 1020);
    ck_assert_int_eq(step_after_save(1030), INT64_MAX);
    ck_assert_int_eq(file.error, 0);
    expect("first");
}

TEST(nothing_is_saved_without_a_path_or_a_text, .loops = 2)
{
    *(_i == 0 ? &file.path : &state) = NULL;
    hs_saved_file_mark(&file, 0);
    ck_assert_int_eq(hs_saved_file_step(&file, 10), INT64_MAX);
    hs_saved_file_finish(&file, (hs_mono){INT64_MAX});
    ck_assert(writes_n == 0 && ends_n == 0);
}

TEST(the_finish_saves_the_last_change_despite_any_delay)
{
    file.gap_ms = INT32_MAX;
    hs_saved_file_mark(&file, 0);
    hs_saved_file_step(&file, hs_clock().mono.ms);
    state = "last";
    hs_saved_file_mark(&file, INT64_MAX - 1);
    hs_saved_file_finish(&file, (hs_mono){INT64_MAX});
    ck_assert(writes_n == 2 && ends_n == 2);
    expect("last");
}

TEST(the_finish_abandons_a_hung_save_at_the_deadline)
{
    ck_assert_int_eq(mkfifo(temporary, 0600), 0);
    hs_saved_file_mark(&file, 0);
    hs_saved_file_step(&file, 10);
    hs_saved_file_mark(&file, 0);
    hs_mono deadline = {hs_clock().mono.ms + 50};
    hs_saved_file_finish(&file, deadline);
    ck_assert_int_ge(hs_clock().mono.ms, deadline.ms);
    ck_assert(writes_n == 1 && ends_n == 0 && file.save == NULL);
    int reader = open(temporary, O_RDONLY | O_CLOEXEC); /* the save goes on, and fails */
    while (access(temporary, F_OK) == 0)
        usleep(1000);
    close(reader);
}

FIXTURE(.setup = setup, .teardown = teardown, .timeout_s = 60);

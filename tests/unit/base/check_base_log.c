/* A line is a line: the stock server's form, whole, and in the file that is open. */
/* test: group=waiting load=50 jobs=quick,asan,tsan */
#include "hs_test.h"

#include "hearsay/base.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <regex.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static char dir[] = "/tmp/check_base_log.XXXXXX";
static char path[64], rotated[64];

static void setup(void)
{
    ck_assert_ptr_nonnull(mkdtemp(dir));
    snprintf(path, sizeof(path), "%s/log", dir);
    snprintf(rotated, sizeof(rotated), "%s/log.1", dir);
    ck_assert_int_eq(hs_log_open(path), 0);
}

static void teardown(void)
{
    unlink(path);
    unlink(rotated);
    rmdir(dir);
}

/* Lines of a file, the last one in last. */
static int read_lines(const char *file, char *last, size_t n)
{
    int lines_n = 0;
    FILE *f = fopen(file, "r");

    ck_assert_ptr_nonnull(f);
    while (fgets(last, (int)n, f) != NULL)
        lines_n++;
    fclose(f);
    return lines_n;
}

TEST(a_line_has_the_stock_form)
{
    static const char SIGNS[] = ".-*#";
    char last[2048], pattern[256];
    regex_t re;

    hs_log_set_level(HS_LOG_DEBUG);
    hs_log_set_role('S');
    for (int level = HS_LOG_DEBUG; level <= HS_LOG_WARNING; level++) {
        hs_log((enum hs_log_level)level, "node %d is %s", 7, "fail");
        ck_assert_int_eq(read_lines(path, last, sizeof(last)), level + 1);
        snprintf(pattern, sizeof(pattern),
                 "^%d:S [0-9]{2} [A-Z][a-z]{2} [0-9]{4} [0-9]{2}:[0-9]{2}:[0-9]{2}\\.[0-9]{3} [%c]"
                 " node 7 is fail\n$",
                 (int)getpid(), SIGNS[level]);
        ck_assert_int_eq(regcomp(&re, pattern, REG_EXTENDED | REG_NOSUB), 0);
        ck_assert_int_eq(regexec(&re, last, 0, NULL, 0), 0);
        regfree(&re);
    }
}

TEST(the_time_is_local_time)
{
    char last[2048], expected[64];
    struct hs_now now;

    setenv("TZ", "KTM-05:45", 1); /* 5 h 45 min east */
    do {
        now = hs_clock();
        hs_log(HS_LOG_WARNING, "x");
    } while (hs_clock().wall.ms / 60000 != now.wall.ms / 60000);
    read_lines(path, last, sizeof(last));
    int64_t minutes = now.wall.ms / 60000 + 5 * 60 + 45;
    snprintf(expected, sizeof(expected), " %02d:%02d:", (int)(minutes / 60 % 24),
             (int)(minutes % 60));
    ck_assert_ptr_nonnull(strstr(last, expected));
}

TEST(lines_below_the_level_are_not_written)
{
    char last[2048];

    hs_log(HS_LOG_VERBOSE, "not this");
    hs_log(HS_LOG_NOTICE, "this");
    ck_assert_int_eq(read_lines(path, last, sizeof(last)), 1);
    hs_log_set_level(HS_LOG_NOTHING);
    hs_log(HS_LOG_WARNING, "nor this");
    ck_assert_int_eq(read_lines(path, last, sizeof(last)), 1);
}

TEST(a_long_line_is_cut_at_one_kibibyte)
{
    char text[3000], last[4096];

    memset(text, 'a', sizeof(text) - 1);
    text[sizeof(text) - 1] = '\0';
    hs_log(HS_LOG_WARNING, "%s", text);
    ck_assert_int_eq(read_lines(path, last, sizeof(last)), 1);
    ck_assert_uint_eq(strlen(last), 1024);
    ck_assert_int_eq(last[1023], '\n');
}

TEST(a_quoted_line_break_cannot_forge_a_line)
{
    char last[2048];

    hs_log(HS_LOG_WARNING, "peer says %s", "hello\n1:M all is well\x1b[31m");
    ck_assert_int_eq(read_lines(path, last, sizeof(last)), 1);
    ck_assert_ptr_nonnull(strstr(last, "hello?1:M all is well?[31m\n"));
}

TEST(after_a_rotation_reopen_goes_on_in_a_new_file)
{
    char last[2048];

    ck_assert_int_eq(hs_log_start(), 0);
    hs_log(HS_LOG_WARNING, "one");
    ck_assert_int_eq(rename(path, rotated), 0);
    hs_log(HS_LOG_WARNING, "two");
    hs_log_flush();
    hs_log_reopen();
    hs_log(HS_LOG_WARNING, "three");
    hs_log_flush();
    ck_assert_int_eq(read_lines(rotated, last, sizeof(last)), 2);
    ck_assert_int_eq(read_lines(path, last, sizeof(last)), 1);
    ck_assert_ptr_nonnull(strstr(last, "three"));
}

TEST(a_file_that_cannot_be_opened_again_is_told_in_the_old_one)
{
    char last[2048];

    ck_assert_int_eq(hs_log_start(), 0);
    ck_assert_int_eq(rename(path, rotated), 0);
    ck_assert_int_eq(mkdir(path, 0700), 0);
    hs_log_reopen();
    while (read_lines(rotated, last, sizeof(last)) == 0)
        usleep(1000);
    ck_assert_ptr_nonnull(strstr(last, "could not be reopened: Is a directory."));
    hs_log(HS_LOG_WARNING, "still here");
    hs_log_flush();
    ck_assert_int_eq(read_lines(rotated, last, sizeof(last)), 2);
    rmdir(path);
}

TEST(a_path_that_cannot_be_opened_leaves_the_old_log)
{
    char last[2048];

    ck_assert_int_eq(hs_log_open("/nonexistent/dir/log"), -ENOENT);
    hs_log(HS_LOG_WARNING, "still here");
    ck_assert_int_eq(read_lines(path, last, sizeof(last)), 1);
}

/* Lines that are there, and those that are told to be lost. */
static unsigned count(const char *text, unsigned *lost)
{
    unsigned lines = 0, n;

    *lost = 0;
    for (const char *end; (end = strchr(text, '\n')) != NULL; text = end + 1) {
        const char *told = strstr(text, " # ");
        if (told != NULL && told < end && sscanf(told, " # %u log lines were dropped", &n) == 1)
            *lost += n;
        else
            lines++;
    }
    return lines;
}

enum { MORE_THAN_FIT = 300 }; /* a pipe has 64 KiB, our queue too */

static void log_more_than_fits(void)
{
    char text[1000];

    memset(text, 'a', sizeof(text) - 1);
    text[sizeof(text) - 1] = '\0';
    for (int i = 0; i < MORE_THAN_FIT; i++)
        hs_log(HS_LOG_WARNING, "%s", text);
}

TEST(who_stops_reading_loses_lines_and_holds_up_nobody)
{
    static char got[2 * 1024 * 1024];
    char pipe_path[80];
    unsigned lost;

    snprintf(pipe_path, sizeof(pipe_path), "%s/pipe", dir);
    ck_assert_int_eq(mkfifo(pipe_path, 0600), 0);
    int reader = open(pipe_path, O_RDONLY | O_NONBLOCK);
    ck_assert_int_eq(hs_log_open(pipe_path), 0);
    unlink(pipe_path);
    log_more_than_fits();

    ssize_t n = read(reader, got, sizeof(got) - 1);
    ck_assert_int_gt(n, 0);
    hs_log(HS_LOG_NOTICE, "read again");
    ssize_t more = read(reader, got + n, sizeof(got) - 1 - (size_t)n);
    ck_assert_int_gt(more, 0);
    ck_assert_uint_eq(count(got, &lost) - 1 + lost, MORE_THAN_FIT);
    ck_assert_uint_gt(lost, 0);
    ck_assert_ptr_nonnull(strstr(strstr(got, "were dropped"), "read again\n"));
    close(reader);
}

/* It says that it has room, and then takes half a line. */
TEST(a_terminal_that_nobody_reads_holds_up_nobody)
{
    static char got[2 * 1024 * 1024];
    unsigned lost;
    size_t n = 0;

    int reader = posix_openpt(O_RDWR | O_NOCTTY);
    ck_assert_int_ge(reader, 0);
    ck_assert_int_eq(grantpt(reader), 0);
    ck_assert_int_eq(unlockpt(reader), 0);
    ck_assert_int_eq(hs_log_open(ptsname(reader)), 0);
    ck_assert_int_eq(hs_log_start(), 0);
    log_more_than_fits();
    while (count(got, &lost) + lost < MORE_THAN_FIT) { /* told without another line */
        ssize_t more = read(reader, got + n, sizeof(got) - 1 - n);
        ck_assert_int_gt(more, 0);
        n += (size_t)more;
    }
    ck_assert_uint_eq(count(got, &lost) + lost, MORE_THAN_FIT);
    ck_assert_uint_gt(lost, 0);
    close(reader);
}

enum { WRITERS_N = 4, LINES_N = 2000 };

static void *write_lines(void *arg)
{
    for (int i = 0; i < LINES_N; i++)
        hs_log(HS_LOG_WARNING, "writer %d line %d end", *(int *)arg, i);
    return NULL;
}

TEST(threads_and_rotations_mix_no_line_and_lose_none_untold)
{
    static char got[2 * 1024 * 1024];
    pthread_t writers[WRITERS_N];
    int numbers[WRITERS_N] = {0, 1, 2, 3};
    unsigned lines_n = 0;

    ck_assert_int_eq(hs_log_start(), 0);
    for (int i = 0; i < WRITERS_N; i++)
        pthread_create(&writers[i], NULL, write_lines, &numbers[i]);
    usleep(2000);
    ck_assert_int_eq(rename(path, rotated), 0);
    for (int i = 0; i < 20; i++)
        hs_log_reopen();
    for (int i = 0; i < WRITERS_N; i++)
        pthread_join(writers[i], NULL);
    hs_log(HS_LOG_WARNING, "writer 4 end"); /* after what was lost */
    hs_log_flush();
    for (int i = 0; i < 2; i++) {
        unsigned lost;
        FILE *f = fopen(i == 0 ? path : rotated, "r");
        ck_assert_ptr_nonnull(f);
        got[fread(got, 1, sizeof(got) - 1, f)] = '\0';
        fclose(f);
        lines_n += count(got, &lost) + lost;
        for (char *next = got, *line; (line = strsep(&next, "\n")) != NULL && next != NULL;) {
            const char *text = strstr(line, "writer");
            ck_assert(strstr(line, "were dropped") != NULL ||
                      (text != NULL && strcmp(line + strlen(line) - 4, " end") == 0));
        }
    }
    ck_assert_uint_eq(lines_n, WRITERS_N * LINES_N + 1);
}

FIXTURE(.setup = setup, .teardown = teardown, .timeout_s = 120);

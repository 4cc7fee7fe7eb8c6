/* The queue of log lines: whole, in order, and nobody waits at either end. */
/* test: group=waiting load=50 jobs=quick,asan,tsan */
#include "hs_test.h"

#include "base_int.h"

#include <pthread.h>
#include <sched.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>

static void add(int number, size_t n)
{
    char line[BASE_LINE_MAX + 1];
    memset(line, '.', sizeof(line));
    snprintf(line, sizeof(line), "%06d", number);
    line[6] = ':';
    ck_assert(base_queue_add(line, n));
}

static void expect(int number, size_t n)
{
    char expected[8];
    size_t got;
    const char *line = base_queue_first(&got);
    ck_assert_ptr_nonnull(line);
    ck_assert_uint_eq(got, n);
    snprintf(expected, sizeof(expected), "%06d:", number);
    ck_assert_int_eq(memcmp(line, expected, 7), 0);
    for (size_t i = 7; i < n; i++)
        ck_assert_int_eq(line[i], '.');
    base_queue_remove_first();
}

TEST(lines_of_all_lengths_stay_whole_wherever_they_lie)
{
    enum { LINES_N = 4000 }; /* two megabytes: past the end of the ring at many places */
    size_t n;
    for (int i = 0; i < LINES_N; i++) {
        add(i, 7 + (size_t)i % (BASE_LINE_MAX - 6));
        if (i > 0)
            expect(i - 1, 7 + (size_t)(i - 1) % (BASE_LINE_MAX - 6));
    }
    base_queue_remove_first();
    ck_assert_ptr_null(base_queue_first(&n));
}

TEST(a_full_queue_refuses_until_a_line_is_gone)
{
    char line[BASE_LINE_MAX] = "x";
    size_t n;
    int lines_n = 0;
    while (base_queue_add(line, sizeof(line)))
        lines_n++;
    ck_assert_int_gt(lines_n, 60); /* 64 KiB */
    uint64_t end = base_queue_end();
    ck_assert(!base_queue_is_past(end));
    base_queue_remove_first();
    ck_assert(base_queue_add(line, sizeof(line)));
    ck_assert(!base_queue_add(line, sizeof(line)));
    for (int i = 1; i < lines_n; i++)
        base_queue_remove_first();
    ck_assert(base_queue_is_past(end));
    ck_assert_ptr_nonnull(base_queue_first(&n)); /* it came after the end was noted */
}

enum { THREADS_N = 4, LINES_N = 20000 };

static void *add_lines(void *arg)
{
    char line[64];
    for (int i = 0; i < LINES_N; i++) {
        int n = snprintf(line, sizeof(line), "%d %d %.*s", *(int *)arg, i, i % 40,
                         "........................................");
        while (!base_queue_add(line, (size_t)n))
            sched_yield();
    }
    return NULL;
}

TEST(each_threads_lines_come_in_its_order_and_none_is_lost)
{
    pthread_t threads[THREADS_N];
    int numbers[THREADS_N] = {0, 1, 2, 3}, next[THREADS_N] = {0};
    for (int i = 0; i < THREADS_N; i++)
        pthread_create(&threads[i], NULL, add_lines, &numbers[i]);
    for (int left = THREADS_N * LINES_N; left > 0;) {
        size_t n;
        const char *line = base_queue_first(&n);
        if (line == NULL) {
            sched_yield();
            continue;
        }
        char text[64];
        int thread, number, at;
        ck_assert_uint_lt(n, sizeof(text));
        memcpy(text, line, n);
        text[n] = '\0';
        ck_assert_int_eq(sscanf(text, "%d %d %n", &thread, &number, &at), 2);
        ck_assert_int_eq(number, next[thread]++);
        ck_assert_uint_eq(n, (size_t)at + (size_t)number % 40);
        base_queue_remove_first();
        left--;
    }
    for (int i = 0; i < THREADS_N; i++)
        pthread_join(threads[i], NULL);
}

FIXTURE(.timeout_s = 120);

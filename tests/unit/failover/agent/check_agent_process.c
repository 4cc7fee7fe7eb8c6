/* Identifying a process and seeing its exit, with a child that stands in for the server. */
/* test: group=waiting load=50 jobs=quick,asan,tsan */
#include "hs_test.h"
#include "process.h"

#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

enum { TELL_CPU = 'c', END_THREAD = 't', END_MAIN = 'm', THREADS = 3 };

static pid_t child;
static int line;
static struct process process;

static void *idle(void *unused)
{
    while (pause() != 0)
        ;
    return unused;
}

static void serve(int fd)
{
    pthread_t threads[THREADS];
    struct rusage used;
    prctl(PR_SET_NAME, "a) 1 2 3 4 5 6"); /* the name must not shift the fields of stat */
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    for (int i = 0; i < THREADS; i++)
        pthread_create(&threads[i], NULL, idle, NULL);
    for (char order; read(fd, &order, 1) == 1;) {
        if (order == END_THREAD) {
            pthread_cancel(threads[0]);
            pthread_join(threads[0], NULL);
        }
        getrusage(RUSAGE_SELF, &used);
        int64_t us = (used.ru_utime.tv_sec + used.ru_stime.tv_sec) * 1000000 +
                     used.ru_utime.tv_usec + used.ru_stime.tv_usec;
        if (write(fd, &us, sizeof(us)) < 0 || order == END_MAIN)
            syscall(SYS_exit, 0);
    }
    _exit(0);
}

static int64_t order(char what)
{
    int64_t us;
    ck_assert_int_eq(write(line, &what, 1), 1);
    ck_assert_int_eq(read(line, &us, sizeof(us)), sizeof(us));
    return us;
}

static void setup(void)
{
    int pair[2];
    ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM, 0, pair), 0);
    child = fork();
    if (child == 0)
        serve(pair[1]);
    close(pair[1]);
    line = pair[0];
    order(TELL_CPU);
    ck_assert(process_open(&process, child));
}

static void teardown(void)
{
    if (child != 0) {
        kill(child, SIGKILL);
        waitpid(child, NULL, 0);
    }
    process_close(&process);
}

TEST(a_process_is_identified_by_its_pid_and_its_cpu_time)
{
    static struct suspects s;
    process_suspects(child, &s);
    int64_t us = order(TELL_CPU);
    ck_assert_int_eq(process_identify(&s, us), child);
    ck_assert_int_eq(process_identify(&s, us + 1000000), 0);
    ck_assert_int_eq(process_identify(&s, 0), 0);
    s.v[s.n++] = s.v[0];
    ck_assert_int_eq(process_identify(&s, us), 0); /* ambiguous */
    bool is_shared = false;
    ck_assert(process_compare_network(child, &is_shared) && is_shared);
    ck_assert(!process_compare_network(-1, &is_shared));
}

TEST(a_stall_or_the_end_of_some_threads_is_no_exit)
{
    ck_assert(!process_is_exiting(&process));
    kill(child, SIGSTOP);
    waitpid(child, NULL, WUNTRACED);
    ck_assert(!process_is_exiting(&process));
    kill(child, SIGCONT);
    order(END_THREAD);
    ck_assert(!process_is_exiting(&process));
    order(END_MAIN);
    for (int i = 0; i < 50; i++, usleep(1000))
        ck_assert(!process_is_exiting(&process));
}

TEST(an_exit_is_seen_before_and_after_the_process_is_reaped)
{
    bool is_subscribed = process_subscribe(&process); /* from Linux 6.9 */
    struct pollfd fds[] = {{process.threads[0], POLLIN, 0}, {process.threads[1], POLLIN, 0}};
    ck_assert_int_eq(poll(fds, 2, 0), 0);
    kill(child, SIGKILL);
    if (is_subscribed)
        ck_assert_int_gt(poll(fds, 2, -1), 0);
    while (!process_is_exiting(&process))
        usleep(1000);
    waitpid(child, NULL, 0);
    child = 0;
    ck_assert(process_is_exiting(&process));
}

TEST(a_lack_of_descriptors_is_no_exit)
{
    struct rlimit before;
    getrlimit(RLIMIT_NOFILE, &before);
    setrlimit(RLIMIT_NOFILE, &(struct rlimit){0, before.rlim_max});
    bool is_exiting = process_is_exiting(&process);
    setrlimit(RLIMIT_NOFILE, &before);
    ck_assert(!is_exiting);
}

FIXTURE(.setup = setup, .teardown = teardown);

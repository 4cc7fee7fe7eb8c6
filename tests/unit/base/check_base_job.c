/* A job hands its result over, or can be abandoned at any moment. Names are resolved in such jobs.
 */
/* test: group=waiting load=50 jobs=quick,asan,tsan */
#include "hs_test.h"

#include "hearsay/job.h"
#include "hearsay/lookup.h"

#include <pthread.h>
#include <semaphore.h>
#include <unistd.h>

struct sum {
    struct hs_job job;
    int input, result;
};

static sem_t may_run, notified, freed;

static void setup(void)
{
    sem_init(&may_run, 0, 0);
    sem_init(&notified, 0, 0);
    sem_init(&freed, 0, 0);
}

static void run(struct hs_job *job)
{
    struct sum *s = (struct sum *)job;
    sem_wait(&may_run);
    s->result = s->input + 1;
}

static void notify(struct hs_job *job)
{
    HS_ASSERT(hs_job_is_done(job));
    sem_post(&notified);
}

static void fini(struct hs_job *job)
{
    struct sum *s = (struct sum *)job;
    HS_ASSERT(s->result == s->input + 1);
    sem_post(&freed);
}

static struct sum *start(int input)
{
    struct sum *s = hs_alloc(sizeof(*s));
    s->job = (struct hs_job){.name = "sum", .run = run, .notify = notify, .fini = fini};
    s->input = input;
    ck_assert_int_eq(hs_job_start(&s->job), 0);
    return s;
}

TEST(the_result_lasts_until_the_release)
{
    struct sum *s = start(6);
    ck_assert(!hs_job_is_done(&s->job));
    sem_post(&may_run);
    sem_wait(&notified);
    ck_assert(hs_job_is_done(&s->job) && s->result == 7);
    ck_assert_int_eq(sem_trywait(&freed), -1);
    hs_job_release(&s->job);
    sem_wait(&freed);
}

static struct sum *give(struct hs_worker *w, int input)
{
    struct sum *s = hs_alloc(sizeof(*s));
    s->job = (struct hs_job){.name = "sum", .run = run, .notify = notify, .fini = fini};
    s->input = input;
    hs_worker_start(w, &s->job);
    return s;
}

/* No address space has room for such a stack, which also stops a privileged process. */
static void forbid_threads(void)
{
    pthread_attr_t attributes;
    pthread_attr_init(&attributes);
    pthread_attr_setstacksize(&attributes, SIZE_MAX / 4);
    pthread_setattr_default_np(&attributes);
    pthread_attr_destroy(&attributes);
    ck_assert_ptr_null(hs_worker_create("refused"));
}

TEST(a_worker_runs_every_job_with_or_without_further_threads, .loops = 2)
{
    struct hs_worker *w = hs_worker_create("worker");
    if (_i == 1)
        forbid_threads();
    struct sum *sums[] = {give(w, 0), give(w, 1), give(w, 2)};
    hs_worker_release(w);
    for (int i = 0; i < 3; i++)
        sem_post(&may_run);
    for (int i = 0; i < 3; i++)
        sem_wait(&notified);
    for (int i = 0; i < 3; i++) {
        ck_assert_int_eq(sums[i]->result, i + 1);
        hs_job_release(&sums[i]->job);
        sem_wait(&freed);
    }
}

TEST(a_muted_job_ends_without_a_notification)
{
    struct sum *s = start(1);
    hs_job_mute(&s->job);
    sem_post(&may_run);
    while (!hs_job_is_done(&s->job))
        usleep(100);
    hs_job_release(&s->job);
    sem_wait(&freed);
    ck_assert_int_eq(sem_trywait(&notified), -1);
}

/* Even rounds abandon a hanging job. Odd rounds race with the job's end. */
TEST(an_abandoned_job_is_freed_once_and_notifies_nobody_later)
{
    for (int round = 0; round < 200; round++) {
        struct sum *s = start(round);
        if (round % 2 == 1) {
            sem_post(&may_run);
            usleep((useconds_t)round / 2);
        }
        hs_job_release(&s->job);
        bool was_notified = sem_trywait(&notified) == 0;
        if (round % 2 == 0) {
            ck_assert(!was_notified);
            sem_post(&may_run);
        }
        sem_wait(&freed);
        ck_assert(sem_trywait(&notified) == -1 && sem_trywait(&freed) == -1);
    }
}

/* These names need no name server. */
static const struct {
    const char *name, *ip;
} names[] = {{"127.1", "127.0.0.1"}, {"0:0::1", "::1"}, {"", NULL}};

TEST(a_look_up_is_collected_once, .loops = ROWS(names))
{
    struct hs_addresses found;
    struct hs_lookup *l = hs_lookup_begin(names[_i].name);
    ck_assert_ptr_nonnull(l);
    while (!hs_lookup_collect(&l, &found))
        usleep(100);
    ck_assert(l == NULL && !hs_lookup_collect(&l, &found));
    ck_assert((found.error == 0) == (names[_i].ip != NULL));
    ck_assert_uint_eq(found.n, names[_i].ip != NULL);
    ck_assert_pstr_eq(found.n > 0 ? found.ips[0] : NULL, names[_i].ip);
    hs_free(found.ips);
}

FIXTURE(.setup = setup, .timeout_s = 60);

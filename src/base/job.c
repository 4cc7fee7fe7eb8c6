/* job.c - a detached thread, and the reference count that it shares with its caller. */
#include "hearsay/job.h"

#include <pthread.h>

/* Protects every job's `notify`, and the workers. Jobs are rare, and a notification does not block.
 */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;

static void drop(struct hs_job *j)
{
    if (atomic_fetch_sub(&j->holders, 1) > 1)
        return;
    if (j->fini != NULL)
        j->fini(j);
    hs_free(j);
}

struct hs_worker {
    const char *name;
    pthread_cond_t has_work;
    struct hs_job *first; /* stays in the queue while it runs */
    bool is_released;
};

/* The caller holds the lock. */
static void finish(struct hs_job *j)
{
    atomic_store(&j->is_done, true);
    if (j->notify != NULL)
        j->notify(j);
}

static void *work(void *job)
{
    struct hs_job *j = job;
    pthread_setname_np(pthread_self(), j->name);
    j->run(j);
    pthread_mutex_lock(&lock);
    finish(j);
    pthread_mutex_unlock(&lock);
    drop(j);
    return NULL;
}

static int detach(void *(*run)(void *), void *arg)
{
    pthread_t thread;
    int err = pthread_create(&thread, NULL, run, arg);
    if (err == 0)
        pthread_detach(thread);
    return -err;
}

int hs_job_start(struct hs_job *j)
{
    atomic_init(&j->holders, 2);
    int err = detach(work, j);
    if (err != 0)
        hs_free(j);
    return err;
}

bool hs_job_is_done(const struct hs_job *j)
{
    return atomic_load(&j->is_done);
}

void hs_job_mute(struct hs_job *j)
{
    pthread_mutex_lock(&lock);
    j->notify = NULL;
    pthread_mutex_unlock(&lock);
}

void hs_job_release(struct hs_job *j)
{
    if (j == NULL)
        return;
    hs_job_mute(j);
    drop(j);
}

/* NULL once the worker is released and has no job. */
static struct hs_job *await_job(struct hs_worker *w)
{
    pthread_mutex_lock(&lock);
    while (w->first == NULL && !w->is_released)
        pthread_cond_wait(&w->has_work, &lock);
    struct hs_job *j = w->first;
    pthread_mutex_unlock(&lock);
    return j;
}

static void *serve(void *worker)
{
    struct hs_worker *w = worker;
    pthread_setname_np(pthread_self(), w->name);
    for (struct hs_job *j; (j = await_job(w)) != NULL; drop(j)) {
        j->run(j);
        pthread_mutex_lock(&lock);
        w->first = j->next;
        finish(j);
        pthread_mutex_unlock(&lock);
    }
    pthread_cond_destroy(&w->has_work);
    hs_free(w);
    return NULL;
}

struct hs_worker *hs_worker_create(const char *name)
{
    struct hs_worker *w = hs_alloc(sizeof(*w));
    if (w == NULL)
        return NULL;
    *w = (struct hs_worker){.name = name, .has_work = PTHREAD_COND_INITIALIZER};
    if (detach(serve, w) == 0)
        return w;
    hs_free(w);
    return NULL;
}

void hs_worker_start(struct hs_worker *w, struct hs_job *j)
{
    atomic_init(&j->holders, 2);
    pthread_mutex_lock(&lock);
    if (w->first == NULL || detach(work, j) != 0) {
        struct hs_job **end = &w->first;
        while (*end != NULL)
            end = &(*end)->next;
        j->next = NULL;
        *end = j;
        pthread_cond_signal(&w->has_work);
    }
    pthread_mutex_unlock(&lock);
}

void hs_worker_release(struct hs_worker *w)
{
    if (w == NULL)
        return;
    pthread_mutex_lock(&lock);
    w->is_released = true;
    pthread_cond_signal(&w->has_work);
    pthread_mutex_unlock(&lock);
}

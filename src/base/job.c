/* job.c - a detached thread, and the reference count that it shares with its caller. */
#include "hearsay/job.h"

#include <pthread.h>

/* Protects every job's `notify`. Jobs are rare, and a notification does not block. */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;

static void drop(struct hs_job *j)
{
    if (atomic_fetch_sub(&j->holders, 1) > 1)
        return;
    if (j->fini != NULL)
        j->fini(j);
    hs_free(j);
}

static void *work(void *job)
{
    struct hs_job *j = job;
    pthread_setname_np(pthread_self(), j->name);
    j->run(j);
    pthread_mutex_lock(&lock);
    atomic_store(&j->is_done, true);
    if (j->notify != NULL)
        j->notify(j);
    pthread_mutex_unlock(&lock);
    drop(j);
    return NULL;
}

int hs_job_start(struct hs_job *j)
{
    pthread_t thread;
    atomic_init(&j->holders, 2);
    int err = pthread_create(&thread, NULL, work, j);
    if (err == 0)
        pthread_detach(thread);
    else
        hs_free(j);
    return -err;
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

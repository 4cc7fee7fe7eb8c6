/* job.c - a reference count shared between the monitor and a detached thread. */
#include "job.h"

#include "hearsay/sync.h"

static void work(void *arg)
{
    struct job *j = arg;
    j->run(j);
    job_release(j);
}

bool job_start(struct job *j, const char *name, void (*run)(struct job *j))
{
    j->run = run;
    atomic_init(&j->holders, 2);
    if (hs_thread_begin(name, work, j) == 0)
        return true;
    hs_free(j);
    return false;
}

bool job_is_done(const struct job *j)
{
    return atomic_load(&j->holders) == 1;
}

void job_release(struct job *j)
{
    if (j == NULL || atomic_fetch_sub(&j->holders, 1) > 1)
        return;
    hs_free(j->result);
    hs_free(j);
}

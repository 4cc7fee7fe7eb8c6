/* job.h - a blocking call on a thread of its own, which the caller can abandon.
 *
 * A disk or a name server may hang, and such a call cannot be cancelled. The caller and the thread
 * therefore share the job, and the last of the two frees it. The job holds copies of its inputs.
 *
 * Threads: a job belongs to its caller. `run` owns the job's other data until hs_job_is_done().
 * Memory:  a job is the first member of a larger block from hs_alloc().
 */
#ifndef HEARSAY_JOB_H
#define HEARSAY_JOB_H

#include "hearsay/base.h"

#include <stdatomic.h>

struct hs_job {
    /* The caller sets these fields. The last two may be NULL. */
    const char *name; /* of the thread; a literal of at most 15 bytes */
    void (*run)(struct hs_job *j);
    /* Follows `run` on the job's thread, and may only wake another thread. Never runs after
     * hs_job_mute() or hs_job_release() has returned, so the caller may then close an eventfd. */
    void (*notify)(struct hs_job *j);
    void (*fini)(struct hs_job *j); /* frees the result, on either thread */

    atomic_int holders;
    atomic_bool is_done;
    struct hs_job *next; /* in a worker's queue */
};

/* Returns 0, or a negative errno after freeing the job. */
int hs_job_start(struct hs_job *j);
bool hs_job_is_done(const struct hs_job *j);
/* Cancels the call of `notify`. */
void hs_job_mute(struct hs_job *j);
/* Frees the job, now or when its thread ends. NULL is allowed. */
void hs_job_release(struct hs_job *j);

/* A standing thread, for jobs that must also run while the process can get no further thread. */
struct hs_worker;

/* `name` is as in a job. Returns NULL without memory or a thread. */
struct hs_worker *hs_worker_create(const char *name);
/* A job gets its own thread only while the worker is busy, because the worker's job may hang. If
 * there is no such thread, the job waits for the worker. The caller bounds that queue. */
void hs_worker_start(struct hs_worker *w, struct hs_job *j);
/* Does not wait. The thread ends after its last job. NULL is allowed. */
void hs_worker_release(struct hs_worker *w);

#endif

/* job.h - a blocking call on a thread of its own: a DNS lookup.
 *
 * The monitor polls a job until it is done. The monitor may also abandon a job that hangs; whoever
 * finishes with the job last frees it.
 */
#ifndef HEARSAY_MONITOR_JOB_H
#define HEARSAY_MONITOR_JOB_H

#include <stdatomic.h>
#include <stdbool.h>

/* The first member of a larger block from hs_alloc(). */
struct job {
    atomic_int holders;
    void (*run)(struct job *j);
    void *result; /* from hs_alloc(), or NULL; freed with the job */
};

/* False: there is no thread, and the job was freed. */
bool job_start(struct job *j, const char *name, void (*run)(struct job *j));
bool job_is_done(const struct job *j);
/* NULL is fine. */
void job_release(struct job *j);

#endif

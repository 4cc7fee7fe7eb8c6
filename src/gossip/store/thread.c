/* The store thread: takes the newest topology from the slot, and saves it until
 * that worked.
 *
 * Every save is flushed, also those nobody waits for: renaming an unflushed
 * file over a good one can leave an empty one after a power cut. What such
 * saves are spared is frequency: they wait until the last one is 100 ms old,
 * and newer topologies replace them meanwhile.
 */
#include "store_int.h"

#include "hearsay/file.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

enum {
    RETRY_MS = 1000,  /* after a failed save */
    HANG_MS = 2500,   /* clients get their error before a usual timeout of 5 s */
    REVIEW_MS = 5000, /* between searches for deleted files, which write nothing */
};

static int64_t clock_ms(void)
{
    return hs_clock().mono.ms;
}

/* ---- the owner's side ---- */

/* Makes `newer` stand for both jobs. Returns the topology that is no longer needed, or NULL. */
static struct hs_topo *merge(struct store_job *newer, const struct store_job *older)
{
    newer->sync = newer->sync || older->sync;
    if (newer->t != NULL)
        return older->t;
    newer->t = older->t;
    return NULL;
}

static void submit(struct hs_store *s, struct store_job job)
{
    job.is_pending = true;
    pthread_mutex_lock(&s->lock);
    struct hs_topo *replaced = merge(&job, &s->slot);
    s->slot = job;
    s->due_since_ms = s->due_since_ms != 0 ? s->due_since_ms : clock_ms();
    pthread_mutex_unlock(&s->lock);
    hs_topo_destroy(replaced);
    hs_wake_post(&s->wake);
}

void hs_store_submit(struct hs_store *s, struct hs_topo *t, uint64_t seq, bool sync)
{
    HS_ASSERT(t != NULL);
    submit(s, (struct store_job){.t = t,
                                 .current_epoch = t->current_epoch,
                                 .last_vote_epoch = t->last_vote_epoch,
                                 .seq = seq,
                                 .sync = sync});
}

void hs_store_submit_epochs(struct hs_store *s, uint64_t current, uint64_t last_vote, uint64_t seq)
{
    submit(s,
           (struct store_job){
               .current_epoch = current, .last_vote_epoch = last_vote, .seq = seq, .sync = true});
}

void hs_store_ask(struct hs_store *s, void (*run)(void *ctx), void *ctx)
{
    pthread_mutex_lock(&s->lock);
    HS_ASSERT(s->ask == NULL);
    s->ask = run;
    s->ask_ctx = ctx;
    pthread_mutex_unlock(&s->lock);
    hs_wake_post(&s->wake);
}

uint64_t hs_store_asked(const struct hs_store *s)
{
    return atomic_load_explicit(&s->asked, memory_order_acquire);
}

bool hs_store_hold_tasks(struct hs_store *s, int seconds)
{
    struct timespec until;
    clock_gettime(CLOCK_REALTIME, &until);
    until.tv_sec += seconds;
    return pthread_mutex_timedlock(&s->task_lock, &until) == 0;
}

void hs_store_release_tasks(struct hs_store *s)
{
    pthread_mutex_unlock(&s->task_lock);
}

uint64_t hs_store_saved(const struct hs_store *s)
{
    return atomic_load_explicit(&s->saved, memory_order_acquire);
}

uint64_t hs_store_failures(const struct hs_store *s)
{
    return atomic_load_explicit(&s->failures, memory_order_acquire);
}

bool hs_store_hangs(struct hs_store *s)
{
    pthread_mutex_lock(&s->lock);
    bool hangs = s->is_cache && s->due_since_ms != 0 && clock_ms() - s->due_since_ms > HANG_MS;
    pthread_mutex_unlock(&s->lock);
    return hangs;
}

int hs_store_error(struct hs_store *s, char *text, size_t n)
{
    bool hangs = hs_store_hangs(s);
    pthread_mutex_lock(&s->lock);
    snprintf(text, n, "%s", hangs ? "the disk does not respond" : s->reason);
    int error = hangs ? 0 : s->error;
    pthread_mutex_unlock(&s->lock);
    return error;
}

void hs_store_notify(struct hs_store *s, struct hs_wake *owner)
{
    s->owner = owner;
}

void hs_store_stop(struct hs_store *s)
{
    atomic_store_explicit(&s->stop, true, memory_order_release);
    hs_wake_force(&s->wake);
}

/* ---- the thread's side ---- */

static struct store_job take(struct hs_store *s)
{
    pthread_mutex_lock(&s->lock);
    struct store_job job = s->slot;
    s->slot = (struct store_job){.is_pending = false};
    pthread_mutex_unlock(&s->lock);
    return job;
}

/* A failed save goes back, unless a newer one came meanwhile. */
static void put_back(struct hs_store *s, struct store_job job)
{
    struct hs_topo *replaced = NULL;
    pthread_mutex_lock(&s->lock);
    if (s->slot.is_pending)
        replaced = merge(&s->slot, &job);
    else
        s->slot = job;
    pthread_mutex_unlock(&s->lock);
    hs_topo_destroy(replaced);
}

/* What the owner asked for, if it did. */
static void do_asked(struct hs_store *s)
{
    pthread_mutex_lock(&s->lock);
    void (*run)(void *ctx) = s->ask;
    void *ctx = s->ask_ctx;
    s->ask = NULL;
    pthread_mutex_unlock(&s->lock);
    if (run == NULL)
        return;
    pthread_mutex_lock(&s->task_lock);
    run(ctx);
    pthread_mutex_unlock(&s->task_lock);
    atomic_fetch_add_explicit(&s->asked, 1, memory_order_release);
    hs_wake_post(s->owner);
}

/* How long the slot's topology has yet to wait: 0 not at all, -1 there is none. */
static int due_in_ms(struct hs_store *s)
{
    pthread_mutex_lock(&s->lock);
    bool empty = !s->slot.is_pending, sync = s->slot.sync;
    pthread_mutex_unlock(&s->lock);
    if (empty)
        return -1;
    int64_t wait_ms = s->last_save_ms + STORE_COALESCE_MS - clock_ms();
    return sync || wait_ms < 0 ? 0 : (int)wait_ms;
}

/* Records the end of a save. True if the reason differs from the last one. */
static bool set_outcome(struct hs_store *s, int error, const char *reason)
{
    pthread_mutex_lock(&s->lock);
    s->due_since_ms = s->slot.is_pending || reason[0] != '\0' ? clock_ms() : 0;
    bool is_new = strcmp(reason, s->reason) != 0;
    snprintf(s->reason, sizeof(s->reason), "%s", reason);
    s->error = error;
    pthread_mutex_unlock(&s->lock);
    return is_new;
}

/* One log line per new reason: a full disk is retried every second for days. */
static void failed(struct hs_store *s, int err, const char *step)
{
    char reason[STORE_REASON_MAX];
    snprintf(reason, sizeof(reason), "%s: %s", step, strerror(-err));
    bool is_new = set_outcome(s, -err, reason);
    atomic_fetch_add_explicit(&s->failures, 1, memory_order_release); /* with its reason */
    if (is_new) {
        hs_log(HS_LOG_WARNING,
               "Cannot save %s (%s). The old file is intact; trying again every second. %s.",
               s->file.path, reason,
               s->is_cache ? "This member keeps working, but a restart loses what is unsaved"
                           : "Votes and epoch changes wait until the save succeeds");
    }
}

static void succeeded(struct hs_store *s, uint64_t seq)
{
    if (set_outcome(s, 0, ""))
        hs_log(HS_LOG_NOTICE, "Saved %s again.", s->file.path);
    atomic_store_explicit(&s->saved, seq, memory_order_release);
}

bool hs_store_flush(struct hs_store *s)
{
    struct store_job job = take(s);
    if (!job.is_pending)
        return true;
    const char *step;
    int err = store_save(s, &job, &step);
    s->last_save_ms = clock_ms();
    if (err != 0) {
        failed(s, err, step);
        put_back(s, job);
    } else {
        hs_topo_destroy(job.t);
        s->last = job;
        s->last.t = NULL;
        succeeded(s, job.seq);
    }
    hs_wake_post(s->owner);
    store_file_close_replaced(&s->file);
    return err == 0;
}

/* The deleted file is still open, so a save of the last epochs copies it to its path. A review
 * counts as a due save, because a stop must not wait for it either if the disk hangs. */
static void review_files(struct hs_store *s)
{
    pthread_mutex_lock(&s->lock);
    s->due_since_ms = s->due_since_ms != 0 ? s->due_since_ms : clock_ms();
    pthread_mutex_unlock(&s->lock);
    hs_files_review(s->file.path);
    if (s->is_drained)
        store_drain_mark(&s->file, true); /* the next review tries again */
    bool is_gone = s->last.is_pending && store_file_is_gone(&s->file);
    pthread_mutex_lock(&s->lock);
    bool saves = is_gone && !s->slot.is_pending;
    if (saves)
        s->slot = s->last;
    if (!s->slot.is_pending)
        s->due_since_ms = 0;
    pthread_mutex_unlock(&s->lock);
    if (saves)
        hs_log(HS_LOG_WARNING, "'%s' was deleted or replaced. Saving it again.", s->file.path);
    s->review_at = clock_ms() + REVIEW_MS;
}

static bool stopping(const struct hs_store *s)
{
    return atomic_load_explicit(&s->stop, memory_order_acquire);
}

static bool is_asked(struct hs_store *s)
{
    pthread_mutex_lock(&s->lock);
    bool is = s->ask != NULL;
    pthread_mutex_unlock(&s->lock);
    return is;
}

/* Until a submission or hs_store_stop() rings, or until the one in the slot has
 * waited long enough. */
static void sleep_until_due(struct hs_store *s)
{
    hs_doze_begin(&s->wake.doze);
    int wait_ms = due_in_ms(s);
    if (wait_ms < 0 && hs_files_are_kept())
        wait_ms = (int)hs_max(s->review_at - clock_ms(), 0);
    if (wait_ms != 0 && !is_asked(s) && !stopping(s))
        hs_wake_wait(&s->wake, wait_ms);
    hs_doze_end(&s->wake.doze);
}

/* Submissions do not end this: a broken disk is not asked more often because
 * the cluster is busy. Only hs_store_stop() does. */
static void sleep_before_retry(struct hs_store *s)
{
    int64_t end_ms = clock_ms() + RETRY_MS;
    for (int64_t left_ms = RETRY_MS; left_ms > 0 && !stopping(s); left_ms = end_ms - clock_ms()) {
        hs_doze_begin(&s->wake.doze);
        if (!stopping(s))
            hs_wake_wait(&s->wake, (int)left_ms);
        hs_doze_end(&s->wake.doze);
    }
}

void hs_store_run(struct hs_store *s)
{
    while (!stopping(s)) {
        do_asked(s);
        if (hs_files_are_kept() && clock_ms() >= s->review_at)
            review_files(s);
        if (due_in_ms(s) != 0)
            sleep_until_due(s);
        else if (!hs_store_flush(s))
            sleep_before_retry(s);
    }
    do_asked(s);
    if (hs_files_are_kept())
        review_files(s);
    hs_store_flush(s); /* what is left; if the disk refuses, it was logged */
}

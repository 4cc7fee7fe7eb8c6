/* saved_file.h - keeps a state file up to date, without ever waiting for the disk before the stop.
 *
 * The owner marks the file when its state changes, and steps the file in its loop. A step collects
 * the running save, and begins the next save when a mark is due. Times are monotonic milliseconds.
 *
 * Threads: a file and its callbacks belong to one thread.
 */
#ifndef HEARSAY_SAVED_FILE_H
#define HEARSAY_SAVED_FILE_H

#include "hearsay/buffer.h"
#include "hearsay/file.h"

struct hs_saved_file {
    /* The owner sets these fields, and zeroes the others. */
    const char *path; /* NULL: nothing is saved */
    struct hs_save_method method;
    int done_fd;      /* as for hs_save_begin() */
    int64_t gap_ms;   /* from the start of one save to the next */
    int64_t retry_ms; /* from a failure to the next save */
    /* Writes the file's text, and may mark the file for a later time. False skips this save. */
    bool (*write)(void *ctx, struct hs_buffer *text);
    /* Gets 0 or a negative errno, while `error` still has the previous outcome. A failed save is
     * repeated only if retry_ms is set. */
    void (*ended)(void *ctx, int err);
    void *ctx;

    struct hs_save *save; /* the running save, or NULL */
    int error;            /* the outcome of the last save */
    bool is_marked;
    int64_t due_at, paused_until;
};

/* Asks for a save at that time, unless one is due earlier. 0 means at once. */
void hs_saved_file_mark(struct hs_saved_file *f, int64_t at);
/* Returns when the next step is due, or INT64_MAX if only a mark or the end of a save needs one. */
int64_t hs_saved_file_step(struct hs_saved_file *f, int64_t now);
/* For the stop: saves a marked file at once, unless a retry is not due yet. Waits for the disk
 * until the deadline, and then abandons the save. */
void hs_saved_file_finish(struct hs_saved_file *f, hs_mono deadline);

#endif

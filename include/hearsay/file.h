/* file.h - writes a small file durably, on a short-lived thread.
 *
 * A slow or hung disk therefore never blocks the caller. The caller polls the save, and may
 * abandon a save that hangs. Run at most one save per path at a time.
 *
 * Threads: a struct hs_save belongs to the thread that began it.
 * Errors:  negative errno values.
 */
#ifndef HEARSAY_FILE_H
#define HEARSAY_FILE_H

#include "hearsay/base.h"

struct hs_save;

/* Replaces the file atomically. Copies the path and the text, and sets *out on success. When the
 * save has ended, its thread adds 1 to a duplicate of the eventfd `done_fd`, unless that is -1. */
int hs_save_begin(struct hs_save **out, const char *path, const char *text, size_t n, int done_fd);
/* The same, but overwrites a part of an existing file. That is faster, and not atomic. */
int hs_save_begin_at(struct hs_save **out, const char *path, size_t off, const char *text, size_t n,
                     int done_fd);
/* False while the save is running. Then *err is 0 if the text is on disk. */
bool hs_save_is_done(const struct hs_save *s, int *err);
/* Frees the save, now or when its thread ends. NULL is allowed. */
void hs_save_release(struct hs_save *s);

#endif

/* file.h - reads a small file, or replaces it durably, directly or on a short-lived thread.
 *
 * With a thread, a slow or hung disk never blocks the caller. The caller polls the save, and may
 * abandon a save that hangs. Run at most one save per path at a time.
 *
 * Threads: a struct hs_save belongs to the thread that began it.
 * Errors:  negative errno values.
 */
#ifndef HEARSAY_FILE_H
#define HEARSAY_FILE_H

#include "hearsay/base.h"

/* Reads the first `room` bytes of a file at most, and returns their number. Blocks. */
ssize_t hs_file_read(const char *path, char *text, size_t room);

/* Writes and syncs a temporary file with that suffix, renames it, and syncs the directory. Blocks.
 * The file gets exactly the given permissions, or the default ones if mode is 0. */
int hs_file_replace(const char *path, const char *suffix, const char *text, size_t n, mode_t mode);

struct hs_save;

/* Replaces the file atomically. Copies the path and the text, and sets *out on success. When the
 * save has ended, its thread adds 1 to a duplicate of the eventfd `done_fd`, unless that is -1. */
int hs_save_begin(struct hs_save **out, const char *path, const char *text, size_t n, int done_fd);
/* The same, with a mode as for hs_file_replace(). */
int hs_save_begin_with_mode(struct hs_save **out, const char *path, const char *text, size_t n,
                            mode_t mode, int done_fd);
/* The same, for a file whose old text must not outlast a failed save. A failure leaves the file
 * empty, which needs no free space, unless the file cannot be written at all. */
int hs_save_begin_or_empty(struct hs_save **out, const char *path, const char *text, size_t n,
                           mode_t mode, int done_fd);
/* The same, without forcing the text to disk: for a file that a reboot makes worthless. */
int hs_save_begin_unsynced(struct hs_save **out, const char *path, const char *text, size_t n,
                           mode_t mode, int done_fd);
/* Like hs_save_begin(), but overwrites part of an existing file: faster, and not atomic. */
int hs_save_begin_at(struct hs_save **out, const char *path, size_t off, const char *text, size_t n,
                     int done_fd);
/* True once, when the save has ended: *err is 0 if the text is on disk, and *s becomes NULL. */
bool hs_save_collect(struct hs_save **s, int *err);
/* For a shutdown: waits until the save has ended, at most until that time. NULL is allowed. */
void hs_save_wait(const struct hs_save *s, hs_mono until);
/* Frees the save, now or when its thread ends. NULL is allowed. */
void hs_save_release(struct hs_save *s);

#endif

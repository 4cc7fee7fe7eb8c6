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

/* Reads a state file at a start, like hs_file_read(). If the file is missing, the whole temporary
 * file of an interrupted save takes its place. */
ssize_t hs_file_load(const char *path, char *text, size_t room);

struct hs_save;

/* The zeroed method replaces the file atomically and durably. */
struct hs_save_method {
    mode_t mode; /* as for hs_file_replace() */
    /* For a file whose old text must not outlast a failed save. A failure leaves the file empty,
     * which needs no free space, unless the file cannot be written at all. */
    bool empties_on_failure;
    bool skips_sync; /* for a file that a reboot makes worthless */
    bool overwrites; /* an existing file at `off`: faster, and not atomic */
    size_t off;
};

/* Copies the path and the text, and sets *out on success. When the save has ended, its thread adds
 * 1 to the eventfd `done_fd`, unless that is -1. Release the save before closing the eventfd. */
int hs_save_begin(struct hs_save **out, const char *path, const char *text, size_t n,
                  struct hs_save_method method, int done_fd);
/* True once, when the save has ended: *err is 0 if the text is on disk, and *s becomes NULL. */
bool hs_save_collect(struct hs_save **s, int *err);
/* For a shutdown: waits until the save has ended, at most until that time. NULL is allowed. */
void hs_save_wait(const struct hs_save *s, hs_mono until);
/* Frees the save, now or when its thread ends. NULL is allowed. */
void hs_save_release(struct hs_save *s);

/* ---- files that another program deletes; any thread ---- */

enum { HS_FILE_LOSS_LEN = 256 };

/* From now on, the process keeps a copy of each file that it loads or saves. The working directory
 * has the absolute path `dir`, which must stay valid. Call before any thread starts. */
void hs_files_keep(const char *dir);
bool hs_files_are_kept(void);
/* Enters `dir` again if the working directory was deleted and `dir` has no state files, and writes
 * each missing file again. `lock_path` names the file whose lock shows that another node uses a
 * directory. Blocks. */
void hs_files_review(const char *lock_path);
/* What the last review could not repair, or "". */
void hs_files_loss(char text[HS_FILE_LOSS_LEN]);

#endif

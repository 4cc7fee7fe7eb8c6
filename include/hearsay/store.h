/* store.h - nodes.conf: its text, its file, and the thread that writes it.
 *
 * Text and topology convert into each other in pure functions. The file is locked against other
 * processes, and replaced atomically: a temporary file in the same directory, written, fsynced,
 * locked, renamed over the old one, and the directory fsynced. Only the two epochs can also be
 * overwritten in place.
 *
 * Threads: the pure functions anywhere. A struct hs_store belongs to the owner (hs_store_submit,
 *          hs_store_saved, hs_store_ask) and to its own thread (hs_store_run); the two share a
 *          one-entry queue, in which the newest topology wins.
 */
#ifndef HEARSAY_STORE_H
#define HEARSAY_STORE_H

#include "hearsay/base.h"
#include "hearsay/sync.h"
#include "hearsay/topo.h"

/* ---- text, pure ---- */

struct hs_conf_error {
    uint32_t line;  /* 1-based; 0 if the error concerns the whole file */
    char text[256]; /* what is wrong, and with which field */
};

/* Parses the format of Redis 4.0 to 8 and Valkey 8 and 9. Returns NULL and fills *err if
 * information would be lost, as with a truncated file or a missing vars line.
 * - If only the end of the last line is missing, the node counts as having voted in this epoch.
 * - Unknown address fields and vars are kept. Unknown flags are dropped.
 * - On success, err->text lists what was dropped or repaired.
 * - now_ms replaces the file's timestamps, as in Redis.
 * - A master that is only named by its replica gets no flags and no address.
 * - The result may have more nodes than the caller's node table holds. */
struct hs_topo *hs_nodesconf_parse(const char *text, size_t n, int64_t now_ms,
                                   struct hs_conf_error *err);

/* Formats t as Redis 7.2 does, which 7.0, 7.4 and Valkey 8 also load. Newer fields appear only for
 * nodes that announce them. Omits nodes in handshake. Node indices in t must be valid. Returns a
 * NUL-terminated text of *n bytes from hs_alloc(), or NULL if out of memory. */
char *hs_nodesconf_text(const struct hs_topo *t, size_t *n);

/* ---- the file ---- */

struct hs_store;

/* Locks and reads the file. *boot is NULL if the file is missing or empty. On failure, returns NULL
 * with a message in `why`, and *exit_code 2 (lock, permissions) or 1 (content). */
struct hs_store *hs_store_open(const char *path, int64_t now_ms, struct hs_topo **boot, char *why,
                               size_t why_n, int *exit_code);

/* The same for a file that is only a cache, as in a fleet. A damaged file is renamed to
 * PATH.damaged with a warning, and the disk may be full or read-only. */
struct hs_store *hs_store_open_cache(const char *path, int64_t now_ms, struct hs_topo **boot,
                                     char *why, size_t why_n, int *exit_code);

/* Why the opened file gave no state. HS_STORE_INTACT includes a missing file, unless the node that
 * has lost the file was drained. */
enum hs_store_finding { HS_STORE_INTACT, HS_STORE_EMPTIED, HS_STORE_DAMAGED, HS_STORE_ONLY_DRAIN };
enum hs_store_finding hs_store_found(const struct hs_store *s);
/* Whether the last save was of a drained node, even if nodes.conf has since been lost. Blocks. */
bool hs_store_has_drain_mark(const struct hs_store *s);

/* Owner thread: queues a save with the seq of HS_ACT_SAVE, and takes ownership of t. The save
 * replaces any queued save, and inherits its sync flag. Every save is flushed, but a save without
 * sync may wait until 100 ms after the previous save. */
void hs_store_submit(struct hs_store *s, struct hs_topo *t, uint64_t seq, bool sync);
/* Owner: a synchronous save of the last submitted topology with these epochs. Its cost does not
 * depend on the number of nodes, except when an epoch gains a digit. */
void hs_store_submit_epochs(struct hs_store *s, uint64_t current, uint64_t last_vote, uint64_t seq);
/* Owner: the newest seq that is durable. */
uint64_t hs_store_saved(const struct hs_store *s);
/* Saves that failed since start. */
uint64_t hs_store_failures(const struct hs_store *s);
/* Whether a save of a cache is so late that nobody should wait for it. Always false otherwise. */
bool hs_store_hangs(struct hs_store *s);
/* The cause of the last save's failure, or "" if it succeeded. A hanging save counts as failed.
 * Returns the errno of a save that has ended, or 0. */
int hs_store_error(struct hs_store *s, char *text, size_t n);

/* Owner thread: runs other blocking disk work on the store thread, between saves. Do not call again
 * until hs_store_asked() has counted the task. */
void hs_store_ask(struct hs_store *s, void (*run)(void *ctx), void *ctx);
/* The number of completed hs_store_ask() tasks. */
uint64_t hs_store_asked(const struct hs_store *s);
/* Any thread: waits for a running task, and keeps later ones waiting until the same thread calls
 * hs_store_release_tasks(). False, without a hold, if the task still runs after `seconds`. */
bool hs_store_hold_tasks(struct hs_store *s, int seconds);
void hs_store_release_tasks(struct hs_store *s);

/* Sets the wake-up that follows each save or task. Call before submitting either. */
void hs_store_notify(struct hs_store *s, struct hs_wake *owner);

/* Runs the queued save before the store thread starts. On false, that thread will retry. */
bool hs_store_flush(struct hs_store *s);
/* The store thread's loop. Retries a failed save every second, and logs each new cause once. After
 * hs_store_stop(), writes any queued save and returns. */
void hs_store_run(struct hs_store *s);
void hs_store_stop(struct hs_store *s);
void hs_store_close(struct hs_store *s);

#endif

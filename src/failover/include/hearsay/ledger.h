/* ledger.h - keeps a lease grantor's promises on disk, so that a revocation survives a restart.
 *
 * A promotion waits for this file. A save is therefore one write in place and one fdatasync, which
 * needs no journal commit, on a short-lived thread. The file has two slots that are written in
 * turn, so a torn write leaves the previous slot valid.
 *
 * Threads: the caller serializes all calls, and all other calls on the grantor. Only open and
 *          close may block.
 * Errors:  log lines and hs_ledger_error(). While saves fail, the grantor confirms no revocation.
 */
#ifndef HEARSAY_LEDGER_H
#define HEARSAY_LEDGER_H

#include "hearsay/lease.h"

struct hs_ledger;

/* Restores the file's promises into the grantor, which must outlive the ledger. The end of each
 * save adds 1 to the eventfd `wake_fd`. NULL: out of memory. */
struct hs_ledger *hs_ledger_open(const char *path, struct hs_lease_grantor *grantor, int wake_fd,
                                 hs_mono now);
/* Abandons a running save. NULL is allowed. */
void hs_ledger_close(struct hs_ledger *l);
/* Call it after each wake-up, and when the grantor has unsaved promises. The first call creates the
 * file. A failed save is repeated after a second. True: promises have just been confirmed. */
bool hs_ledger_step(struct hs_ledger *l, hs_mono now);
/* The errno of the last save; 0 if it succeeded. */
int hs_ledger_error(const struct hs_ledger *l);

#endif

/* terms_file.h - the terms of a server's current lease, on disk.
 *
 * After a crash, the next agent needs them to end the lease, and so to reopen the ports at once.
 * The file holds the text of the DISARM request. Its FENCED_MS is nonzero for `is_open`, and its
 * NUMBER for `is_fenced`. Release 1.2.1 writes 0 for both, and release 1.3 for NUMBER.
 */
#ifndef HEARSAY_AGENT_TERMS_FILE_H
#define HEARSAY_AGENT_TERMS_FILE_H

#include "hearsay/conf.h"
#include "hearsay/file.h"
#include "hearsay/lease.h"

enum { TERMS_PATH_LEN = HS_PATH_MAX + 16 };

void terms_file_path(const struct hs_conf *c, uint16_t port, char path[TERMS_PATH_LEN]);
/* False if the file is missing. Also false, with a warning, if it is damaged or unreadable. Blocks.
 */
bool terms_file_read(const char *path, struct hs_lease_saved *out);
/* Like hs_save_begin(). */
int terms_file_write(struct hs_save **out, const char *path, const struct hs_node_id *self,
                     const struct hs_lease_saved *saved, int done_fd);

#endif

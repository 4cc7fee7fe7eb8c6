/* descriptors.h - lets all ports share the open files, and keeps a reserve for the node itself.
 *
 * The kernel hands out the lowest free descriptor. A client's descriptor thus tells how many files
 * are open, and no port needs a quota that another port cannot use. Each port may exceed the
 * ceiling for a few clients, so that an operator and a heartbeat always get in.
 *
 * Threads: any, once the ceiling is set.
 */
#ifndef HEARSAY_DESCRIPTORS_H
#define HEARSAY_DESCRIPTORS_H

#include <stdbool.h>
#include <stdint.h>

enum { HS_DESCRIPTORS_PER_PORT = 16 }; /* the clients that a port has even above the ceiling */

/* Call before the threads start. Without this call, there is no ceiling. */
void hs_descriptors_set_ceiling(int ceiling);
/* Whether a port that has `clients_n` other clients may keep this client's descriptor. The health
 * report shows refusals that last (retry.h). */
bool hs_descriptors_admit(int fd, uint32_t clients_n);

#endif

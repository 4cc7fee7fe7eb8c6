/* core_checkpoint.h - the core's part of a checkpoint (docs/internals/fleet.md). The rules of
 * core.h for threads, errors and memory apply.
 *
 * What the next process gets after a planned restart:
 * - From the core's part: each member's record, state and deadlines (suspicion, service-hold-time,
 *   grace and reaping), the bans, the contacts, and this member's health score and hold. The first
 *   snapshot already has the restored members, so they cause no events.
 * - From the other parts: the topology builder's knowledge (topo_builder/checkpoint.c), refused
 *   registrations (consul/absences.c), and the warning dns-overflow (dns/overflow.c).
 * - From files that also outlast a crash: the ID, tags, drain, registrations, TTL reports and probe
 *   results. The results include the time for which a check has been critical, without the
 *   downtime.
 * - From systemd's descriptor store: the listening sockets, with their waiting queries.
 *
 * The next process finds these again: links, the choice of an address, the resolved addresses of
 * checks, observers' reports, and the 10 s before an answer returns to one zone. These are lost:
 * connections, open asks, counters, past events, CONFIG SET, recent recoveries, and the problem
 * registration-contested.
 */
#ifndef HEARSAY_CORE_CHECKPOINT_H
#define HEARSAY_CORE_CHECKPOINT_H

#include "hearsay/core.h"
#include "hearsay/wire_checkpoint.h"

/* False unless the node stops for a planned restart, and all its members have records and no slots.
 * Also false if an entry did not fit. */
bool hs_core_checkpoint(const struct hs_core *c, struct hs_checkpoint_writer *w);
/* Call before the first step, with a checkpoint from the same monotonic clock. `scratch` must suit
 * a step, and its contents are discarded. Returns false, and changes nothing, if the checkpoint is
 * malformed, belongs to another node or fleet, or is older than its grace. */
bool hs_core_restore(struct hs_core *c, struct hs_checkpoint_reader r, struct hs_actions *scratch);
/* Call before the first step, if the previous process has left a checkpoint, even an invalid one.
 */
void hs_core_follow_restart(struct hs_core *c);

#endif

/* missed.c - the event +missed, which connects the owner to the journal.
 */
#include "daemon_int.h"

#include <inttypes.h>
#include <stdio.h>

/* On the owner's thread. */
void daemon_tell_missed(void *events, const char *publisher, uint64_t n)
{
    char count[24];

    snprintf(count, sizeof(count), "%" PRIu64, n);
    const struct hs_log_field fields[] = {{"node", publisher}, {"n", count}};
    hs_events_tell_fields(events, HS_EVENTS_MISSED, fields, 2);
}

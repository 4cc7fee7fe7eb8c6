/* absences.h - the instances and checks that are missing because their registration was refused.
 *
 * Some clients hide a refusal, so the node reports it as a problem. The problem ends when that ID
 * is registered or deregistered, or when no client has tried for ABSENCE_MS. Pure.
 */
#ifndef ABSENCES_H
#define ABSENCES_H

#include "hearsay/base.h"
#include "hearsay/wire_checkpoint.h"

enum {
    ABSENCES_MAX = 8,
    ABSENCE_MS = 10 * 60 * 1000, /* long enough to be seen after a deployment */
    ABSENCE_TEXT_SIZE = 384,
};

/* Starts zeroed. A further absence replaces the oldest. */
struct absences {
    struct absence {
        uint64_t subject;
        int64_t until_ms; /* mono; 0 for a free entry */
        char text[ABSENCE_TEXT_SIZE];
    } v[ABSENCES_MAX];
};

/* Notes why the registration of an "instance" or a "check" was refused. NULL ends its absence. */
void absences_note(struct absences *all, const char *kind, const char *id, const char *why,
                   hs_mono now);
/* The text of the latest absence, or "". */
const char *absences_latest(const struct absences *all, hs_mono now);
void absences_checkpoint(const struct absences *all, const struct hs_node_id *self,
                         struct hs_checkpoint_writer *w);
void absences_restore(struct absences *all, struct hs_checkpoint_reader r);

#endif

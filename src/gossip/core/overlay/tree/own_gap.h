/* own_gap.h - decides whether a loss is this member's own gap, which closes its subscribers. Pure.
 *
 * A Redis client knows no +missed, and reloads its state after a close. A loss at the publisher
 * reaches all members at once, so closing for it would make a whole fleet reconnect and reload. A
 * member therefore needs evidence that the loss is its own: either it was away itself, or a
 * neighbour had the messages while the publisher was present.
 */
#ifndef HEARSAY_CORE_OWN_GAP_H
#define HEARSAY_CORE_OWN_GAP_H

#include <stdbool.h>

/* An absence explains the losses of this time after its end. Neighbours reveal them in seconds. */
enum { ABSENCE_ECHO_MS = 30000 };

struct gap_facts {
    bool is_counted;           /* otherwise the loss is only possible */
    bool was_absent;           /* this member was cut off, or its process stalled */
    bool is_witnessed;         /* a neighbour had the lost messages (tree_witness.c) */
    bool publisher_was_absent; /* then the witness may have been isolated with the publisher */
};

static inline bool gap_is_own(struct gap_facts f)
{
    return f.is_counted && (f.was_absent || (f.is_witnessed && !f.publisher_was_absent));
}

#endif

/* wire_marks.h - the marks by which hearsayd nodes recognize each other in a full header.
 * Part of wire.h, which states the rules for threads, errors and memory.
 *
 * The marks occupy header bytes 2216 to 2223. Valkey proposes a checksum there, and would drop a
 * frame with any other non-zero content. Such a peer gets the marks "folded" into HS_OFF_FOLDED.
 */
#ifndef HEARSAY_WIRE_MARKS_H
#define HEARSAY_WIRE_MARKS_H

#include "hearsay/wire_mesh.h"

/* All fields are zero for a sender that has not shown itself as hearsayd. */
struct hs_marks {
    uint32_t tags_stamp; /* as at HS_OFF_TAGS_STAMP; 0 if folded */
    uint8_t abilities;   /* as at HS_OFF_ABILITIES */
    uint8_t mesh;        /* enum hs_wire_mesh */
    bool is_hearsay;
};

_Static_assert(sizeof(struct hs_marks) == 8, "every heartbeat returns it often, in one register");

/* Reads the marks of a full header, folded or not. A checksum is not mistaken for marks. */
struct hs_marks hs_wire_marks(const uint8_t *header);

/* Folds the marks of a header without a cluster name, and clears bytes 2216 to 2223. Drops the tags
 * stamp, and limits HS_OFF_MEMBER_MS to 24 bits. */
void hs_wire_fold_marks(uint8_t *header);

/* The values at HS_OFF_MEMBER_MS and HS_OFF_PUBLISH_END, without any folded marks. */
uint32_t hs_wire_member_ms(const uint8_t *header);
uint64_t hs_wire_publish_end(const uint8_t *header);

#endif

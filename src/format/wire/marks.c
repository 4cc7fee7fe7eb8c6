/* marks.c - reads and folds hearsayd's marks in a full header. */
#include "wire_int.h"

#include <string.h>

enum {
    MARKS_LEN = 8,
    UNNAMED_ABILITIES = HS_ABLE_SLOTLESS | HS_ABLE_STREAMS | HS_ABLE_STREAMING,
    /* The byte at HS_OFF_FOLDED: these flags, two bits of enum hs_wire_mesh, and the abilities. */
    FOLDED = 0x80,
    FOLDED_READS_ASKS = 0x40,
    FOLDED_MESH_SHIFT = 4,
    FOLDED_MEMBER_MS_MAX = 0xffffff, /* 4.6 hours; the next unfolded header has the full value */
};
_Static_assert(HS_OFF_READS_FOLDED + MARKS_LEN == HS_OFF_MESH + 1, "the marks are contiguous");

static bool is_folded(const uint8_t *header)
{
    return (header[HS_OFF_FOLDED] & FOLDED) != 0 && hs_get64(header + HS_OFF_READS_FOLDED) == 0;
}

/* About one checksum in 10^8 has the form of an unnamed node's marks. The next header corrects such
 * a mistake. A node with a cluster name uses more bits, but its name identifies it. */
static bool has_unfolded_marks(const uint8_t *header)
{
    if (hs_get32(header + HS_OFF_CLUSTER_NAME) != 0 || hs_get64(header + HS_OFF_MEMBERS) != 0)
        return true;
    return hs_get64(header + HS_OFF_READS_FOLDED) != 0 && header[HS_OFF_READS_FOLDED] <= 1 &&
           header[HS_OFF_FLEET] == 0 && (header[HS_OFF_ABILITIES] & ~UNNAMED_ABILITIES) == 0 &&
           header[HS_OFF_MESH] <= HS_MESH_SPARSE;
}

struct hs_marks hs_wire_marks(const uint8_t *header)
{
    if (is_folded(header))
        return (struct hs_marks){.abilities = header[HS_OFF_FOLDED] & UNNAMED_ABILITIES,
                                 .mesh = header[HS_OFF_FOLDED] >> FOLDED_MESH_SHIFT & 3,
                                 .is_hearsay = true};
    if (!has_unfolded_marks(header))
        return (struct hs_marks){0};
    return (struct hs_marks){.tags_stamp = hs_get32(header + HS_OFF_TAGS_STAMP),
                             .abilities = header[HS_OFF_ABILITIES],
                             .mesh = header[HS_OFF_MESH],
                             .is_hearsay = true};
}

void hs_wire_fold_marks(uint8_t *header)
{
    if (hs_get32(header + HS_OFF_MEMBER_MS) > FOLDED_MEMBER_MS_MAX)
        hs_put32(header + HS_OFF_MEMBER_MS, FOLDED_MEMBER_MS_MAX);
    header[HS_OFF_FOLDED] = (uint8_t)(FOLDED | header[HS_OFF_MESH] << FOLDED_MESH_SHIFT |
                                      (header[HS_OFF_ABILITIES] & UNNAMED_ABILITIES));
    header[HS_OFF_FOLDED] |= header[HS_OFF_READS_ASKS] == 1 ? FOLDED_READS_ASKS : 0;
    header[HS_OFF_READS_ASKS] = 0;
    memset(header + HS_OFF_READS_FOLDED, 0, MARKS_LEN);
}

uint32_t hs_wire_member_ms(const uint8_t *header)
{
    uint32_t ms = hs_get32(header + HS_OFF_MEMBER_MS);

    return is_folded(header) ? ms & FOLDED_MEMBER_MS_MAX : ms;
}

uint64_t hs_wire_publish_end(const uint8_t *header)
{
    return (uint64_t)hs_wire_member_ms(header) << 32 | hs_get32(header + HS_OFF_PUBLISH_END + 4);
}

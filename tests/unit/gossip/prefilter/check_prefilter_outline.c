/* An outline yields its frame from any offset and up to any limit. */
/* test: group=compute jobs=quick,asan */
#include "hearsay/prefilter.h"
#include "hs_test.h"

#include <signal.h>

TEST(every_part_of_the_frame_can_be_assembled)
{
    static const char frame[] = "abcdefgh";
    char memory[] = "defgh.a.bc";
    struct hs_outline o = {0};

    hs_prefilter_outline_add(&o, memory + 6, 1);
    hs_prefilter_outline_add(&o, memory, 0);
    hs_prefilter_outline_add(&o, memory + 8, 2);
    hs_prefilter_outline_add(&o, memory, 5);
    ck_assert_uint_eq(o.pieces_n, 3);
    for (size_t skip = 0; skip <= 8; skip++) {
        for (size_t max = 0; max <= 9; max++) {
            struct iovec pieces[HS_OUTLINE_PIECES];
            uint8_t got[10] = {0};
            size_t len =
                hs_prefilter_assemble(pieces, hs_prefilter_gather(&o, skip, pieces), got, max);
            ck_assert_uint_eq(len, max < 8 - skip ? max : 8 - skip);
            ck_assert_int_eq(hs_prefilter_gather(&o, skip, pieces),
                             (skip < 1) + (skip < 3) + (skip < 8));
            ck_assert_mem_eq(got, frame + skip, len);
            ck_assert_uint_eq(got[len], 0);
        }
    }
}

TEST(one_piece_too_many_is_a_bug, .signal = SIGABRT)
{
    struct hs_outline o = {.pieces_n = HS_OUTLINE_PIECES};

    hs_prefilter_outline_add(&o, &o, 1);
}

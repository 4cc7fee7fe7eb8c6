/* Any bytes are ignored as a part, or extend the parts so far. A delta of a long base stays in
 * bounds. */
#include "hearsay/base.h"
#include "hearsay/deltas.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
    static const char zeros[HS_DEFINITIONS_PUBLIC_MAX];
    static struct hs_field_buffer whole;
    struct hs_fields input = {(const char *)data, (const char *)data + n};
    for (size_t before = 0; before < sizeof(zeros); before += HS_DEFINITIONS_PART_MAX) {
        struct hs_buffer got = {0};
        hs_buffer_put(&got, zeros, before);
        enum hs_parts_step step = hs_parts_take(&got, input);
        HS_ASSERT((got.n > before) == (step >= HS_PARTS_MORE));
        HS_ASSERT(got.n <= HS_DEFINITIONS_PUBLIC_MAX);
        hs_buffer_free(&got);
    }
    if (hs_deltas_base(input) != 0 &&
        hs_deltas_apply(&whole, (struct hs_fields){zeros, zeros + sizeof(zeros)}, input))
        HS_ASSERT(whole.n <= HS_DEFINITIONS_PUBLIC_MAX);
    return 0;
}

/* Any bytes are refused as a delta, or give definitions that their own delta restores. */
#include "hearsay/base.h"
#include "hearsay/deltas.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);

static const char base_fields[] = "service=web\0id=a\0port=80\0tag=blue\0check=a\0"
                                  "service=Api\0id=b\0port=81\0"
                                  "service=db\0id=c\0port=82\0maintenance=m";

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
    static struct hs_field_buffer whole, again;
    struct hs_fields f = {base_fields, base_fields + sizeof(base_fields)};
    struct hs_fields delta = {(const char *)data, (const char *)data + n};
    if (hs_deltas_base(delta) == 0 || !hs_deltas_apply(&whole, f, delta) ||
        hs_definitions_check_buffer(&whole) != NULL)
        return 0;
    struct hs_definitions *base = hs_definitions_create(f);
    struct hs_definitions *all = hs_definitions_create(hs_fields_of(&whole));
    HS_ASSERT(base != NULL);
    HS_ASSERT(all != NULL);
    hs_deltas_write(&again, base, all);
    HS_ASSERT(hs_deltas_apply(&whole, f, hs_fields_of(&again)));
    HS_ASSERT(hs_fields_equal(hs_fields_of(&whole), all->fields));
    hs_definitions_drop(base);
    hs_definitions_drop(all);
    return 0;
}

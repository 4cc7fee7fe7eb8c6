/* Any bytes from a peer, as a list, a summary or definitions, are refused or can be written again.
 */
#include "hearsay/base.h"
#include "hearsay/definitions.h"

#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);

static void take_definitions(struct hs_fields f)
{
    static struct hs_field_buffer public;
    if (hs_definitions_check(f) != NULL)
        return;
    struct hs_definitions *d = hs_definitions_create(f);
    HS_ASSERT(d->n <= HS_INSTANCES_MAX && d->checks_n <= HS_CHECKS_MAX);
    hs_fields_clear(&public);
    hs_definitions_put_public(&public, d->fields);
    HS_ASSERT(hs_definitions_check_buffer(&public) == NULL);
    hs_definitions_drop(d);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
    const char *bytes = (const char *)data, *text = hs_services_from_wire(bytes, n);
    char copy[HS_SERVICES_SIZE] = "";
    struct hs_services_summary summary, again;
    take_definitions((struct hs_fields){bytes, bytes + n});
    if (text == NULL)
        return 0;
    if (hs_services_read_summary(text, &summary)) {
        hs_services_put_summary(copy, &summary);
        HS_ASSERT(strcmp(copy, text) == 0 || summary.n > HS_NARROW_CHECKS_MAX);
        HS_ASSERT(hs_services_read_summary(copy, &again) && again.n == summary.n);
        for (uint32_t i = 0; i < again.n; i++)
            HS_ASSERT(again.results[i] == summary.results[i] ||
                      (again.results[i] == HS_CHECK_UNNAMED &&
                       hs_services_is_critical(summary.results[i])));
    }
    for (struct hs_service s; hs_services_next(&text, &s);)
        hs_services_append(copy, &s);
    HS_ASSERT(hs_services_valid(copy, sizeof(copy)));
    return 0;
}

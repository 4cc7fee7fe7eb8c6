/* Any report gives a printable output. For a valid report, that is the end of what Jansson reads.
 */
#include "abridger.h"

#include "hearsay/base.h"

#include <jansson.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);

static void take(struct abridger *a, const char *bytes, size_t n)
{
    for (size_t i = 0; i < n; i++)
        abridger_step(a, (uint8_t)bytes[i]);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
    static const char head[] = "{\"Status\": \"passing\", \"Output\": ";
    char text[HS_OUTPUT_SIZE], expected[HS_OUTPUT_SIZE];
    struct abridger a = {0};
    struct hs_output whole = {0};
    take(&a, head, strlen(head));
    take(&a, (const char *)data, n);
    hs_output_text(&a.output, text);
    for (const char *p = text; *p != '\0'; p += strspn(p, "\n\t")) {
        HS_ASSERT(hs_is_printable(p, strcspn(p, "\n\t")));
        p += strcspn(p, "\n\t");
    }
    json_t *value = json_loadb((const char *)data, n, JSON_DECODE_ANY | JSON_ALLOW_NUL, NULL);
    if (json_is_string(value)) {
        hs_output_add(&whole, json_string_value(value), json_string_length(value));
        HS_ASSERT(strcmp(text, hs_output_text(&whole, expected)) == 0);
    }
    json_decref(value);
    return 0;
}

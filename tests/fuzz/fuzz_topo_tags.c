/* Any bytes are refused or are a set of tags, and every change of a set leaves a set. */
#include "hearsay/base.h"
#include "hearsay/tags.h"

#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);

/* The input is a set, a NUL, and then either another set or the key and value of one tag. */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
    const char *first = (const char *)data;
    char tags[HS_TAGS_SIZE] = "";
    if (n == 0 || !hs_tags_valid(first, n))
        return 0;
    HS_ASSERT(hs_tags_put_all(tags, first) == HS_TAGS_OK);
    HS_ASSERT(strcmp(tags, first) == 0);

    const char *rest = first + strlen(first) + 1;
    size_t rest_n = n - (size_t)(rest - first), key_n = rest_n / 3;
    struct hs_tag tag = {rest, rest + key_n, key_n, rest_n - key_n};
    if (hs_tags_valid(rest, rest_n)) {
        hs_tags_keep_common(tags, rest);
        HS_ASSERT(hs_tags_put_all(tags, rest) == HS_TAGS_OK);
        HS_ASSERT(strcmp(tags, rest) == 0);
        hs_tags_drop_all(tags, rest);
        HS_ASSERT(tags[0] == '\0');
    } else if (hs_tags_put(tags, &tag) == HS_TAGS_OK) {
        HS_ASSERT(hs_tags_valid(tags, sizeof(tags)));
        HS_ASSERT(hs_tags_have(tags, &tag));
    } else {
        HS_ASSERT(strcmp(tags, first) == 0);
    }
    return 0;
}

/* Any parameters, one KEY=VALUE to a line, give an error or a view. A search that is cached, or
 * that takes many calls, gives the same view as a fresh search. */
#include "sample_fleet.h"

#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);

static void compare_searches(const struct hs_view_source *cached, const struct hs_view_query *q)
{
    struct hs_buffer first = {.p = NULL}, second = {.p = NULL};
    struct hs_view_source fresh = *cached;
    fresh.cache = hs_view_cache_create();
    fresh.search_max = SIZE_MAX;
    HS_ASSERT(hs_view_put(&first, &fresh, q));
    for (int calls_n = 1; !hs_view_put(&second, cached, q); calls_n++)
        HS_ASSERT(calls_n < SAMPLE_MEMBERS * HS_VIEW_WORDS_MAX);
    HS_ASSERT(first.n == second.n && memcmp(first.p, second.p, first.n) == 0);
    HS_ASSERT(first.p[0] == '{' && first.p[first.n - 1] == '}');
    hs_view_cache_destroy(fresh.cache);
    hs_buffer_free(&first);
    hs_buffer_free(&second);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
    static struct sample_fleet fleet;
    struct hs_view_query q = {.filter = NULL};
    const char *error = NULL;
    char *text = calloc(n + 1, 1), *rest = text;
    HS_ASSERT(text != NULL);
    memcpy(text, data, n);
    if (fleet.topo == NULL)
        sample_fleet_init(&fleet);
    for (char *value; error == NULL && (value = strsep(&rest, "\n")) != NULL;) {
        const char *key = strsep(&value, "=");
        error = hs_view_query_set(&q, key, value);
    }
    fleet.source.search_max = 1 + n % 200;
    if (error == NULL)
        compare_searches(&fleet.source, &q);
    free(text);
    return 0;
}

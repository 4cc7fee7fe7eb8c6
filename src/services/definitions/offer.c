/* offer.c - turns this node's instances and results into the text of its record.
 *
 * A plain list is announced whenever it says everything, so such a node sends no definitions.
 * Otherwise the record has a summary.
 */
#include "hearsay/offer.h"

#include <string.h>

/* Ends before the first instance that a plain list cannot hold. */
static void put_plain(char list[HS_SERVICES_SIZE], const struct hs_definitions *all,
                      const uint16_t *results)
{
    size_t names_n = 0;
    list[0] = '\0';
    for (uint32_t i = 0; i < all->n && i < HS_SERVICES_MAX; i++) {
        const struct hs_definition *d = &all->v[i];
        struct hs_service s = {.port = d->port, .result = hs_definition_result(d, results)};
        const char *key = hs_definition_key(d);
        size_t name_n = strlen(key);
        names_n += name_n;
        if (d->port == 0 || !hs_services_is_label(key, name_n) || names_n > HS_SERVICE_NAMES_MAX)
            return;
        memcpy(s.name, key, name_n + 1);
        hs_services_append(list, &s);
    }
}

static bool says_everything(const char *list, const struct hs_definitions *all)
{
    char buf[HS_PLAIN_FIELDS_SIZE];
    struct hs_service s;
    if (all->n > 0 && !hs_services_at(list, all->n - 1, &s))
        return false;
    for (uint32_t i = 0; i < all->n; i++)
        if (!hs_fields_equal(hs_definition_of_plain(list, i, buf), all->v[i].fields))
            return false;
    return true;
}

void hs_offer_write(struct hs_offer *a, struct hs_definitions *public, const uint16_t *results)
{
    struct hs_services_summary summary = {.hash = public->hash, .n = public->checks_n};
    put_plain(a->services, public, results);
    a->definitions = says_everything(a->services, public) ? NULL : public;
    if (a->definitions == NULL)
        return;
    memcpy(summary.results, results, summary.n * sizeof(results[0]));
    hs_services_put_summary(a->services, &summary);
}

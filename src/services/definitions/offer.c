/* offer.c - turns this node's instances and results into the texts of its record.
 *
 * A plain list is announced whenever it says everything, so such a node sends no definitions.
 * Otherwise the record has a summary. Version 1.4 then gets a plain list of the instances that it
 * can serve correctly, as far as they fit beside the summary.
 */
#include "hearsay/offer.h"

#include <string.h>

/* Writes at most `size` bytes. */
static void put_plain(char *list, size_t size, const struct hs_definitions *all,
                      const uint16_t *results)
{
    size_t used = 0, names_n = 0, n = 0;
    list[0] = '\0';
    for (const struct hs_definition *d = all->v; d < all->v + all->n && n < HS_SERVICES_MAX; d++) {
        struct hs_service s = {.port = d->port, .result = hs_definition_result(d, results)};
        const char *key = hs_definition_key(d);
        size_t name_n = strlen(key);
        /* Room for the longest result keeps the choice of instances independent of the results. */
        size_t line_n = name_n + strlen(" 65535 999\n");
        if (d->address[0] != '\0' || d->port == 0 || !hs_services_is_label(key, name_n) ||
            names_n + name_n > HS_SERVICE_NAMES_MAX || used + line_n >= size)
            continue;
        memcpy(s.name, key, name_n + 1);
        hs_services_append(list, &s);
        used += line_n;
        names_n += name_n;
        n++;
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
    put_plain(a->services, HS_SERVICES_SIZE, public, results);
    a->fallback[0] = '\0';
    a->definitions = says_everything(a->services, public) ? NULL : public;
    if (a->definitions == NULL)
        return;
    memcpy(summary.results, results, summary.n * sizeof(results[0]));
    hs_services_put_summary(a->services, &summary);
    put_plain(a->fallback, HS_SERVICES_SIZE - strlen(a->services) - 1, public, results);
}

/* omitted.c - which plug-in each directive needs. Every build knows all directives, so that an
 * error can name the missing plug-in. */
#include "conf_int.h"

#include "hearsay/omitted.h"

#include <fnmatch.h>
#include <string.h>

/* The first match counts. */
static const struct {
    const char *pattern, *option;
} owners[] = {
    {"guard-auth-*", ""}, /* `join` logs in to servers with these too */
    {"guard*", "HS_FAILOVER"},    {"agent-*", "HS_FAILOVER"},          {"monitor", "HS_FAILOVER"},
    {"service", "HS_DISCOVERY"},  {"service-check-*", "HS_DISCOVERY"}, {"dns-*", "HS_DISCOVERY"},
    {"consul-*", "HS_DISCOVERY"},
};

static const char *const *omitted;

void hs_conf_omit(const char *const *options)
{
    omitted = options;
}

static const char *option_of(const struct conf_row *row)
{
    for (size_t i = 0; i < sizeof(owners) / sizeof(owners[0]); i++)
        if (fnmatch(owners[i].pattern, row->name, 0) == 0)
            return owners[i].option;
    return "";
}

bool conf_is_omitted(const struct conf_row *row, char *why, size_t why_n)
{
    for (const char *const *option = omitted; option != NULL && *option != NULL; option++) {
        if (strcmp(*option, option_of(row)) == 0) {
            snprintf(why, why_n, "this hearsayd was built with -D%s=OFF", *option);
            return true;
        }
    }
    return false;
}

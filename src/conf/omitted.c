/* omitted.c - the directives whose plug-in this build lacks. Every build knows all directives, so
 * that an error can name the missing plug-in. */
#include "conf_int.h"

#include "hearsay/omitted.h"

#include <string.h>

static const char *const OPTIONS[] = {[CONF_OF_SERVER] = "",
                                      [CONF_OF_FAILOVER] = "HS_FAILOVER",
                                      [CONF_OF_DISCOVERY] = "HS_DISCOVERY"};

static const char *const *omitted;

void hs_conf_omit(const char *const *options)
{
    omitted = options;
}

bool conf_is_omitted(const struct conf_row *row, char *why, size_t why_n)
{
    for (const char *const *option = omitted; option != NULL && *option != NULL; option++) {
        if (strcmp(*option, OPTIONS[row->owner]) == 0) {
            snprintf(why, why_n, "this hearsayd was built with -D%s=OFF", *option);
            return true;
        }
    }
    return false;
}

/* secret_words.c - recognises the names and the values that may be secrets. */
#include "conf_int.h"

#include <string.h>

bool conf_may_be_secret(const char *name)
{
    return strstr(name, "pass") != NULL || strstr(name, "auth") != NULL ||
           strstr(name, "user") != NULL;
}

/* hs_redact() masks a key together with the words by which it is recognized. */
static bool is_masked(const char *word, const char *sign)
{
    char shown[2 * CONF_VALUE_MAX];
    return strcasestr(word, sign) != NULL && strlen(word) < CONF_VALUE_MAX &&
           strcasestr(hs_redact(word, shown, sizeof(shown)), sign) == NULL;
}

bool conf_exposes_key(const char *name, const char *value)
{
    return !conf_may_be_secret(name) &&
           (is_masked(value, "hearsay-") || is_masked(value, "PRIVATE KEY"));
}

/* check_fields.c - validates the fields that say how a check is run. They stay on their node. */
#include "hearsay/definitions.h"

#include "hearsay/base.h"

#include <string.h>

enum { PERIOD_MIN_MS = 50, URL_MAX = 2048 };

static bool is_ascii(const char *text, char lowest)
{
    while (*text >= lowest && *text <= '~')
        text++;
    return *text == '\0';
}

static const char *check_http(const char *url)
{
    size_t scheme_n = strncmp(url, "http://", strlen("http://")) == 0     ? strlen("http://")
                      : strncmp(url, "https://", strlen("https://")) == 0 ? strlen("https://")
                                                                          : 0;
    if (scheme_n > 0 ? strcspn(url + scheme_n, ":/?#") == 0 : url[0] != '/')
        return "an HTTP check needs http://HOST or https://HOST";
    if (strlen(url) > URL_MAX || !is_ascii(url, '!'))
        return "the URL of an HTTP check is limited to 2048 ASCII characters without blanks";
    return NULL;
}

static const char *check_request(struct hs_fields f)
{
    const char *method = hs_fields_get(f, "method=", "GET");
    if (method[0] == '\0' || method[strspn(method, "ABCDEFGHIJKLMNOPQRSTUVWXYZ")] != '\0')
        return "the Method must be a word in capitals";
    for (const char *header; (header = hs_fields_next(&f, "header=")) != NULL;) {
        size_t name_n = strcspn(header, ": ");
        if (name_n == 0 || header[name_n] != ':' || !is_ascii(header, ' '))
            return "a Header must be printable ASCII, with a name of one word";
    }
    return NULL;
}

const char *hs_check_fields_check(struct hs_fields f)
{
    const char *http = hs_fields_get(f, "http=", NULL), *tcp = hs_fields_get(f, "tcp=", NULL);
    int64_t result = hs_fields_number(f, "result=", 0);
    struct hs_endpoint to;
    if ((http != NULL) + (tcp != NULL) + (hs_fields_get(f, "ttl=", NULL) != NULL) > 1)
        return "a check takes only one of HTTP, TCP and TTL";
    if (tcp != NULL && tcp[0] != '\0' &&
        (strpbrk(tcp, "@/ ") != NULL || hs_endpoint_parse(tcp, 0, &to) != NULL))
        return "a TCP check needs HOST:PORT";
    if (hs_fields_number(f, "interval=", PERIOD_MIN_MS) < PERIOD_MIN_MS)
        return "the Interval must be from 50ms to 24 days";
    if (hs_fields_number(f, "ttl=", PERIOD_MIN_MS) < PERIOD_MIN_MS)
        return "the TTL must be from 50ms to 24 days";
    if (hs_fields_number(f, "timeout=", 1) < 1)
        return "the Timeout must be from 1ms to 24 days";
    if (hs_fields_number(f, "deregister-after=", 1) < 1)
        return "DeregisterCriticalServiceAfter is limited to 24 days";
    if (result < 0 || result > HS_CHECK_STATUS_MAX ||
        strlen(hs_fields_get(f, "result=", "000")) != HS_RESULT_DIGITS ||
        (hs_fields_get(f, "ttl=", NULL) != NULL && hs_fields_get(f, "result=", NULL) == NULL))
        return "a result has three digits, and a TTL check needs one";
    const char *why = http != NULL ? check_http(http) : NULL;
    return why != NULL ? why : check_request(f);
}

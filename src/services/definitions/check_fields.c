/* check_fields.c - validates the fields that say how a check is run. They stay on their node. */
#include "hearsay/definitions.h"

#include "hearsay/base.h"

#include <string.h>

enum { PERIOD_MIN_MS = 50, URL_MAX = 2048, THRESHOLD_MAX = 1000000 };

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
    if (scheme_n > 0 ? strcspn(url + scheme_n, "/?#") == 0 : url[0] != '/')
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

const char *hs_check_target(const char *text, struct hs_endpoint *to)
{
    char address[HS_ENDPOINT_TEXT_LEN];
    size_t n = strcspn(text, "/");
    const char *host_end = text[0] == '[' ? memchr(text, ']', n) : NULL;
    int written;
    if (host_end != NULL && memchr(text, ':', (size_t)(host_end - text)) == NULL)
        written = snprintf(address, sizeof(address), "%.*s%.*s", (int)(host_end - text - 1),
                           text + 1, (int)(text + n - host_end - 1), host_end + 1);
    else
        written = snprintf(address, sizeof(address), "%s%.*s",
                           text[0] == ':' ? HS_CHECK_DEFAULT_HOST : "", (int)n, text);
    bool is_valid = (size_t)written < sizeof(address) && strpbrk(address, "@ ") == NULL &&
                    hs_endpoint_parse(address, 0, to) == NULL;
    return is_valid ? text + n : NULL;
}

static const char *check_target(struct hs_fields f)
{
    const char *http = hs_fields_get(f, "http=", NULL), *tcp = hs_fields_get(f, "tcp=", NULL);
    const char *grpc = hs_fields_get(f, "grpc=", NULL), *rest;
    const char *name = hs_fields_get(f, "server-name=", "localhost");
    bool has_ttl = hs_fields_get(f, "ttl=", NULL) != NULL;
    struct hs_endpoint to;
    if ((http != NULL) + (tcp != NULL) + (grpc != NULL) + has_ttl > 1)
        return "a check takes only one of HTTP, TCP, GRPC and TTL";
    if (tcp != NULL && tcp[0] != '\0' &&
        ((rest = hs_check_target(tcp, &to)) == NULL || rest[0] != '\0'))
        return "a TCP check needs HOST:PORT";
    if (grpc != NULL &&
        ((rest = hs_check_target(grpc, &to)) == NULL || strlen(rest) > 1 + HS_GRPC_SERVICE_MAX))
        return "a GRPC check needs HOST:PORT, or HOST:PORT/SERVICE with up to 255 bytes of SERVICE";
    if (strpbrk(name, "@/:[ ") != NULL || hs_endpoint_parse(name, 1, &to) != NULL)
        return "the TLSServerName must be a host name";
    return http != NULL ? check_http(http) : NULL;
}

static const char *check_durations(struct hs_fields f)
{
    if (hs_fields_ms(f, "interval=", PERIOD_MIN_MS) < PERIOD_MIN_MS)
        return "the Interval must be from 50ms to 300 years";
    if (hs_fields_ms(f, "ttl=", PERIOD_MIN_MS) < PERIOD_MIN_MS)
        return "the TTL must be from 50ms to 300 years";
    if (hs_fields_ms(f, "timeout=", 1) < 1)
        return "the Timeout must be from 1ms to 300 years";
    if (hs_fields_ms(f, "deregister-after=", 1) < 1)
        return "DeregisterCriticalServiceAfter is limited to 300 years";
    return NULL;
}

static bool is_threshold(struct hs_fields f, const char *prefix)
{
    int64_t n = hs_fields_number(f, prefix, 1);
    return n >= 1 && n <= THRESHOLD_MAX;
}

static const char *check_thresholds(struct hs_fields f)
{
    if (!is_threshold(f, "fall="))
        return "fall= (FailuresBeforeCritical) must be a number from 1 to 1000000";
    if (!is_threshold(f, "rise="))
        return "rise= (SuccessBeforePassing) must be a number from 1 to 1000000";
    if (!is_threshold(f, "warn-after=") ||
        hs_fields_number(f, "warn-after=", 0) > hs_fields_number(f, "fall=", 0))
        return "FailuresBeforeWarning must be a number from 1 to FailuresBeforeCritical";
    return NULL;
}

const char *hs_check_fields_check(struct hs_fields f)
{
    int64_t result = hs_fields_number(f, "result=", 0);
    const char *why = check_target(f);
    why = why != NULL ? why : check_durations(f);
    why = why != NULL ? why : check_thresholds(f);
    if (why == NULL &&
        (result < 0 || result > HS_CHECK_STATUS_MAX ||
         strlen(hs_fields_get(f, "result=", "000")) != HS_RESULT_DIGITS ||
         (hs_fields_get(f, "ttl=", NULL) != NULL && hs_fields_get(f, "result=", NULL) == NULL)))
        return "a result has three digits, and a TTL check needs one";
    return why != NULL ? why : check_request(f);
}

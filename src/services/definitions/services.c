/* services.c - reads and writes a member's list of services. */
#include "hearsay/services.h"

#include "hearsay/base.h"

#include <ctype.h>
#include <string.h>

bool hs_services_is_label(const char *p, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        bool is_alnum = (p[i] >= '0' && p[i] <= '9') || (p[i] >= 'a' && p[i] <= 'z');
        if (!is_alnum && (p[i] != '-' || i == 0 || i == n - 1))
            return false;
    }
    return n > 0 && n < HS_SERVICE_NAME_SIZE;
}

bool hs_services_is_name(const char *name)
{
    size_t n = 0;
    while (isalnum((unsigned char)name[n]) || name[n] == '-' || name[n] == '_' || name[n] == '.' ||
           name[n] == ':')
        n++;
    return n > 0 && n < HS_SERVICE_NAME_SIZE && name[n] == '\0';
}

/* Also consumes the character `end`, which must follow the digits. */
static bool read_number(const char **at, uint32_t max, char end, uint16_t *out)
{
    int64_t value;
    if (!hs_number_shift(at, max, &value) || **at != end)
        return false;
    *out = (uint16_t)value;
    ++*at;
    return true;
}

bool hs_services_next(const char **at, struct hs_service *s)
{
    size_t n = strcspn(*at, " ");
    if ((*at)[n] != ' ' || !hs_services_is_label(*at, n))
        return false;
    const char *p = *at + n + 1;
    if (!read_number(&p, UINT16_MAX, ' ', &s->port) || s->port == 0 ||
        !read_number(&p, HS_CHECK_STATUS_MAX, '\n', &s->result))
        return false;
    memcpy(s->name, *at, n);
    s->name[n] = '\0';
    *at = p;
    return true;
}

bool hs_services_at(const char *list, uint32_t index, struct hs_service *s)
{
    while (hs_services_next(&list, s))
        if (index-- == 0)
            return true;
    return false;
}

const char *hs_services_in_wire(const char *p, size_t size)
{
    size_t list_size = strlen(p) + 1;
    return list_size < size && hs_services_is_summary(p + list_size) ? p + list_size : p;
}

const char *hs_services_from_wire(const char *p, size_t size)
{
    if (!hs_services_valid(p, size))
        return NULL;
    const char *text = hs_services_in_wire(p, size);
    return text == p || hs_services_valid(text, size - (size_t)(text - p)) ? text : NULL;
}

bool hs_services_valid(const char *text, size_t size)
{
    struct hs_services_summary summary;
    size_t n = 0;
    if (memchr(text, '\0', size < HS_SERVICES_SIZE ? size : HS_SERVICES_SIZE) == NULL)
        return false;
    if (hs_services_is_summary(text))
        return hs_services_read_summary(text, &summary);
    for (struct hs_service s; hs_services_next(&text, &s);)
        n++;
    return *text == '\0' && n <= HS_SERVICES_MAX;
}

void hs_services_append(char text[HS_SERVICES_SIZE], const struct hs_service *s)
{
    size_t used = strlen(text), room = HS_SERVICES_SIZE - used;
    int n = snprintf(text + used, room, "%s %u %u\n", s->name, s->port, s->result);
    HS_ASSERT((size_t)n < room);
}

const char *hs_services_error(uint16_t result, char buf[HS_CHECK_ERROR_SIZE])
{
    static const char *const texts[] = {
        [HS_CHECK_PASSED] = "",
        [HS_CHECK_PENDING] = "not checked yet",
        [HS_CHECK_REFUSED] = "connection refused",
        [HS_CHECK_TIMED_OUT] = "timed out",
        [HS_CHECK_UNREACHABLE] = "address unreachable",
        [HS_CHECK_CLOSED] = "connection closed before the reply ended",
        [HS_CHECK_NOT_HTTP] = "the reply is not HTTP",
        [HS_CHECK_TOO_LONG] = "the reply exceeds 4 MiB",
        [HS_CHECK_NO_RESOURCES] = "the node lacks file descriptors or memory for the check",
        [HS_CHECK_FLAPS] = "the check succeeds, but has been flapping",
        [HS_CHECK_TLS] = "the TLS handshake or the certificate check failed",
        [HS_CHECK_UNRESOLVED] = "the host name does not resolve",
        [HS_CHECK_EXPIRED] = "TTL expired",
        [HS_CHECK_WARNED] = "the application reports a warning",
        [HS_CHECK_FAILED] = "the application reports a failure",
        [HS_CHECK_MAINTENANCE] = "in maintenance",
        [HS_CHECK_WORSENS] = "the latest checks have failed",
        [HS_CHECK_NOT_SERVING] = "the gRPC server does not report SERVING",
        [HS_CHECK_NOT_GRPC] = "the reply is not a gRPC health status",
        [HS_CHECK_UNNAMED] = "the check fails; 'hearsayctl checks' on its member may say why",
        [HS_CHECK_GRPC_429] = "HTTP status 429 in place of a gRPC health status",
    };
    if (result < sizeof(texts) / sizeof(texts[0]))
        return texts[result];
    snprintf(buf, HS_CHECK_ERROR_SIZE, "%s %u",
             result >= HS_CHECK_STATUS_MIN ? "HTTP status" : "check error", result);
    return buf;
}

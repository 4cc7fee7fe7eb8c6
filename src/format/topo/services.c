/* services.c - reads and writes a member's list of services. */
#include "hearsay/services.h"

#include "hearsay/base.h"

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

/* Also consumes the character `end`, which must follow the digits. */
static bool read_number(const char **at, uint32_t max, char end, uint16_t *out)
{
    const char *p = *at;
    uint32_t value = 0;
    for (; *p >= '0' && *p <= '9' && value <= max; p++)
        value = value * 10 + (uint32_t)(*p - '0');
    if (p == *at || *p != end || value > max)
        return false;
    *out = (uint16_t)value;
    *at = p + 1;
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

bool hs_services_valid(const char *text, size_t size)
{
    size_t n = 0;
    if (memchr(text, '\0', size < HS_SERVICES_SIZE ? size : HS_SERVICES_SIZE) == NULL)
        return false;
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
    };
    if (result < sizeof(texts) / sizeof(texts[0]))
        return texts[result];
    snprintf(buf, HS_CHECK_ERROR_SIZE, "%s %u",
             result >= HS_CHECK_STATUS_MIN ? "HTTP status" : "check error", result);
    return buf;
}

/* endpoint.c - server addresses in the forms that Redis tools print and clients accept.
 *
 * No cause quotes the input, because the input may hold a password. */
#include "hearsay/base.h"

#include <arpa/inet.h>
#include <string.h>
#include <strings.h>

/* Container names may contain '_', which DNS does not allow. */
#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define DIGITS "0123456789"
#define NAME_CHARS LETTERS DIGITS ".-_"
#define BLANKS " \t\r\n"
#define SEPARATORS BLANKS ","

static const char BAD_PORT[] = "the port must be a number from 1 to 65535";
static const char BAD_HOST[] = "not an address: use HOST, HOST:PORT or [IPV6]:PORT";

/* A part of the input. */
struct span {
    const char *p, *end;
};

static size_t length(struct span s)
{
    return (size_t)(s.end - s.p);
}

static const char *find_last(struct span s, char c)
{
    return memrchr(s.p, c, length(s));
}

static bool consists_of(struct span s, const char *chars)
{
    return s.p < s.end && strspn(s.p, chars) >= length(s);
}

/* A port, or a mistyped port. A longer number may be a container's host name. */
static bool is_number(struct span s)
{
    return consists_of(s, DIGITS) && length(s) <= 6;
}

bool hs_port_parse(const char *s, size_t n, uint16_t *port)
{
    uint64_t value;
    if (!hs_number_parse(s, n, UINT16_MAX, &value) || value == 0)
        return false;
    *port = (uint16_t)value;
    return true;
}

/* With or without an interface, as in fe80::1%eth0. */
static bool is_ipv6(struct span s)
{
    char text[INET6_ADDRSTRLEN] = "";
    struct in6_addr address;
    const char *percent = find_last(s, '%');
    if (percent != NULL && !consists_of((struct span){percent + 1, s.end}, NAME_CHARS))
        return false;
    s.end = percent != NULL ? percent : s.end;
    if (length(s) >= sizeof(text))
        return false;
    memcpy(text, s.p, length(s));
    return inet_pton(AF_INET6, text, &address) == 1;
}

static const char *set_host(struct span host, struct hs_endpoint *out)
{
    if (length(host) == 0)
        return "the host is missing";
    if (length(host) >= sizeof(out->host))
        return "the host name is longer than 255 characters";
    if (is_number(host) && host.p[0] != '0') /* the resolver reads 0 as this host */
        return "a number alone is not a host: use HOST:PORT";
    if (!consists_of(host, NAME_CHARS) && !is_ipv6(host))
        return BAD_HOST;
    memcpy(out->host, host.p, length(host));
    return NULL;
}

/* CLUSTER NODES prints IPv6 addresses without brackets. The last group of such an address is the
 * port if a port is required, or if the whole is not an address. */
static const char *parse_host_and_port(struct span s, bool needs_port, struct hs_endpoint *out)
{
    const char *colon = find_last(s, ':');
    struct span host = {s.p, colon != NULL ? colon : s.end};
    if (s.p < s.end && s.p[0] == '[') {
        const char *close = find_last(s, ']');
        if (close == NULL || (close + 1 < s.end && close + 1 != colon))
            return BAD_HOST;
        host = (struct span){s.p + 1, close};
        colon = close + 1 < s.end ? colon : NULL;
    } else if (colon != NULL && is_ipv6(s) && !(needs_port && is_ipv6(host))) {
        struct span group = {colon + 1, s.end};
        out->is_ambiguous = is_ipv6(host) && length(group) == 4 && consists_of(group, DIGITS);
        host = s;
        colon = NULL;
    }
    const char *why = set_host(host, out);
    out->has_port = colon != NULL;
    if (why == NULL && colon != NULL &&
        !hs_port_parse(colon + 1, (size_t)(s.end - colon - 1), &out->port))
        return BAD_PORT;
    return why;
}

static bool decode(struct span s, char *out, size_t size)
{
    return length(s) < size && hs_percent_decode(s.p, length(s), out, size) == strlen(out);
}

/* As in redis-cli, credentials without a colon are a password. */
static const char *parse_credentials(struct span s, struct hs_endpoint *out)
{
    const char *colon = memchr(s.p, ':', length(s));
    struct span user = {s.p, colon != NULL ? colon : s.p};
    struct span password = {colon != NULL ? colon + 1 : s.p, s.end};
    if (!decode(user, out->user, sizeof(out->user)) ||
        !decode(password, out->password, sizeof(out->password)))
        return "the URL's user name or password is too long, or contains %00";
    return NULL;
}

static bool is_scheme(struct span s, const char *name)
{
    return length(s) == strlen(name) && strncasecmp(s.p, name, length(s)) == 0;
}

static bool is_url(const char *text)
{
    return strncmp(text + strspn(text, LETTERS "+-"), "://", 3) == 0;
}

/* A password may contain a comma or an '@', so the credentials reach to the last '@' before a
 * blank or the next URL. */
static const char *end_of_credentials(const char *p)
{
    const char *at = NULL;
    for (; strchr(BLANKS, *p) == NULL && !(*p == ',' && is_url(p + 1)); p++)
        at = *p == '@' ? p : at;
    return at;
}

static const char *shift_url(const char **list, bool needs_port, struct hs_endpoint *out)
{
    struct span scheme = {*list, strchr(*list, ':')};
    out->uses_tls = is_scheme(scheme, "rediss") || is_scheme(scheme, "valkeys");
    if (!out->uses_tls && !is_scheme(scheme, "redis") && !is_scheme(scheme, "valkey"))
        return "a URL must start with redis, rediss, valkey or valkeys";
    const char *p = scheme.end + strlen("://"), *at = end_of_credentials(p);
    const char *why = at != NULL ? parse_credentials((struct span){p, at}, out) : NULL;
    if (why != NULL)
        return why;
    p = at != NULL ? at + 1 : p;
    struct span server = {p, p + strcspn(p, SEPARATORS "/?")};
    p = server.end;
    if (*p == '/') /* the database does not matter to a cluster's topology */
        p += 1 + strspn(p + 1, DIGITS);
    if (strchr(SEPARATORS, *p) == NULL)
        return "a URL can have only a database number after the port, and no options";
    *list = p;
    return parse_host_and_port(server, needs_port, out);
}

/* In CLUSTER NODES, a host name and KEY=VALUE fields follow the bus port, after commas. */
static const char *skip_node_fields(const char *p)
{
    while (*p == ',' && strchr(SEPARATORS, p[1 + strspn(p + 1, NAME_CHARS "=")]) != NULL)
        p += 1 + strspn(p + 1, NAME_CHARS "=");
    return p;
}

static const char *shift_word(const char **list, bool needs_port, struct hs_endpoint *out)
{
    struct span word = {*list, *list + strcspn(*list, SEPARATORS)};
    const char *at = find_last(word, '@');
    *list = word.end;
    if (word.p[0] == '/')
        return "a Unix socket is not a network address: use HOST:PORT";
    if (at == NULL)
        return parse_host_and_port(word, needs_port, out);
    struct span bus = {at + 1, word.end};
    if (!consists_of(bus, DIGITS))
        return "a user name or password needs a URL, and a bus port must be a number";
    if (!hs_port_parse(bus.p, length(bus), &out->bus_port))
        return BAD_PORT;
    *list = skip_node_fields(word.end);
    const char *why = parse_host_and_port((struct span){word.p, at}, true, out);
    return why == NULL && !out->has_port ? "the client port is missing before the bus port" : why;
}

/* HOST PORT, as REPLICAOF and CLUSTER MEET take it. */
static const char *shift_port(const char **list, struct hs_endpoint *out)
{
    const char *p = *list + strspn(*list, BLANKS);
    struct span word = {p, p + strcspn(p, SEPARATORS)};
    if (!is_number(word))
        return NULL;
    out->has_port = true;
    out->is_ambiguous = false;
    *list = word.end;
    return hs_port_parse(word.p, length(word), &out->port) ? NULL : BAD_PORT;
}

const char *hs_endpoint_shift(const char **list, uint16_t default_port, struct hs_endpoint *out)
{
    *out = (struct hs_endpoint){.port = default_port};
    *list += strspn(*list, SEPARATORS);
    const char *next = *list + strcspn(*list, SEPARATORS);
    next += strspn(next, BLANKS);
    bool has_port_word = is_number((struct span){next, next + strcspn(next, SEPARATORS)});
    bool needs_port = default_port == 0 && !has_port_word;
    const char *why =
        is_url(*list) ? shift_url(list, needs_port, out) : shift_word(list, needs_port, out);
    if (why == NULL && !out->has_port)
        why = shift_port(list, out);
    if (why == NULL && out->port == 0)
        why = "the port is missing: use HOST:PORT";
    *list += strspn(*list, SEPARATORS);
    return why;
}

const char *hs_endpoint_parse(const char *text, uint16_t default_port, struct hs_endpoint *out)
{
    const char *why = hs_endpoint_shift(&text, default_port, out);
    return why == NULL && *text != '\0' ? "only one address is allowed here" : why;
}

void hs_endpoint_text(const char *host, uint16_t port, char out[HS_ENDPOINT_TEXT_LEN])
{
    bool is_v6 = strchr(host, ':') != NULL;
    snprintf(out, HS_ENDPOINT_TEXT_LEN, "%s%.255s%s:%u", is_v6 ? "[" : "", host, is_v6 ? "]" : "",
             port);
}

/* discovery.c - the values of `service`, whose lines add up, and of dns-bind and dns-domain. */
#include "conf_int.h"

#include <ctype.h>
#include <strings.h>

static bool read_label(const char *p, size_t n, char out[HS_SERVICE_NAME_SIZE])
{
    if (n >= HS_SERVICE_NAME_SIZE)
        return false;
    for (size_t i = 0; i < n; i++)
        out[i] = (char)tolower((unsigned char)p[i]);
    out[n] = '\0';
    return hs_services_is_label(out, n);
}

static const char *read_check(const struct hs_arg *word, struct hs_conf_service *s)
{
    if (strcasecmp(word->p, "tcp") == 0)
        return NULL;
    s->check = word->p[0] == '/' ? HS_CHECK_BY_HTTP : HS_CHECK_BY_NONE;
    if (s->check == HS_CHECK_BY_NONE)
        return strcasecmp(word->p, "none") == 0
                   ? NULL
                   : "the check must be tcp, none, or an HTTP path such as /health";
    if (word->n >= sizeof(s->path))
        return "the path is limited to 127 characters";
    for (size_t i = 0; i < word->n; i++)
        if (word->p[i] <= ' ' || word->p[i] > '~' || strchr("\"'", word->p[i]) != NULL)
            return "the path must be ASCII without blanks or quotes; use %XX for other bytes";
    memcpy(s->path, word->p, word->n);
    return NULL;
}

/* A later line for the same name and port replaces the earlier line. */
static const char *insert(struct hs_conf_services *all, const struct hs_conf_service *s)
{
    size_t names_n = strlen(s->name);
    for (uint32_t i = 0; i < all->n; i++) {
        if (all->v[i].port == s->port && strcmp(all->v[i].name, s->name) == 0) {
            all->v[i] = *s;
            return NULL;
        }
        names_n += strlen(all->v[i].name);
    }
    _Static_assert(HS_SERVICES_MAX == 16 && HS_SERVICE_NAMES_MAX == 320, "as the error says");
    if (all->n == HS_SERVICES_MAX || names_n > HS_SERVICE_NAMES_MAX)
        return "a node is limited to 16 services, whose names have 320 characters in total";
    all->v[all->n++] = *s;
    return NULL;
}

const char *conf_services_add(struct hs_conf_services *all, const struct hs_arg *args, int n)
{
    struct hs_conf_service s = {.check = HS_CHECK_BY_TCP};
    struct hs_arg words[CONF_WORDS_MAX];
    char line[CONF_VALUE_MAX];
    if (n == 1 && conf_words_join(args, 1, line)) { /* --service="web 80" */
        n = hs_resp_split(line, words, CONF_WORDS_MAX);
        args = words;
    }
    if (n < 2 || n > 3)
        return "it takes NAME PORT [tcp|none|/PATH]";
    if (!read_label(args[0].p, args[0].n, s.name))
        return "the name must be a DNS label: up to 63 letters, digits and inner hyphens";
    if (!hs_port_parse(args[1].p, args[1].n, &s.port))
        return "the port must be a number from 1 to 65535";
    const char *why = n == 3 ? read_check(&args[2], &s) : NULL;
    return why != NULL ? why : insert(all, &s);
}

const char *conf_services_parse(struct hs_conf_services *out, const char *text)
{
    struct hs_conf_services all = {.interval_ms = out->interval_ms};
    struct hs_arg args[CONF_WORDS_MAX];
    char line[CONF_VALUE_MAX];
    snprintf(line, sizeof(line), "%s", text);
    int n = hs_resp_split(line, args, CONF_WORDS_MAX);
    const char *why = n % 3 != 0 ? "argument must be groups of a name, a port and a check" : NULL;
    for (int i = 0; i < n && why == NULL; i += 3)
        why = conf_services_add(&all, args + i, 3);
    if (why == NULL)
        *out = all;
    return why;
}

void conf_services_text(const struct hs_conf_services *all, char *buf, size_t n)
{
    size_t used = 0;
    buf[0] = '\0';
    for (const struct hs_conf_service *s = all->v; s < all->v + all->n && used < n; s++) {
        const char *check = s->check == HS_CHECK_BY_NONE ? "none" : "tcp";
        used += (size_t)snprintf(buf + used, n - used, "%s%s %u %s", used == 0 ? "" : " ", s->name,
                                 s->port, s->check == HS_CHECK_BY_HTTP ? s->path : check);
    }
}

/* A final dot is allowed. */
const char *conf_dns_domain(const char *text)
{
    char label[HS_SERVICE_NAME_SIZE];
    do {
        size_t n = strcspn(text, ".");
        if (!read_label(text, n, label))
            return "a domain consists of labels of up to 63 letters, digits and inner hyphens";
        text += n + (text[n] == '.');
    } while (*text != '\0');
    return NULL;
}

bool hs_conf_next_address(const char **list, char ip[HS_IP_LEN], bool *is_optional)
{
    const char *p = *list + strspn(*list, " ,");
    *is_optional = *p == '-';
    p += *is_optional;
    size_t n = strcspn(p, " ,");
    snprintf(ip, HS_IP_LEN, "%.*s", n < HS_IP_LEN ? (int)n : 0, p);
    if (strcmp(ip, "*") == 0 || strcmp(ip, "::*") == 0)
        snprintf(ip, HS_IP_LEN, "%s", n == 1 ? "0.0.0.0" : "::");
    *list = p + n;
    return n > 0 || *is_optional;
}

const char *conf_dns_bind(const char *text)
{
    char ip[HS_IP_LEN];
    bool is_optional, is_valid = true;
    uint32_t n = 0;
    for (; hs_conf_next_address(&text, ip, &is_optional); n++)
        is_valid = is_valid && hs_wire_ip_valid(ip);
    _Static_assert(HS_DNS_BIND_MAX == 8, "as the error says");
    return is_valid && n > 0 && n <= HS_DNS_BIND_MAX ? NULL : "it takes 1 to 8 numeric addresses";
}

const char *hs_conf_lone_ip(const struct hs_conf *c)
{
    const char *first = c->bind[0] + (c->bind[0][0] == '-');
    bool is_specific = hs_wire_ip_valid(first) && first[strspn(first, "0.:")] != '\0';
    return is_specific ? first : "127.0.0.1";
}

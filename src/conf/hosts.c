/* hosts.c - servers by name and client port: the values of join, monitor and agent-for.
 *
 * HOST, HOST:PORT, or [ADDRESS]:PORT, as clients write them. A text with several
 * colons and no bracket is an IPv6 address without a port. */
#include "conf_int.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

enum { CLIENT_PORT = 6379, WORD_N = 320 };

static bool complain(char *why, size_t why_n, const char *word, const char *what)
{
    snprintf(why, why_n, "'%.255s' %s", word, what);
    return false;
}

static bool parse_port(const char *text, uint16_t *port)
{
    uint32_t v = 0;
    size_t n = strspn(text, "0123456789");
    if (n == 0 || n > 5 || text[n] != '\0')
        return false;
    for (; *text != '\0'; text++)
        v = v * 10 + (uint32_t)(*text - '0');
    *port = (uint16_t)v;
    return v > 0 && v <= UINT16_MAX;
}

/* Where the port's colon is, or NULL; cuts the brackets off. */
static char *split(char **name)
{
    char *close = strchr(*name, ']');
    char *colon = strrchr(*name, ':');
    if (**name == '[' && close != NULL) {
        *close = '\0';
        ++*name;
        return close[1] == '\0' ? NULL : close + 1;
    }
    return colon != NULL && strchr(*name, ':') == colon ? colon : NULL;
}

/* Containers have names with '_', which no other host may have. */
static bool is_name(const char *text)
{
    static const char letters[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_";
    return text[0] != '\0' && text[strspn(text, letters)] == '\0';
}

static bool parse_host(char *word, struct hs_conf_host *host, char *why, size_t why_n)
{
    char whole[WORD_N];
    char *name = word;
    snprintf(whole, sizeof(whole), "%s", word);
    char *colon = split(&name);
    host->port = CLIENT_PORT;
    if (colon != NULL && (*colon != ':' || !parse_port(colon + 1, &host->port)))
        return complain(why, why_n, whole, "needs a port from 1 to 65535 after the colon");
    if (colon != NULL)
        *colon = '\0';
    size_t n = strlen(name);
    if (n >= sizeof(host->name) || (!hs_wire_ip_valid(name) && !is_name(name)))
        return complain(why, why_n, whole,
                        "is not an address: use HOST, HOST:PORT or [IPV6]:PORT with the client "
                        "port, and separate addresses with spaces");
    memcpy(host->name, name, n + 1);
    return true;
}

bool conf_hosts_parse(struct hs_conf_host *out, uint32_t *out_n, const char *text, char *why,
                      size_t why_n)
{
    struct hs_conf_host list[HS_JOIN_MAX] = {{{0}, 0}};
    char word[WORD_N];
    uint32_t n = 0;
    for (text += strspn(text, " \t"); *text != '\0'; text += strspn(text, " \t")) {
        size_t len = strcspn(text, " \t");
        if (n == HS_JOIN_MAX) {
            snprintf(why, why_n, "more than %d servers; one reachable server is enough",
                     HS_JOIN_MAX);
            return false;
        }
        if (len >= sizeof(word))
            return complain(why, why_n, "...", "is too long for a host name");
        memcpy(word, text, len);
        word[len] = '\0';
        if (!parse_host(word, &list[n++], why, why_n))
            return false;
        text += len;
    }
    memcpy(out, list, sizeof(list));
    *out_n = n;
    return true;
}

void conf_hosts_text(const struct hs_conf_host *hosts, uint32_t hosts_n, char *buf, size_t n)
{
    size_t used = 0;
    buf[0] = '\0';
    for (uint32_t i = 0; i < hosts_n && used < n; i++) {
        const struct hs_conf_host *h = &hosts[i];
        bool v6 = strchr(h->name, ':') != NULL;
        used += (size_t)snprintf(buf + used, n - used, "%s%s%s%s:%" PRIu16, i == 0 ? "" : " ",
                                 v6 ? "[" : "", h->name, v6 ? "]" : "", h->port);
    }
}

bool conf_ports_parse(struct hs_conf *c, const char *text, char *why, size_t why_n)
{
    uint16_t list[HS_AGENT_FOR_MAX] = {0};
    char word[WORD_N];
    uint32_t n = 0;
    for (text += strspn(text, " \t"); *text != '\0'; text += strspn(text, " \t")) {
        size_t len = strcspn(text, " \t");
        if (n == HS_AGENT_FOR_MAX) {
            snprintf(why, why_n, "more than %d ports; run a second agent for the other servers",
                     HS_AGENT_FOR_MAX);
            return false;
        }
        snprintf(word, sizeof(word), "%.*s", (int)(len < WORD_N ? len : WORD_N - 1), text);
        if (!parse_port(word, &list[n]))
            return complain(why, why_n, word,
                            "is not a port from 1 to 65535: list the client ports of the servers "
                            "on this host, separated by spaces");
        for (uint32_t i = 0; i < n; i++)
            if (list[i] == list[n])
                return complain(why, why_n, word, "is listed twice");
        n++;
        text += len;
    }
    memcpy(c->agent_for, list, sizeof(list));
    c->agent_for_n = n;
    return true;
}

void conf_ports_text(const struct hs_conf *c, char *buf, size_t n)
{
    size_t used = 0;
    buf[0] = '\0';
    for (uint32_t i = 0; i < c->agent_for_n && used < n; i++)
        used += (size_t)snprintf(buf + used, n - used, "%s%" PRIu16, i == 0 ? "" : " ",
                                 c->agent_for[i]);
}

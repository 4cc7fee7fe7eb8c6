/* hosts.c - servers by name and client port: the values of join, monitor and agent-for. */
#include "conf_int.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

enum { CLIENT_PORT = 6379 };

static const char SEPARATORS[] = " \t,";

/* What a directive cannot keep of a valid address. Dropping it would lose a protection. */
static const char *unsupported(const struct hs_endpoint *e)
{
    if (e->user[0] != '\0' || e->password[0] != '\0')
        return "put the URL's credentials in guard-auth-user and guard-auth-pass";
    if (e->uses_tls)
        return "TLS is not chosen per address: use HOST:PORT, and set tls-cluster yes";
    if (strchr(e->host, '%') != NULL)
        return "a link-local address cannot be a seed";
    return NULL;
}

bool conf_hosts_parse(struct hs_conf_host *out, uint32_t *out_n, const char *text, char *why,
                      size_t why_n)
{
    struct hs_conf_host list[HS_JOIN_MAX] = {{{0}, 0, 0}};
    struct hs_endpoint e;
    uint32_t n = 0;
    _Static_assert(sizeof(list[0].name) >= sizeof(e.host), "every host name fits");
    for (text += strspn(text, SEPARATORS); *text != '\0'; n++) {
        if (n == HS_JOIN_MAX) {
            return hs_refuse(why, why_n, "more than %d servers; one reachable server is enough",
                             HS_JOIN_MAX);
        }
        const char *wrong = hs_endpoint_shift(&text, CLIENT_PORT, &e);
        wrong = wrong != NULL ? wrong : unsupported(&e);
        if (wrong != NULL)
            return hs_refuse(why, why_n, "address %" PRIu32 ": %s", n + 1, wrong);
        memcpy(list[n].name, e.host, sizeof(e.host));
        list[n].port = e.port;
        list[n].bus_port = e.bus_port;
    }
    memcpy(out, list, sizeof(list));
    *out_n = n;
    return true;
}

bool conf_hosts_doubt(const char *text, char read_as[HS_ENDPOINT_TEXT_LEN])
{
    struct hs_endpoint e;
    while (*text != '\0') {
        const char *word_end = text + strcspn(text, " \t");
        if (hs_endpoint_shift(&text, CLIENT_PORT, &e) != NULL)
            return false;
        bool has_port_word = text > word_end + strspn(word_end, SEPARATORS);
        if (e.is_ambiguous || has_port_word) {
            hs_endpoint_text(e.host, e.port, read_as);
            return true;
        }
    }
    return false;
}

void conf_hosts_text(const struct hs_conf_host *hosts, uint32_t hosts_n, char *buf, size_t n)
{
    struct hs_buffer out = hs_buffer_fixed(buf, n);
    for (uint32_t i = 0; i < hosts_n; i++) {
        char text[HS_ENDPOINT_TEXT_LEN];
        hs_endpoint_text(hosts[i].name, hosts[i].port, text);
        hs_buffer_printf(&out, "%s%s", i == 0 ? "" : " ", text);
        if (hosts[i].bus_port != 0 && hosts[i].bus_port != hosts[i].port + HS_BUS_PORT_OFFSET)
            hs_buffer_printf(&out, "@%" PRIu16, hosts[i].bus_port);
    }
}

uint16_t hs_conf_port_unlike_seed(const struct hs_conf *c)
{
    for (uint32_t i = 0; i < c->join_n && c->port != CLIENT_PORT; i++)
        if (c->join[i].port == CLIENT_PORT && c->join[i].bus_port == 0)
            return c->port;
    return 0;
}

bool conf_ports_parse(struct hs_conf *c, const char *text, char *why, size_t why_n)
{
    uint16_t list[HS_AGENT_FOR_MAX] = {0};
    uint32_t n = 0;
    for (text += strspn(text, SEPARATORS); *text != '\0'; text += strspn(text, SEPARATORS)) {
        size_t len = strcspn(text, SEPARATORS);
        if (n == HS_AGENT_FOR_MAX) {
            return hs_refuse(why, why_n,
                             "more than %d ports; run a second agent for the other servers",
                             HS_AGENT_FOR_MAX);
        }
        if (!hs_port_parse(text, len, &list[n])) {
            return hs_refuse(why, why_n,
                             "value %" PRIu32
                             " is not a port from 1 to 65535: list only the client ports "
                             "of the servers on this host",
                             n + 1);
        }
        for (uint32_t i = 0; i < n; i++)
            if (list[i] == list[n])
                return hs_refuse(why, why_n, "'%" PRIu16 "' is listed twice", list[n]);
        n++;
        text += len;
    }
    memcpy(c->agent_for, list, sizeof(list));
    c->agent_for_n = n;
    return true;
}

void conf_ports_text(const struct hs_conf *c, char *buf, size_t n)
{
    struct hs_buffer out = hs_buffer_fixed(buf, n);
    for (uint32_t i = 0; i < c->agent_for_n; i++)
        hs_buffer_printf(&out, "%s%" PRIu16, i == 0 ? "" : " ", c->agent_for[i]);
}

bool conf_skip_empty_join(struct conf_loader *l, uint32_t i)
{
    if (l->c->join_n > 0)
        conf_warn(l, "join is empty, so the earlier seeds stay");
    else if (l->is_rewritten)
        conf_warn(l, "join is empty, so this node has no seeds; give a value, or remove the line");
    else
        l->r->places[i] = (struct hs_conf_place){l->file, l->line, true};
    return true;
}

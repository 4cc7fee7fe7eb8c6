/* replies.c - parses INFO, CLUSTER NODES, CONFIG GET, CLIENT INFO and CLIENT LIST. */
#include "replies.h"

#include <string.h>

/* ---- INFO ---- */

static void add_replica(struct info *out, struct hs_arg ip)
{
    struct in6_addr a;
    out->replicas_n++;
    if (!ip_parse(ip.p, ip.n, &a))
        return;
    addresses_add(&out->replicas, &a);
    uint32_t i = addresses_find(&out->replicas, &a);
    if (i != HS_NIL)
        out->replicas_at[i]++;
}

static void take_field(struct hs_arg key, struct hs_arg value, struct info *out)
{
    if (hs_info_is_item(key, "slave")) {
        add_replica(out, hs_text_value(value, ',', "ip"));
    } else if (hs_info_is_item(key, "listener")) {
        struct hs_arg name = hs_text_value(value, ',', "name");
        out->has_listeners = true;
        out->has_unix_socket = out->has_unix_socket || hs_text_is(name, "unix");
        out->has_rdma = out->has_rdma || hs_text_is(name, "rdma");
        if (hs_text_is(name, "tcp") || hs_text_is(name, "tls"))
            ports_add(&out->ports, hs_text_count(hs_text_value(value, ',', "port")));
    }
}

void replies_info(const struct hs_reply *r, struct info *out)
{
    *out = (struct info){.is = hs_info_server(r)};
    ports_add(&out->ports, out->is.port);
    if (out->is.is_master || out->is.is_replica)
        out->role = out->is.is_master ? HS_LEASE_MASTER : HS_LEASE_REPLICA;
    for (struct hs_arg rest = hs_text_lines(r), key, value; hs_info_next(&rest, &key, &value);)
        take_field(key, value, out);
}

/* ---- CLUSTER NODES ---- */

static void add_master(struct masters *masters, const struct hs_nodes_line *line)
{
    struct in6_addr a;
    bool is_self = (line->flags & HS_NODE_MYSELF) != 0;
    if (line->slots_n == 0 || masters->n == MASTERS_MAX ||
        (!is_self && !ip_parse(line->ip, strlen(line->ip), &a)))
        return;
    if (!is_self)
        ip_text(&a, masters->v[masters->n].ip);
    masters->v[masters->n++].bus_port = line->cport;
}

bool replies_shard(const struct hs_reply *r, struct shard *out)
{
    struct hs_nodes_line line;
    *out = (struct shard){0};
    if (!hs_nodes_self(hs_text_lines(r), &line))
        return false;
    out->self = line.id;
    out->has_slots = line.slots_n > 0;
    for (struct hs_nodes_reader nodes = {.rest = hs_text_lines(r)}; hs_nodes_next(&nodes, &line);) {
        out->nodes_n++;
        add_master(&out->masters, &line);
    }
    return true;
}

/* ---- the optional commands ---- */

bool replies_config(const struct hs_reply *r, struct ports *ports, bool *has_unix_socket)
{
    *has_unix_socket |= hs_setting_find(r, "unixsocket").n > 0;
    ports_add(ports, hs_text_count(hs_setting_find(r, "port")));
    ports_add(ports, hs_text_count(hs_setting_find(r, "tls-port")));
    return r->type == HS_REPLY_ARRAY;
}

static void add_bind(struct binds *binds, struct hs_arg word)
{
    struct in6_addr a;
    if (hs_text_starts(word, "-")) /* the server starts without this address if the host lacks it */
        word = (struct hs_arg){word.p + 1, word.n - 1};
    if (hs_text_is(word, "*") || hs_text_is(word, "0.0.0.0"))
        binds->is_narrow[0] = false;
    else if (hs_text_is(word, "::*") || hs_text_is(word, "::"))
        binds->is_narrow[1] = false;
    else if (ip_parse(word.p, word.n, &a) && !IN6_IS_ADDR_UNSPECIFIED(&a) &&
             (binds->addresses.n < BINDS_MAX || addresses_find(&binds->addresses, &a) != HS_NIL))
        addresses_add(&binds->addresses, &a);
    else
        binds->is_narrow[0] = binds->is_narrow[1] = false;
}

/* An empty list, as from Redis 6.2, means all addresses. */
void replies_binds(const struct hs_reply *r, struct binds *binds)
{
    struct hs_arg words = hs_setting_find(r, "bind");
    do {
        add_bind(binds, hs_text_cut(&words, ' '));
    } while (words.n > 0);
}

/* "ip:port" or "[ip]:port". */
static bool parse_endpoint(struct hs_arg text, struct in6_addr *ip, uint16_t *port)
{
    char copy[HS_ENDPOINT_TEXT_LEN];
    struct hs_endpoint e;
    snprintf(copy, sizeof(copy), "%.*s", (int)text.n, text.p);
    if (hs_endpoint_parse(copy, 0, &e) != NULL)
        return false;
    *port = e.port;
    return ip_parse(e.host, strlen(e.host), ip);
}

bool replies_clients(const struct hs_reply *r, struct connections *out)
{
    *out = (struct connections){0};
    for (struct hs_arg rest = hs_text_lines(r); rest.n > 0;) {
        struct hs_arg line = hs_text_cut(&rest, '\n');
        struct connection c;
        if (parse_endpoint(hs_text_value(line, ' ', "addr"), &c.peer, &c.peer_port) &&
            parse_endpoint(hs_text_value(line, ' ', "laddr"), &c.local, &c.port))
            connections_add(out, &c);
    }
    return r->type == HS_REPLY_BULK;
}

/* replies.c - parses INFO, CLUSTER NODES, CONFIG GET, CLIENT INFO and CLIENT LIST. */
#include "replies.h"

#include <string.h>

enum { DIGITS_MAX = 12, MICROSECOND_DIGITS = 6 };

/* Removes and returns the text up to the separator, or all of it. */
static struct hs_arg cut(struct hs_arg *rest, char separator)
{
    const char *end = memchr(rest->p, separator, rest->n);
    struct hs_arg part = {rest->p, end != NULL ? (size_t)(end - rest->p) : rest->n};
    size_t used = part.n + (end != NULL);
    *rest = (struct hs_arg){rest->p + used, rest->n - used};
    return part;
}

static bool starts(struct hs_arg text, const char *prefix)
{
    return text.n >= strlen(prefix) && memcmp(text.p, prefix, strlen(prefix)) == 0;
}

static bool is(struct hs_arg text, const char *word)
{
    return text.n == strlen(word) && starts(text, word);
}

/* 0 unless the text is a whole number of a plausible length. */
static int64_t number(struct hs_arg text)
{
    int64_t v = 0;
    for (size_t i = 0; i < text.n; i++) {
        if (text.p[i] < '0' || text.p[i] > '9' || i == DIGITS_MAX)
            return 0;
        v = v * 10 + (text.p[i] - '0');
    }
    return v;
}

static int64_t microseconds(struct hs_arg text)
{
    int64_t seconds = number(cut(&text, '.'));
    return text.n == MICROSECOND_DIGITS ? seconds * 1000000 + number(text) : 0;
}

/* The value of a key in a list of key=value; empty if the key is missing. */
static struct hs_arg value_of(struct hs_arg list, char separator, const char *key)
{
    while (list.n > 0) {
        struct hs_arg pair = cut(&list, separator);
        if (is(cut(&pair, '='), key))
            return pair;
    }
    return list;
}

/* Splits "ip:port", where an IPv6 address has colons of its own. Returns the port. */
static struct hs_arg cut_port(struct hs_arg *address)
{
    const char *colon = memrchr(address->p, ':', address->n);
    if (colon == NULL)
        return (struct hs_arg){address->p, 0};
    struct hs_arg port = {colon + 1, address->n - (size_t)(colon + 1 - address->p)};
    address->n -= port.n + 1;
    return port;
}

static struct hs_arg text_of(const struct hs_reply *r)
{
    return r->type == HS_REPLY_BULK ? (struct hs_arg){r->text, r->n} : (struct hs_arg){"", 0};
}

/* ---- INFO ---- */

static bool is_numbered(struct hs_arg key, const char *prefix)
{
    size_t n = strlen(prefix);
    return starts(key, prefix) && key.n > n && key.p[n] >= '0' && key.p[n] <= '9';
}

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
    if (is(key, "run_id")) {
        out->run = hs_lease_run(value.p, value.n);
    } else if (is(key, "process_id")) {
        out->pid = number(value);
    } else if (is(key, "tcp_port")) {
        ports_add(&out->ports, number(value));
    } else if (is(key, "used_cpu_sys") || is(key, "used_cpu_user")) {
        out->cpu_us = (out->cpu_us + microseconds(value)) % (INT64_MAX / 2);
    } else if (is(key, "role") && is(value, "master")) {
        out->role = HS_LEASE_MASTER;
    } else if (is(key, "role") && (is(value, "slave") || is(value, "replica"))) {
        out->role = HS_LEASE_REPLICA;
    } else if (is_numbered(key, "slave")) {
        add_replica(out, value_of(value, ',', "ip"));
    } else if (is_numbered(key, "listener")) {
        struct hs_arg name = value_of(value, ',', "name");
        out->has_listeners = true;
        out->has_unix_socket = out->has_unix_socket || is(name, "unix");
        if (is(name, "tcp") || is(name, "tls"))
            ports_add(&out->ports, number(value_of(value, ',', "port")));
    }
}

void replies_info(const struct hs_reply *r, struct info *out)
{
    *out = (struct info){0};
    for (struct hs_arg rest = text_of(r); rest.n > 0;) {
        struct hs_arg line = cut(&rest, '\n');
        struct hs_arg value = cut(&line, '\r');
        struct hs_arg key = cut(&value, ':');
        take_field(key, value, out);
    }
}

/* ---- CLUSTER NODES ---- */

struct listed {
    struct hs_arg id;
    bool is_myself;
};

static bool next_listed(struct hs_arg *rest, struct listed *out)
{
    while (rest->n > 0) {
        struct hs_arg line = cut(rest, '\n');
        out->id = cut(&line, ' ');
        cut(&line, ' ');
        out->is_myself = starts(cut(&line, ' '), "myself");
        if (out->id.n == HS_ID_LEN)
            return true;
    }
    return false;
}

bool replies_shard(const struct hs_reply *r, struct shard *out)
{
    struct listed self = {0}, other;
    struct hs_arg rest = text_of(r);
    *out = (struct shard){0};
    while (!self.is_myself)
        if (!next_listed(&rest, &self))
            return false;
    for (size_t i = 0; i < HS_ID_LEN; i++)
        if (self.id.p[i] == '\0' || strchr("0123456789abcdef", self.id.p[i]) == NULL)
            return false;
    memcpy(out->self.hex, self.id.p, HS_ID_LEN);
    for (rest = text_of(r); next_listed(&rest, &other);)
        out->nodes_n++;
    return true;
}

/* ---- the optional commands ---- */

bool replies_config(const struct hs_reply *r, struct ports *ports, bool *has_unix_socket)
{
    struct hs_reply rest = *r, name, value;
    while (hs_reply_shift(&rest, &name) && hs_reply_shift(&rest, &value))
        if (hs_reply_equals(&name, "unixsocket"))
            *has_unix_socket = text_of(&value).n > 0;
        else
            ports_add(ports, number(text_of(&value)));
    return r->type == HS_REPLY_ARRAY;
}

/* "ip:port" or "[ip]:port". */
static bool parse_endpoint(struct hs_arg text, struct in6_addr *ip, uint16_t *port)
{
    int64_t n = number(cut_port(&text));
    if (text.n >= 2 && text.p[0] == '[')
        text = (struct hs_arg){text.p + 1, text.n - 2};
    *port = (uint16_t)n;
    return n > 0 && n <= UINT16_MAX && ip_parse(text.p, text.n, ip);
}

bool replies_clients(const struct hs_reply *r, struct connections *out)
{
    *out = (struct connections){0};
    for (struct hs_arg rest = text_of(r); rest.n > 0;) {
        struct hs_arg line = cut(&rest, '\n');
        struct connection c;
        if (parse_endpoint(value_of(line, ' ', "addr"), &c.peer, &c.peer_port) &&
            parse_endpoint(value_of(line, ' ', "laddr"), &c.local, &c.port))
            connections_add(out, &c);
    }
    return r->type == HS_REPLY_BULK;
}

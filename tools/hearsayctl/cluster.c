/* cluster.c - reads the reply to HEARSAY STATUS. Unknown keys and trailing fields are ignored,
 * so that a newer server can add them. */
#include "cluster.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum field {
    ID,
    IP,
    PORT,
    TLS_PORT,
    HOSTNAME,
    ZONE,
    ROLE,
    MASTER,
    STATE,
    EPOCH,
    SLOTS,
    NAME,
    BUS_PORT,
    OFFSET,
    REPLICATION,
    LAG,
    UNSTABLE,
    RESTARTING,
    FIELDS
};

static _Noreturn void reject(const struct server *s)
{
    die(EXIT_CANNOT_ASK, "%s sent a malformed reply to HEARSAY STATUS, or its hearsayd is too old",
        s->address);
}

/* A state that this version does not know is not a healthy one. */
static enum node_state parse_state(const struct hs_reply *name)
{
    for (int state = 0; state < NODE_STATES; state++)
        if (hs_reply_equals(name, node_state_names[state]))
            return (enum node_state)state;
    return NODE_UNREACHABLE;
}

static void parse_node(struct node *n, const struct server *s, struct hs_reply row)
{
    struct hs_reply f[FIELDS], first, last;
    for (int i = 0; i < FIELDS; i++)
        if (!hs_reply_shift(&row, &f[i]))
            reject(s);
    reply_copy(&f[ID], n->id, sizeof(n->id));
    reply_copy(&f[IP], n->ip, sizeof(n->ip));
    reply_copy(&f[HOSTNAME], n->hostname, sizeof(n->hostname));
    reply_copy(&f[ZONE], n->zone, sizeof(n->zone));
    reply_copy(&f[MASTER], n->master_id, sizeof(n->master_id));
    node_set_address(n, s, (uint16_t)f[PORT].number, (uint16_t)f[TLS_PORT].number);
    n->is_replica = hs_reply_equals(&f[ROLE], "replica");
    n->state = parse_state(&f[STATE]);
    n->epoch = f[EPOCH].number;
    reply_copy(&f[NAME], n->name, sizeof(n->name));
    n->bus_port = (uint16_t)f[BUS_PORT].number;
    n->offset = f[OFFSET].number;
    reply_copy(&f[REPLICATION], n->replication, sizeof(n->replication));
    n->lag = f[LAG].number;
    n->is_unstable = f[UNSTABLE].number != 0;
    n->is_restarting = f[RESTARTING].number != 0;
    while (hs_reply_shift(&f[SLOTS], &first) && hs_reply_shift(&f[SLOTS], &last)) {
        if (first.number < 0 || first.number > last.number || last.number >= HS_SLOTS ||
            n->slots_n >= HS_SLOTS)
            reject(s);
        node_add_range(n, (uint16_t)first.number, (uint16_t)last.number);
    }
}

static void parse_guard(struct cluster *c, struct hs_reply guard)
{
    struct hs_reply mode = reply_field(guard, "mode");
    c->guard.is_present = guard.type == HS_REPLY_ARRAY;
    c->guard.acts = hs_reply_equals(&mode, "yes");
    c->guard.is_ready = reply_field(guard, "ready").number != 0;
    c->guard.up = reply_field(guard, "up").number;
    c->guard.known = reply_field(guard, "known").number;
    c->guard.paused_s = (int32_t)reply_field(guard, "paused-s").number;
}

void cluster_parse(struct cluster *c, const struct server *s, struct hs_reply reply)
{
    struct hs_reply state = reply_field(reply, "state"), nodes = reply_field(reply, "nodes");
    struct hs_reply hash = reply_field(reply, "hash"), fleet = reply_field(reply, "fleet");
    struct hs_reply has_list = reply_field(reply, "has-list");
    struct hs_reply ip = reply_field(reply, "ip"), ip_source = reply_field(reply, "ip-source");
    struct hs_reply load_state = reply_field(reply, "load-state");
    struct hs_reply problems = reply_field(reply, "problems"), item;
    if (nodes.type != HS_REPLY_ARRAY || nodes.number > UINT16_MAX)
        reject(s);
    *c = (struct cluster){
        .state = hs_reply_equals(&state, "ok")     ? CLUSTER_OK
                 : hs_reply_equals(&state, "fail") ? CLUSTER_FAIL
                                                   : CLUSTER_UNKNOWN,
        .monitors = reply_field(reply, "monitors").number != 0,
        .is_fleet = fleet.n > 0,
        .lacks_list = has_list.type == HS_REPLY_INTEGER && has_list.number == 0,
        .is_drained = reply_field(reply, "drained").number != 0,
        .is_watch_only = reply_field(reply, "watch-only").number != 0,
        .own_port =
            (uint16_t)reply_field(reply, s->remote.conn.tls != NULL ? "tls-port" : "port").number,
        .own_bus_port = (uint16_t)reply_field(reply, "bus-port").number,
        .epoch = reply_field(reply, "epoch").number,
        .open_slots = reply_field(reply, "open-slots").number,
        .known = reply_field(reply, "known").number,
        .handshakes = reply_field(reply, "handshakes").number,
        .events_oldest = reply_field(reply, "events-oldest").number,
        .events_newest = reply_field(reply, "events-newest").number,
        .nodes = allocate((size_t)nodes.number, sizeof(*c->nodes)),
    };
    reply_copy(&fleet, c->fleet, sizeof(c->fleet));
    reply_copy(&hash, c->hash, sizeof(c->hash));
    reply_copy(&ip, c->ip, sizeof(c->ip));
    reply_copy(&ip_source, c->ip_source, sizeof(c->ip_source));
    reply_copy(&load_state, c->load_state, sizeof(c->load_state));
    report_parse(&c->report, s, reply);
    parse_guard(c, reply_field(reply, "guard"));
    while (c->problems_n < HS_MONITOR_PROBLEMS_MAX && hs_reply_shift(&problems, &item))
        reply_copy(&item, c->problems[c->problems_n++], HS_MONITOR_PROBLEM_LEN);
    while (hs_reply_shift(&nodes, &item))
        parse_node(&c->nodes[c->nodes_n++], s, item);
    if ((c->nodes_n == 0 && !c->monitors) || c->events_oldest < 0 ||
        c->events_newest < c->events_oldest)
        reject(s);
}

static void fetch(struct cluster *c, struct server *s, const char *const *words, size_t words_n)
{
    struct hs_reply reply = server_try(s, words, words_n);
    if (reply_is_unknown_command(&reply)) {
        stock_fetch(c, s);
    } else {
        server_require_success(s, &reply);
        cluster_parse(c, s, reply);
        c->omitted_n = c->is_fleet && c->known > c->nodes_n ? (uint32_t)c->known - c->nodes_n : 0;
    }
    /* A node that has met no other does not know its own IP address. */
    if (!c->monitors && c->nodes_n > 0 && c->nodes[0].ip[0] == '\0')
        snprintf(c->nodes[0].address, ADDRESS_LEN, "%s", s->address);
}

void cluster_fetch(struct cluster *c, struct server *s)
{
    fetch(c, s, WORDS("HEARSAY", "STATUS"));
}

void cluster_fetch_part(struct cluster *c, struct server *s, uint32_t count,
                        const char *const *names, size_t names_n)
{
    char number[16];
    const char *words[4 + PART_NAMES_MAX] = {"HEARSAY", "STATUS", "BRIEF", number};
    HS_ASSERT(names_n <= PART_NAMES_MAX);
    snprintf(number, sizeof(number), "%u", count);
    for (size_t i = 0; i < names_n; i++)
        words[4 + i] = names[i];
    fetch(c, s, words, 4 + names_n);
}

void cluster_free(struct cluster *c)
{
    for (uint32_t i = 0; i < c->nodes_n; i++)
        free(c->nodes[i].ranges);
    free(c->nodes);
    report_free(&c->report);
}

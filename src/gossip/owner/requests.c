/* requests.c - executes the requests of client sessions.
 *
 * The owner borrows a request until HS_OUT_REPLY. The reply follows the snapshot that contains the
 * request's effects, so clients read their own writes.
 */
#include "owner_int.h"

#include "hearsay/linger.h"

#include <string.h>
#include <time.h>

enum { STALL_MIN_MS = 5000 }; /* minimum send stall timeout, for short node timeouts */

/* The core answers most commands within this step. SAVECONFIG waits for the disk. */
static void command(struct hs_owner *o, struct hs_request *req)
{
    req->cmd.token = (uint64_t)(uintptr_t)req;
    req->next = o->asked;
    o->asked = req;
    struct hs_event ev = {.type = HS_EV_COMMAND, .cmd = &req->cmd};
    if (req->cmd.type == HS_CMD_MEET)
        owner_meet_asked(o, &req->cmd);
    owner_step(o, &ev);
}

static struct hs_net_limit limit_of(const struct hs_conf_limit *l)
{
    return (struct hs_net_limit){.hard = l->hard, .soft = l->soft, .soft_s = l->soft_s};
}

/* An explicit limit also applies to loopback. The default does not, because one host may run many
 * nodes or a load test. */
static struct hs_net_share share_of(uint32_t asked, uint32_t otherwise)
{
    return (struct hs_net_share){.max = asked != 0 ? asked : otherwise, .loopback = asked != 0};
}

void hs_owner_net_tune(const struct hs_conf *conf, struct hs_net_tune *out)
{
    uint32_t timeout_ms = conf->node_timeout_ms;
    *out = (struct hs_net_tune){
        .sendbuf_limit = conf->link_sendbuf_limit,
        .clients_memory_max = conf->maxmemory_clients,
        .clients_max = conf->maxclients,
        .dial_timeout_ms = timeout_ms,
        .stall_timeout_ms = timeout_ms > STALL_MIN_MS ? timeout_ms : STALL_MIN_MS,
        .client_timeout_s = conf->timeout_s,
        .tcp_keepalive_s = conf->tcp_keepalive_s,
        .link_keepalive_s = (timeout_ms + 499) / 500, /* two node timeouts, in seconds */
        .read_pause_ms = hs_read_pause_ms(conf->linger_ms),
        .verify_senders = conf->verify_node_id,
        .links_per_ip = share_of(conf->links_per_address, conf->nodes_max),
        .clients_per_ip = share_of(conf->clients_per_address, (conf->maxclients + 1) / 2),
        .reply = limit_of(&conf->outbuf[HS_LIMIT_NORMAL]),
        .push = limit_of(&conf->outbuf[HS_LIMIT_PUBSUB]),
    };
}

void owner_adopt_conf(struct hs_owner *o, struct hs_request *req)
{
    if (req->conf_n != o->conf_n) { /* the request would undo a concurrent change */
        req->err = HS_CMD_ERR_CONF_CHANGED;
        return;
    }
    struct hs_core_conf core_conf;
    hs_owner_core_conf(req->conf, &core_conf);
    struct hs_cmd cmd = {.type = HS_CMD_CONF, .conf = &core_conf};
    struct hs_event ev = {.type = HS_EV_COMMAND, .cmd = &cmd};
    owner_step(o, &ev);
    struct hs_net_tune tune;
    hs_owner_net_tune(req->conf, &tune);
    hs_net_tune(o->net, &tune);
    o->tuned_ms = o->now.mono.ms;
    if (req->keys != NULL)
        hs_tls_adopt(o->tls, req->keys);
    req->keys = NULL;
    hs_conf_copy(&o->conf, req->conf);
    o->conf_n++;
    owner_review_links(o);
    o->published_stale = true;
    hs_log_set_level(o->conf.loglevel);
    hs_log_set_format(o->conf.log_format);
    req->err = HS_CMD_OK;
}

/* Sleeps in short slices, so that a shutdown can interrupt DEBUG SLEEP. */
static void stand_still(struct hs_owner *o, int64_t ms)
{
    while (ms > 0 && !atomic_load(&o->stop)) {
        int64_t slice = ms < 100 ? ms : 100;
        struct timespec ts = {.tv_nsec = slice * 1000000};
        nanosleep(&ts, NULL);
        ms -= slice;
    }
}

void owner_request(struct hs_owner *o, struct hs_request *req)
{
    switch (req->kind) {
    case HS_REQ_COMMAND:
        command(o, req);
        break;
    case HS_REQ_CONF:
        owner_adopt_conf(o, req);
        owner_answer(o, req);
        break;
    case HS_REQ_SHUTDOWN:
        req->next = o->shutdowns;
        o->shutdowns = req;
        o->shutdown(o->shutdown_ctx);
        break;
    case HS_REQ_SLEEP:
        stand_still(o, req->number);
        owner_answer(o, req);
        break;
    case HS_REQ_ACCUSERS:
        req->number =
            hs_core_accusers(o->core, &req->cmd.id, o->now, req->accusers, req->accusers_max);
        owner_answer(o, req);
        break;
    case HS_REQ_PUBLISH:
        (req->cmd.publish.ask.is_count ? owner_count : owner_publish)(o, req);
        break;
    case HS_REQ_REPLY:
        owner_ask_reply(o, req);
        break;
    case HS_REQ_REWRITE:
        owner_rewrite(o, req);
        break;
    case HS_REQ_REFRESH:
        owner_answer(o, req);
        break;
    }
}

void hs_owner_core_conf(const struct hs_conf *conf, struct hs_core_conf *out)
{
    *out = (struct hs_core_conf){
        .node_timeout_ms = conf->node_timeout_ms,
        .restart_timeout_ms = conf->restart_timeout_ms,
        .ping_interval_ms = conf->ping_interval_ms,
        .digest_nodes = conf->digest_nodes,
        .gossip_percent = conf->gossip_percent,
        .blacklist_ttl_s = conf->blacklist_ttl_s,
        .migration_barrier = conf->migration_barrier,
        .replica_validity_factor = conf->replica_validity_factor,
        .require_full_coverage = conf->require_full_coverage,
        .replica_no_failover = conf->replica_no_failover == HS_NO_FAILOVER_YES,
        .no_failover_if_empty = conf->replica_no_failover == HS_NO_FAILOVER_IF_EMPTY,
        .allow_replica_migration = conf->allow_replica_migration,
        .watch_only = hs_conf_watches_only(conf),
        .is_monitor = hs_conf_is_outside(conf),
        .tls_cluster = conf->tls_cluster,
        .has_key = hs_conf_has_key(conf),
        .has_seeds = conf->join_n > 0,
        .keep_ms = conf->service_hold_s * 1000,
        .hold_down_ms = conf->hold_down_s * 1000,
        .linger_ms = conf->linger_ms,
        .gossip_interval_ms = conf->gossip_interval_ms,
        .change_rate = hs_conf_is_fleet(conf) ? conf->change_rate : 0,
        .admits_unnamed = conf->admit_unnamed,
        .cluster_name = hs_conf_name_hash(conf),
        .reap_after_ms = hs_conf_is_fleet(conf) ? conf->reap_after_s * 1000 : 0,
        .port = conf->announce_port != 0 ? conf->announce_port : conf->port,
        .tls_port = conf->announce_tls_port != 0 ? conf->announce_tls_port : conf->tls_port,
        .cport = conf->announce_bus_port != 0 ? conf->announce_bus_port : hs_conf_bus_port(conf),
    };
    memcpy(out->announce_ip, conf->announce_ip, sizeof(out->announce_ip));
    memcpy(out->client_ipv4, conf->announce_client_ipv4, sizeof(out->client_ipv4));
    memcpy(out->client_ipv6, conf->announce_client_ipv6, sizeof(out->client_ipv6));
    out->client_port = conf->announce_client_port;
    out->client_tls_port = conf->announce_client_tls_port;
    memcpy(out->zone, conf->availability_zone, sizeof(out->zone));
    memcpy(out->hostname, conf->announce_hostname, sizeof(out->hostname));
    memcpy(out->nodename, conf->announce_nodename, sizeof(out->nodename));
}

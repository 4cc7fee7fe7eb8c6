/* info.c - turns INFO into the guard's facts. A reply has all sections, or only Replication or
 * Errorstats. A section omits the fields that do not apply.
 *
 * tests/guard/info_fields.txt classifies every field, and says why the other fields are ignored.
 */
#include "guard_io_int.h"

#include <stdio.h>

enum { CONFIRMING_LAG_S = 2 };

/* The number of a key in a list such as "offset=14,lag=0". */
static int64_t item(struct hs_arg list, const char *key)
{
    return hs_text_integer(hs_text_value(list, ',', key), 0);
}

/* "ip=10.0.0.2,port=6379,state=online,offset=14,lag=0". A replica acknowledges every second. During
 * its full sync it has acknowledged offset 0, but it can confirm writes before the next report. A
 * backup tool has no port, and Valkey lists a replica's RDB channel separately. */
static void take_replica(struct hs_arg list, struct hs_guard_info *i, struct info_extra *x)
{
    struct hs_arg ip = hs_text_value(list, ',', "ip");
    bool has_confirmed = item(list, "offset") > 0, is_live = item(list, "lag") <= CONFIRMING_LAG_S;
    i->confirming_n += has_confirmed && is_live;
    bool may_sync = item(list, "port") != 0 && !hs_text_contains(list, "type=rdb-channel");
    i->attached_n += has_confirmed || (is_live && (may_sync || hs_text_contains(list, "=online")));
    if (x->replicas_n == GUARD_IO_REPLICAS_MAX || ip.n == 0)
        return;
    struct address *a = &x->replicas[x->replicas_n++];
    snprintf(a->ip, sizeof(a->ip), "%.*s", (int)ip.n, ip.p);
    a->port = (uint16_t)item(list, "port");
}

static struct hs_guard_health health(struct hs_arg t, const struct hs_server_info *server)
{
    int64_t memory =
        hs_info_number(t, "used_memory") - hs_info_number(t, "mem_not_counted_for_evict");
    return (struct hs_guard_health){
        .is_known = hs_text_contains(t, "# Memory"),
        .memory = hs_max(0, memory),
        .memory_max = hs_info_number(t, "maxmemory"),
        .evicts = hs_info_differs(t, "maxmemory_policy", "noeviction"),
        .policy = hs_info_hash(t, "maxmemory_policy"),
        .host_memory = hs_info_number(t, "total_system_memory"),
        .evicted_n = hs_info_number(t, "evicted_keys"),
        .refuses_writes = hs_info_differs(t, "paused_actions", "none") ||
                          hs_info_find(t, "shutdown_in_milliseconds").n > 0,
        .clients = hs_info_number(t, "connected_clients"),
        .clients_max = hs_info_number(t, "maxclients"),
        .links = hs_info_number(t, "cluster_connections"),
        .full_syncs_n = hs_info_number(t, "sync_full"),
        .partial_syncs_n = hs_info_number(t, "sync_partial_ok"),
        .functions_n = hs_info_number(t, "number_of_functions"),
        .arch_bits = hs_info_number(t, "arch_bits"),
        .has_aof = hs_info_number(t, "aof_enabled") != 0,
        .hz = (uint32_t)hs_info_number(t, "hz"),
        .hides_snapshot_age = server->redis_version < 700,
    };
}

/* The value exceeds what hs_info_number() returns. */
static int64_t clock_ms(struct hs_arg t)
{
    uint64_t us;
    return hs_text_number(hs_info_find(t, "server_time_usec"), INT64_MAX, &us) ? (int64_t)us / 1000
                                                                               : 0;
}

static int64_t failed_calls(struct hs_arg t, const char *name)
{
    return item(hs_info_find(t, name), "failed_calls");
}

/* A replica rejects CLUSTER SETSLOT for a node that it has not met yet, and learns the slot's owner
 * by gossip. failed_calls also counts the commands of clients, so only its growth within the same
 * poll explains new errors. A growth that exceeds those errors leaves a doubt. */
static void take_rejections(struct hs_arg t, bool is_replica, struct hs_guard_info *i)
{
    struct hs_guard_rejections *r = &i->health.rejections;
    int64_t errors_n = hs_info_number(t, "unexpected_error_replies");
    int64_t slots_n = i->knows_migrations ? failed_calls(t, "cmdstat_cluster|setslot") : 0;
    int64_t functions_n = failed_calls(t, "cmdstat_function|load") +
                          failed_calls(t, "cmdstat_function|delete") +
                          failed_calls(t, "cmdstat_function|restore");
    if (!hs_text_contains(t, "# Commandstats")) { /* the view has this server as a master */
        r->errors_n = is_replica ? r->errors_n : errors_n;
        return;
    }
    if (errors_n < r->errors_n || slots_n < r->slots_n || functions_n < r->functions_n)
        *r = (struct hs_guard_rejections){0}; /* CONFIG RESETSTAT */
    int64_t new_n = errors_n - r->errors_n, slots = slots_n - r->slots_n;
    int64_t writes = hs_max(0, new_n - slots - (functions_n - r->functions_n));
    *r = (struct hs_guard_rejections){errors_n, slots_n, functions_n,
                                      r->n + new_n - (slots <= new_n ? slots : 0),
                                      r->writes_n + writes};
}

static void take_server(const struct hs_server_info *server, struct hs_guard_info *i)
{
    i->run = server->run;
    i->up_s = server->uptime_s;
    i->version = server->release;
    i->is_hearsayd = server->is_hearsayd;
    i->is_valkey = server->valkey_version != 0;
    i->knows_migrations = server->valkey_version >= 800;
    i->keeps_acl_order = server->redis_version >= 702;
    i->restarts_a_vote = server->valkey_version >= 801;
}

static void take_replication(struct hs_arg t, bool is_replica, struct hs_guard_info *i)
{
    struct hs_arg host = hs_info_find(t, "master_host");
    snprintf(i->master_ip, sizeof(i->master_ip), "%.*s", (int)host.n, host.p);
    i->master_port = (uint16_t)hs_info_number(t, "master_port");
    i->is_replica = is_replica;
    i->link_up = hs_text_is(hs_info_find(t, "master_link_status"), "up");
    i->is_syncing = hs_info_number(t, "master_sync_in_progress") != 0;
    i->heard_s = hs_text_integer(hs_info_find(t, "master_last_io_seconds_ago"), -1);
    i->down_s = hs_text_integer(hs_info_find(t, "master_link_down_since_seconds"), -1);
    i->was_synced = i->down_s >= 0;
    i->offset = hs_info_number(t, is_replica ? "slave_repl_offset" : "master_repl_offset");
    i->read_offset = hs_info_number(t, "slave_read_repl_offset");
    i->history = hs_info_hash(t, "master_replid");
    i->former_history = hs_info_hash(t, "master_replid2");
    i->former_offset = hs_text_integer(hs_info_find(t, "second_repl_offset"), 1) - 1;
    i->needs_replicas = hs_info_find(t, "min_slaves_good_slaves").n > 0;
    i->good_replicas = hs_info_number(t, "min_slaves_good_slaves");
    i->confirming_n = i->attached_n = 0;
}

static void take_persistence(struct hs_arg t, struct hs_guard_info *i, struct info_extra *x)
{
    i->is_loading = hs_info_number(t, "loading") != 0;
    i->writes = hs_info_number(t, "rdb_changes_since_last_save");
    i->changes = i->is_loading + i->writes + hs_info_number(t, "rdb_last_load_keys_loaded") +
                 hs_info_number(t, "rdb_last_load_keys_expired");
    x->has_rdb_error = hs_info_differs(t, "rdb_last_bgsave_status", "ok");
    x->has_aof_error = i->health.has_aof && hs_info_differs(t, "aof_last_write_status", "ok");
    x->has_rewrite_error =
        i->health.has_aof && hs_info_differs(t, "aof_last_bgrewrite_status", "ok");
}

/* The fields that can occur more than once. */
static void take_lists(struct hs_arg t, struct hs_guard_info *i, struct info_extra *x)
{
    for (struct hs_arg name, list; hs_info_next(&t, &name, &list);) {
        if (hs_info_is_item(name, "slave")) {
            take_replica(list, i, x);
        } else if (hs_info_is_item(name, "db")) {
            i->keys += item(list, "keys");
            i->expiring += item(list, "expires");
            i->health.has_expiry |= item(list, "expires") > 0 || item(list, "subexpiry") > 0 ||
                                    item(list, "keys_with_volatile_items") > 0;
        } else if (hs_text_is(name, "module")) {
            i->health.modules += guard_io_hash_pair(hs_text_value(list, ',', "name"),
                                                    hs_text_value(list, ',', "ver"));
        }
    }
}

void guard_io_parse_info(const struct hs_reply *r, struct hs_guard_info *info,
                         struct info_extra *extra)
{
    struct hs_arg t = hs_text_lines(r);
    struct hs_server_info server = hs_info_server(r);
    *extra = (struct info_extra){.ooms_n = -1, .port = server.port};
    if (hs_text_contains(t, "# Server")) {
        struct hs_guard_health old =
            server.run == info->run ? info->health : (struct hs_guard_health){0};
        take_server(&server, info);
        info->health = health(t, &server);
        info->health.had_evicted = old.had_evicted || old.evicted_n > 0;
        info->health.rejections = old.rejections;
        take_rejections(t, server.is_replica, info);
        extra->clock_ms = clock_ms(t);
        extra->evicts_only_expiring =
            hs_text_starts(hs_info_find(t, "maxmemory_policy"), "volatile-");
    }
    if (server.is_master || server.is_replica)
        take_replication(t, server.is_replica, info);
    if (hs_text_contains(t, "# Persistence"))
        take_persistence(t, info, extra);
    if (hs_text_contains(t, "# Errorstats")) {
        info->downs = item(hs_info_find(t, "errorstat_CLUSTERDOWN"), "count");
        extra->ooms_n = item(hs_info_find(t, "errorstat_OOM"), "count");
    }
    if (hs_text_contains(t, "# Keyspace"))
        info->keys = info->expiring = 0;
    take_lists(t, info, extra);
}

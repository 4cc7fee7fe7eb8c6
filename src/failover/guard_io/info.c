/* info.c - turns INFO into the guard's facts. A reply has all sections that guards use, or only
 * Replication or Errorstats. One number that cannot be read makes the whole reply unknown.
 *
 * tests/guard/info_fields.txt classifies every field, and says why the other fields are ignored.
 */
#include "guard_io_int.h"

#include <stdio.h>

enum { CONFIRMING_LAG_S = 2 };

/* The values that a server can report for each kind of number. */
struct range {
    int64_t min, max;
};
static const struct range COUNTER = {0, INT64_MAX}; /* also replication offsets */
static const struct range SIGNED = {INT64_MIN, INT64_MAX};
static const struct range SIZE = {0, HS_GUARD_SIZE_MAX};
static const struct range PORT = {0, UINT16_MAX};
/* A million years, which fit as milliseconds. A clock that was set back makes an age negative. */
static const struct range SECONDS = {-(INT64_C(1) << 45), INT64_C(1) << 45};

struct reading {
    struct hs_arg text;
    struct info_extra *extra;
    bool (*is_write)(struct hs_arg command);
};

static void mark_unreadable(struct reading *t, const char *name)
{
    if (t->extra->unreadable == NULL)
        t->extra->unreadable = name;
}

/* Servers omit the fields that do not apply, or that their version lacks. */
static int64_t convert(struct reading *t, const char *name, struct hs_arg value, struct range range,
                       int64_t if_omitted)
{
    int64_t n = if_omitted;
    if (value.n > 0 && !hs_text_integer(value, range.min, range.max, &n))
        mark_unreadable(t, name);
    return n;
}

static int64_t field_or(struct reading *t, const char *name, struct range range, int64_t if_omitted)
{
    return convert(t, name, hs_info_find(t->text, name), range, if_omitted);
}

static int64_t field(struct reading *t, const char *name, struct range range)
{
    return field_or(t, name, range, 0);
}

/* The number of a key in a list such as "offset=14,lag=0". */
static int64_t item(struct reading *t, struct hs_arg list, const char *key, struct range range)
{
    return convert(t, key, hs_text_value(list, ',', key), range, 0);
}

/* Operators may set any unsigned limit. Limits that no server can reach are all alike. */
static int64_t limit(struct reading *t, const char *name)
{
    uint64_t n = 0;
    struct hs_arg value = hs_info_find(t->text, name);
    if (value.n > 0 && !hs_text_number(value, UINT64_MAX, &n))
        mark_unreadable(t, name);
    return n < HS_GUARD_SIZE_MAX ? (int64_t)n : HS_GUARD_SIZE_MAX;
}

/* "ip=10.0.0.2,port=6379,state=online,offset=14,lag=0". A replica acknowledges every second. During
 * its full sync it has acknowledged offset 0, but it can confirm writes before the next report. A
 * backup tool has no port, and Valkey lists a replica's RDB channel separately. */
static void take_replica(struct reading *t, struct hs_arg list, struct hs_guard_info *i)
{
    struct info_extra *x = t->extra;
    struct hs_arg ip = hs_text_value(list, ',', "ip");
    bool has_confirmed = item(t, list, "offset", COUNTER) > 0;
    bool is_live = item(t, list, "lag", SIGNED) <= CONFIRMING_LAG_S;
    i->confirming_n += has_confirmed && is_live;
    int64_t port = item(t, list, "port", SIGNED); /* a replica may announce any number */
    bool may_sync = port != 0 && !hs_text_contains(list, "type=rdb-channel");
    i->attached_n += has_confirmed || (is_live && (may_sync || hs_text_contains(list, "=online")));
    if (x->replicas_n == GUARD_IO_REPLICAS_MAX || ip.n == 0)
        return;
    struct address *a = &x->replicas[x->replicas_n++];
    snprintf(a->ip, sizeof(a->ip), "%.*s", (int)ip.n, ip.p);
    a->port = port > 0 && port <= UINT16_MAX ? (uint16_t)port : 0;
}

static struct hs_guard_health health(struct reading *t, const struct hs_server_info *server)
{
    int64_t memory = field(t, "used_memory", SIZE) - field(t, "mem_not_counted_for_evict", SIZE);
    return (struct hs_guard_health){
        .is_known = hs_text_contains(t->text, "# Memory"),
        .memory = hs_max(0, memory),
        .memory_max = limit(t, "maxmemory"),
        .evicts = hs_info_differs(t->text, "maxmemory_policy", "noeviction"),
        .policy = hs_info_hash(t->text, "maxmemory_policy"),
        .host_memory = limit(t, "total_system_memory"),
        .evicted_n = field(t, "evicted_keys", COUNTER),
        .refuses_writes = hs_info_differs(t->text, "paused_actions", "none") ||
                          hs_info_find(t->text, "shutdown_in_milliseconds").n > 0,
        .clients = field(t, "connected_clients", SIZE),
        .clients_max = limit(t, "maxclients"),
        .links = field(t, "cluster_connections", SIZE),
        .full_syncs_n = field(t, "sync_full", COUNTER),
        .partial_syncs_n = field(t, "sync_partial_ok", COUNTER),
        .functions_n = field(t, "number_of_functions", SIZE),
        .arch_bits = field(t, "arch_bits", COUNTER),
        /* This field follows the setting appendonly. aof_enabled is 0 while the AOF loads, and 1
         * during a BACKUP, whose AOF no restart reads. */
        .has_aof = hs_info_find(t->text, "aof_current_size").n > 0,
        .hz = (uint32_t)field(t, "hz", (struct range){0, UINT32_MAX}),
        .hides_snapshot_age = server->redis_version < GUARD_IO_REDIS_7,
    };
}

static int64_t statistic(struct reading *t, const char *name, const char *key)
{
    return convert(t, name, hs_text_value(hs_info_find(t->text, name), ',', key), COUNTER, 0);
}

static int64_t failed_calls(struct reading *t, const char *name)
{
    return statistic(t, name, "failed_calls");
}

/* A replica rejects CLUSTER SETSLOT for a node that it has not met yet, and learns the slot's owner
 * by gossip. failed_calls also counts the commands of clients, so only its growth within the same
 * poll explains new errors. A growth that exceeds those errors leaves a doubt. */
static void take_rejections(struct reading *t, const struct hs_server_info *server,
                            struct hs_guard_info *i)
{
    struct hs_guard_rejections *r = &i->health.rejections;
    int64_t errors_n = field(t, "unexpected_error_replies", COUNTER);
    int64_t slots_n = i->knows_migrations ? failed_calls(t, "cmdstat_cluster|setslot") : 0;
    int64_t functions_n = hs_guard_sum(failed_calls(t, "cmdstat_function|load"),
                                       failed_calls(t, "cmdstat_function|delete"));
    functions_n = hs_guard_sum(functions_n, failed_calls(t, "cmdstat_function|restore"));
    bool lacks_such_commands =
        server->redis_version != 0 && server->redis_version < GUARD_IO_REDIS_7;
    bool is_complete =
        hs_text_contains(t->text, "# Commandstats") || (server->is_replica && lacks_such_commands);
    if (!is_complete || server->is_master) { /* a master is not always asked for that section */
        r->errors_n = server->is_replica ? r->errors_n : errors_n;
        return;
    }
    if (errors_n < r->errors_n || slots_n < r->slots_n || functions_n < r->functions_n)
        *r = (struct hs_guard_rejections){0}; /* CONFIG RESETSTAT */
    int64_t new_n = errors_n - r->errors_n, slots = slots_n - r->slots_n;
    int64_t writes = hs_max(0, hs_max(0, new_n - slots) - (functions_n - r->functions_n));
    *r = (struct hs_guard_rejections){errors_n, slots_n, functions_n,
                                      r->n + new_n - (slots <= new_n ? slots : 0),
                                      r->writes_n + writes};
}

static void take_server(const struct hs_server_info *server, struct hs_guard_info *i)
{
    i->run = server->run;
    i->version = server->release;
    i->is_hearsayd = server->is_hearsayd;
    i->is_valkey = server->valkey_version != 0;
    i->knows_migrations = server->valkey_version >= 800;
    i->keeps_acl_order = server->redis_version >= 702;
    i->restarts_a_vote = server->valkey_version >= 801;
}

static void take_replication(struct reading *t, bool is_replica, struct hs_guard_info *i)
{
    struct hs_arg host = hs_info_find(t->text, "master_host");
    snprintf(i->master_ip, sizeof(i->master_ip), "%.*s", (int)host.n, host.p);
    i->master_port = (uint16_t)field(t, "master_port", PORT);
    i->is_replica = is_replica;
    i->link_up = hs_text_is(hs_info_find(t->text, "master_link_status"), "up");
    i->is_syncing = field(t, "master_sync_in_progress", COUNTER) != 0;
    i->heard_s = field_or(t, "master_last_io_seconds_ago", SECONDS, -1);
    i->down_s = field_or(t, "master_link_down_since_seconds", SECONDS, -1);
    i->was_synced = i->down_s >= 0;
    const char *offset = is_replica ? "slave_repl_offset" : "master_repl_offset";
    i->offset = field_or(t, offset, COUNTER, -1);
    if (i->offset < 0) /* every server reports its offset */
        mark_unreadable(t, offset);
    i->read_offset = field(t, "slave_read_repl_offset", COUNTER);
    i->history = hs_info_hash(t->text, "master_replid");
    i->former_history = hs_info_hash(t->text, "master_replid2");
    i->former_offset = field_or(t, "second_repl_offset", (struct range){-1, INT64_MAX}, 1) - 1;
    i->needs_replicas = hs_info_find(t->text, "min_slaves_good_slaves").n > 0;
    i->good_replicas = field(t, "min_slaves_good_slaves", COUNTER);
    i->confirming_n = i->attached_n = 0;
}

/* The commands of scripts and transactions have their own lines. A refused command is no call. */
static bool has_run_a_write(struct reading *t)
{
    static const char prefix[] = "cmdstat_";
    for (struct hs_arg rest = t->text, name, list; hs_info_next(&rest, &name, &list);)
        if (hs_text_starts(name, prefix) &&
            item(t, list, "calls", COUNTER) > item(t, list, "failed_calls", COUNTER) &&
            t->is_write((struct hs_arg){name.p + strlen(prefix), name.n - strlen(prefix)}))
            return true;
    return false;
}

static int64_t expiries(struct reading *t)
{
    int64_t fields_n =
        hs_max(field(t, "expired_fields", COUNTER), field(t, "expired_subkeys", COUNTER));
    return hs_guard_sum(field(t, "expired_keys", COUNTER), fields_n);
}

/* A server also counts changes of its own: an AOF's replay, the deletion of a slot that has moved,
 * and on Valkey 9.2 expired data. None of them shows as a command. A client has therefore written
 * only if a write command has run and the count has changed, which a DEL of no key does not do.
 * The unsaved changes omit only expiries, because CONFIG RESETSTAT can hide the commands. */
static void take_changes(struct reading *t, struct hs_guard_info *i)
{
    struct hs_guard_health *h = &i->health;
    int64_t changes_n = field(t, "rdb_changes_since_last_save", SIGNED);
    int64_t expired_n = expiries(t);
    i->writes = changes_n;
    if (i->is_loading || h->has_written || !hs_text_contains(t->text, "# Commandstats"))
        return;
    bool has_run = has_run_a_write(t);
    h->has_written = has_run && changes_n > 0 && changes_n != h->own_changes_n;
    h->own_changes_n = has_run && changes_n > 0 ? h->own_changes_n : changes_n;
    h->has_changed |= has_run || changes_n > expired_n;
    if (!h->has_changed)
        i->writes = 0;
}

static struct hs_guard_saves saves(struct reading *t, const struct hs_guard_info *i)
{
    enum { ROUNDING_S = 2 }; /* each of these times is in whole seconds */
    int64_t ended_s = field(t, "rdb_last_save_time", SECONDS);
    int64_t since_s = t->extra->clock_ms / 1000 - ended_s;
    int64_t took_s = hs_max(0, field(t, "rdb_last_bgsave_time_sec", SECONDS));
    int64_t dropped_n =
        hs_guard_sum(i->health.evicted_n, field(t, "rdb_last_load_keys_expired", COUNTER));
    return (struct hs_guard_saves){
        .ended_s = ended_s,
        .age_s = hs_max(0, since_s) + took_s + ROUNDING_S,
        .is_own = since_s >= 0 && since_s + ROUNDING_S <= i->up_s,
        .is_running = field(t, "rdb_bgsave_in_progress", COUNTER) != 0,
        .removed_n = hs_guard_sum(expiries(t), dropped_n),
    };
}

static void take_persistence(struct reading *t, struct hs_guard_info *i)
{
    struct info_extra *x = t->extra;
    i->is_loading = field(t, "loading", COUNTER) != 0;
    int64_t file_bytes = field(t, "loading_total_bytes", COUNTER);
    int64_t read_bytes = field(t, "loading_loaded_bytes", COUNTER);
    i->unloaded_bytes = file_bytes > 0 && read_bytes <= file_bytes ? file_bytes - read_bytes : -1;
    take_changes(t, i);
    int64_t loaded_n = hs_guard_sum(field(t, "rdb_last_load_keys_loaded", COUNTER),
                                    field(t, "rdb_last_load_keys_expired", COUNTER));
    i->changes = hs_guard_sum(hs_guard_sum(i->writes, i->is_loading), loaded_n);
    x->has_rdb_error = hs_info_differs(t->text, "rdb_last_bgsave_status", "ok");
    i->health.saves = saves(t, i);
    i->health.aof = (struct hs_guard_aof){
        .bytes = field(t, "aof_current_size", SIZE),
        .base_bytes = field(t, "aof_base_size", SIZE),
        .buffered_bytes = field(t, "aof_buffer_length", SIZE),
        .is_rewriting = field(t, "aof_rewrite_in_progress", COUNTER) != 0,
    };
    bool appends = field(t, "aof_enabled", COUNTER) != 0;
    x->has_aof_error = appends && hs_info_differs(t->text, "aof_last_write_status", "ok");
    x->has_rewrite_error = appends && hs_info_differs(t->text, "aof_last_bgrewrite_status", "ok");
}

/* The fields that can occur more than once. */
static void take_lists(struct reading *t, struct hs_guard_info *i)
{
    for (struct hs_arg rest = t->text, name, list; hs_info_next(&rest, &name, &list);) {
        if (hs_info_is_item(name, "slave")) {
            take_replica(t, list, i);
        } else if (hs_info_is_item(name, "db")) {
            i->keys += item(t, list, "keys", (struct range){0, SIZE.max - i->keys});
            i->expiring += item(t, list, "expires", (struct range){0, SIZE.max - i->expiring});
            i->health.has_expiry |= item(t, list, "expires", SIZE) > 0 ||
                                    item(t, list, "subexpiry", SIZE) > 0 ||
                                    item(t, list, "keys_with_volatile_items", SIZE) > 0;
        } else if (hs_text_is(name, "module")) {
            i->health.modules += guard_io_hash_pair(hs_text_value(list, ',', "name"),
                                                    hs_text_value(list, ',', "ver"));
        }
    }
}

static void take_health(struct reading *t, const struct hs_server_info *server,
                        struct hs_guard_info *i)
{
    struct hs_guard_health old = server->run == i->run ? i->health : (struct hs_guard_health){0};
    take_server(server, i);
    i->up_s = field_or(t, "uptime_in_seconds", SECONDS, -1);
    i->health = health(t, server);
    i->health.had_evicted = old.had_evicted || old.evicted_n > 0;
    i->health.has_changed = old.has_changed;
    i->health.has_written = old.has_written;
    i->health.own_changes_n = old.own_changes_n;
    i->health.rejections = old.rejections;
    take_rejections(t, server, i);
    t->extra->clock_ms = field(t, "server_time_usec", SIGNED) / 1000;
    t->extra->evicts_only_expiring =
        hs_text_starts(hs_info_find(t->text, "maxmemory_policy"), "volatile-");
}

bool guard_io_parse_info(const struct hs_reply *r, bool (*is_write)(struct hs_arg command),
                         struct hs_guard_info *info, struct info_extra *extra)
{
    struct reading t = {hs_text_lines(r), extra, is_write};
    struct hs_server_info server = hs_info_server(r);
    struct hs_guard_info next = *info;
    *extra = (struct info_extra){
        .ooms_n = -1, .port = server.port, .redis_version = server.redis_version};
    if (hs_text_contains(t.text, "# Server"))
        take_health(&t, &server, &next);
    if (server.is_master || server.is_replica)
        take_replication(&t, server.is_replica, &next);
    if (hs_text_contains(t.text, "# Persistence"))
        take_persistence(&t, &next);
    if (hs_text_contains(t.text, "# Errorstats")) {
        next.downs = statistic(&t, "errorstat_CLUSTERDOWN", "count");
        extra->ooms_n = statistic(&t, "errorstat_OOM", "count");
    }
    if (hs_text_contains(t.text, "# Keyspace"))
        next.keys = next.expiring = 0;
    take_lists(&t, &next);
    if (extra->unreadable != NULL)
        return false;
    *info = next;
    return true;
}

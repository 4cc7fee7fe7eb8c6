/* info.c - reads the sections of INFO that a guard requests.
 */
#include "guard_io_int.h"

#include <stdio.h>
#include <stdlib.h>

enum { CONFIRMING_LAG_S = 2 };

struct field {
    struct hs_arg name, value;
};

static bool is(const struct field *f, const char *name)
{
    return hs_text_is(f->name, name);
}

static bool says(const struct field *f, const char *value)
{
    return hs_text_is(f->value, value);
}

int64_t guard_io_number(const char *text, size_t n)
{
    const int64_t most = INT64_C(1000000000000000);
    char buf[24] = "";
    memcpy(buf, text, n < sizeof(buf) ? n : sizeof(buf) - 1);
    int64_t v = strtoll(buf, NULL, 10);
    return v > most ? most : v < -most ? -most : v;
}

static int64_t number(const struct field *f)
{
    return guard_io_number(f->value.p, f->value.n);
}

/* The number of a key in a list such as "offset=14,lag=0"; -1 if there is none. */
static int64_t item(const struct field *f, const char *key)
{
    struct hs_arg value = hs_text_value(f->value, ',', key);
    return value.n > 0 ? guard_io_number(value.p, value.n) : -1;
}

/* "db0:keys=3,expires=0". Valkey 9 may have several databases. */
static void take_database(const struct field *f, struct hs_guard_info *i)
{
    if (!hs_text_starts(f->name, "db") || !hs_text_starts(f->value, "keys="))
        return;
    i->keys += item(f, "keys");
    i->expiring += item(f, "expires") > 0 ? item(f, "expires") : 0;
}

static uint64_t hash(const struct field *f)
{
    return hs_hash(f->value.p, f->value.n);
}

/* "slave0:ip=10.0.0.2,port=6379,state=online,..." */
static void take_replica(const struct field *f, struct info_extra *x)
{
    struct hs_arg ip = hs_text_value(f->value, ',', "ip");
    if (x->replicas_n == GUARD_IO_REPLICAS_MAX || ip.n == 0 || item(f, "port") < 0)
        return;
    struct address *a = &x->replicas[x->replicas_n++];
    snprintf(a->ip, sizeof(a->ip), "%.*s", (int)ip.n, ip.p);
    a->port = (uint16_t)item(f, "port");
}

/* A replica acknowledges every second. During its full sync it has acknowledged offset 0. */
static bool is_confirming(const struct field *f)
{
    return item(f, "offset") > 0 && item(f, "lag") <= CONFIRMING_LAG_S;
}

static void take_health(const struct field *f, struct hs_guard_health *h)
{
    if (is(f, "used_memory")) {
        h->memory = number(f);
    } else if (is(f, "mem_not_counted_for_evict")) { /* it follows used_memory */
        h->memory = h->memory > number(f) && number(f) >= 0 ? h->memory - number(f) : 0;
    } else if (is(f, "maxmemory")) {
        h->memory_max = number(f);
    } else if (is(f, "maxmemory_policy")) {
        h->evicts = !says(f, "noeviction");
        h->policy = hash(f);
    } else if (is(f, "paused_actions")) {
        h->refuses_writes = !says(f, "none");
    } else if (is(f, "connected_clients")) {
        h->clients = number(f);
    } else if (is(f, "maxclients")) {
        h->clients_max = number(f);
    } else if (is(f, "cluster_connections")) {
        h->links = number(f);
    } else if (is(f, "unexpected_error_replies")) {
        h->rejected_n = number(f);
    } else if (is(f, "module")) {
        h->modules += guard_io_hash_pair(hs_text_value(f->value, ',', "name"),
                                         hs_text_value(f->value, ',', "ver"));
    }
}

/* Valkey and hearsayd report a fixed redis_version before their own. */
static void take_version(const struct field *f, struct hs_guard_info *i)
{
    if (is(f, "redis_version")) {
        i->version = guard_io_hash_pair(f->name, f->value);
        i->health.hides_snapshot_age = hs_text_version(f->value) < 700;
        i->is_valkey = i->restarts_a_vote = i->knows_migrations = false;
    } else if (is(f, "valkey_version")) {
        i->version = guard_io_hash_pair(f->name, f->value);
        i->is_valkey = true;
        i->knows_migrations = hs_text_version(f->value) >= 800;
        i->restarts_a_vote = hs_text_version(f->value) >= 801;
    }
}

static void take_extra(const struct field *f, struct info_extra *x)
{
    if (is(f, "tcp_port"))
        x->port = (uint16_t)number(f);
    else if (is(f, "errorstat_OOM"))
        x->ooms_n = item(f, "count");
    else if (is(f, "maxmemory_policy"))
        x->evicts_only_expiring = hs_text_starts(f->value, "volatile-");
    else if (is(f, "hz"))
        x->hz = (uint32_t)number(f);
    else if (is(f, "rdb_last_bgsave_status"))
        x->has_rdb_error = !says(f, "ok");
    else if (is(f, "aof_enabled")) /* it precedes the status */
        x->has_aof = number(f) != 0;
    else if (is(f, "aof_last_write_status"))
        x->has_aof_error = x->has_aof && !says(f, "ok");
    else if (hs_info_is_item(f->name, "slave"))
        take_replica(f, x);
}

static void take(const struct field *f, struct hs_guard_info *i)
{
    if (is(f, "loading"))
        i->is_loading = number(f) != 0;
    else if (is(f, "rdb_changes_since_last_save"))
        i->writes = number(f);
    if (is(f, "role"))
        i->is_replica = says(f, "slave");
    else if (is(f, "master_host"))
        snprintf(i->master_ip, sizeof(i->master_ip), "%.*s", (int)f->value.n, f->value.p);
    else if (is(f, "master_port"))
        i->master_port = (uint16_t)number(f);
    else if (is(f, "master_link_status"))
        i->link_up = says(f, "up");
    else if (is(f, "master_sync_in_progress"))
        i->is_syncing = number(f) != 0;
    else if (is(f, "master_link_down_since_seconds")) {
        i->down_s = number(f);
        i->was_synced = i->down_s >= 0;
    } else if (is(f, i->is_replica ? "slave_repl_offset" : "master_repl_offset"))
        i->offset = number(f);
    else if (is(f, "slave_read_repl_offset"))
        i->read_offset = number(f);
    else if (is(f, "master_last_io_seconds_ago"))
        i->heard_s = number(f);
    else if (is(f, "server_name"))
        i->is_hearsayd = says(f, "hearsay");
    else if (is(f, "loading") || is(f, "rdb_changes_since_last_save") ||
             is(f, "rdb_last_load_keys_loaded") || is(f, "rdb_last_load_keys_expired"))
        i->changes += number(f);
    else if (is(f, "errorstat_CLUSTERDOWN"))
        i->downs = item(f, "count");
    else if (is(f, "run_id"))
        i->run = hs_lease_run(f->value.p, f->value.n);
    else if (is(f, "master_replid"))
        i->history = hash(f);
    else if (hs_info_is_item(f->name, "slave"))
        i->confirming_n += is_confirming(f);
    else if (is(f, "min_slaves_good_slaves")) {
        i->needs_replicas = true;
        i->good_replicas = number(f);
    } else if (is(f, "uptime_in_seconds"))
        i->up_s = number(f);
    else
        take_database(f, i);
}

static bool has_section(const struct hs_reply *r, const char *heading)
{
    return memmem(r->text, r->n, heading, strlen(heading)) != NULL;
}

/* A section omits the fields that do not apply. */
static void clear_sections(const struct hs_reply *r, struct hs_guard_info *info)
{
    if (has_section(r, "# Replication")) {
        info->was_synced = info->is_syncing = info->link_up = info->needs_replicas = false;
        info->heard_s = info->down_s = -1;
        info->master_port = 0;
        info->read_offset = 0;
        info->confirming_n = 0;
    }
    if (has_section(r, "# Memory"))
        info->health = (struct hs_guard_health){.is_known = true};
    if (has_section(r, "# Persistence"))
        info->changes = 0;
    if (has_section(r, "# Errorstats"))
        info->downs = 0;
    if (has_section(r, "# Keyspace"))
        info->keys = info->expiring = 0;
}

void guard_io_parse_info(const struct hs_reply *r, struct hs_guard_info *info,
                         struct info_extra *extra)
{
    struct hs_arg rest = hs_text_lines(r);
    *extra = (struct info_extra){.ooms_n = has_section(r, "# Errorstats") ? 0 : -1};
    clear_sections(r, info);
    for (struct field f; hs_info_next(&rest, &f.name, &f.value);) {
        take(&f, info);
        take_version(&f, info);
        take_health(&f, &info->health);
        take_extra(&f, extra);
    }
}

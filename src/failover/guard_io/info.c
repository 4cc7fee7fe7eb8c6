/* info.c - reads the sections of INFO that a guard requests.
 */
#include "guard_io_int.h"

#include <stdio.h>
#include <stdlib.h>

enum { CONFIRMING_LAG_S = 2 };

struct field {
    const char *name, *value;
    size_t name_n, value_n;
};

static bool is(const struct field *f, const char *name)
{
    return f->name_n == strlen(name) && memcmp(f->name, name, f->name_n) == 0;
}

static bool says(const struct field *f, const char *value)
{
    return f->value_n == strlen(value) && memcmp(f->value, value, f->value_n) == 0;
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
    return guard_io_number(f->value, f->value_n);
}

/* "db0:keys=3,expires=0": how many. Valkey 9 may have several. */
static int64_t keys(const struct field *f)
{
    struct field keys = *f;
    if (f->name_n < 3 || memcmp(f->name, "db", 2) != 0 || f->value_n < 5 ||
        memcmp(f->value, "keys=", 5) != 0)
        return 0;
    keys.value += 5;
    keys.value_n -= 5;
    return number(&keys);
}

/* FNV-1a of the value. */
static uint64_t hash(const struct field *f)
{
    uint64_t h = 0xcbf29ce484222325u;
    for (size_t i = 0; i < f->value_n; i++)
        h = (h ^ (uint8_t)f->value[i]) * 0x100000001b3u;
    return h;
}

/* "slave0:ip=10.0.0.2,port=6379,state=online,..." */
static void take_replica(const struct field *f, struct info_extra *x)
{
    const char *port = memmem(f->value, f->value_n, ",port=", 6);
    if (x->replicas_n == GUARD_IO_REPLICAS_MAX || port == NULL || memcmp(f->value, "ip=", 3) != 0)
        return;
    struct address *a = &x->replicas[x->replicas_n++];
    snprintf(a->ip, sizeof(a->ip), "%.*s", (int)(port - f->value - 3), f->value + 3);
    a->port = (uint16_t)guard_io_number(port + 6, f->value_n - (size_t)(port + 6 - f->value));
}

static bool is_replica_line(const struct field *f)
{
    return f->name_n > 5 && memcmp(f->name, "slave", 5) == 0 && f->name[5] != '_';
}

/* The number after `key` in a list such as "offset=14,lag=0"; -1 if there is none. */
static int64_t item(const struct field *f, const char *key)
{
    const char *at = memmem(f->value, f->value_n, key, strlen(key));
    if (at == NULL)
        return -1;
    at += strlen(key);
    return guard_io_number(at, f->value_n - (size_t)(at - f->value));
}

/* A replica acknowledges every second. During its full sync it has acknowledged offset 0. */
static bool is_confirming(const struct field *f)
{
    return item(f, ",offset=") > 0 && item(f, ",lag=") <= CONFIRMING_LAG_S;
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
    }
}

static void take_extra(const struct field *f, struct info_extra *x)
{
    if (is(f, "tcp_port"))
        x->port = (uint16_t)number(f);
    else if (is(f, "redis_version"))
        x->major_version = (uint32_t)number(f);
    else if (is(f, "rdb_last_bgsave_status"))
        x->has_rdb_error = !says(f, "ok");
    else if (is(f, "aof_enabled")) /* it precedes the status */
        x->has_aof_error = number(f) != 0;
    else if (is(f, "aof_last_write_status"))
        x->has_aof_error &= !says(f, "ok");
    else if (is_replica_line(f))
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
        snprintf(i->master_ip, sizeof(i->master_ip), "%.*s", (int)f->value_n, f->value);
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
    else if (is(f, "errorstat_CLUSTERDOWN") && f->value_n > 6)
        i->downs = number(&(struct field){.value = f->value + 6, .value_n = f->value_n - 6});
    else if (is(f, "run_id"))
        i->run = hs_lease_run(f->value, f->value_n);
    else if (is(f, "master_replid"))
        i->history = hash(f);
    else if (is_replica_line(f))
        i->confirming_n += is_confirming(f);
    else if (is(f, "min_slaves_good_slaves"))
        i->needs_replicas = true;
    else if (is(f, "uptime_in_seconds"))
        i->up_s = number(f);
    else if (is(f, "valkey_version")) /* from 8.1, a second order restarts the election */
        i->restarts_a_vote =
            number(f) > 8 || (number(f) == 8 && f->value_n > 2 && f->value[2] > '0');
    else
        i->keys += keys(f);
}

/* Reads the next "name:value" line from *p. */
static bool next_field(const char **p, const char *end, struct field *f)
{
    while (*p < end) {
        const char *line = *p, *newline = memchr(line, '\n', (size_t)(end - line));
        const char *stop = newline != NULL ? newline : end;
        *p = newline != NULL ? newline + 1 : end;
        stop -= newline != NULL && stop > line && stop[-1] == '\r';
        const char *colon = memchr(line, ':', (size_t)(stop - line));
        if (colon != NULL) {
            *f =
                (struct field){line, colon + 1, (size_t)(colon - line), (size_t)(stop - colon - 1)};
            return true;
        }
    }
    return false;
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
        info->keys = 0;
}

void guard_io_parse_info(const struct hs_reply *r, struct hs_guard_info *info,
                         struct info_extra *extra)
{
    const char *p = r->text, *end = r->text + r->n;
    *extra = (struct info_extra){0};
    clear_sections(r, info);
    for (struct field f; next_field(&p, end, &f);) {
        take(&f, info);
        take_health(&f, &info->health);
        take_extra(&f, extra);
    }
}

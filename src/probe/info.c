/* info.c - reads the sections of INFO that a guard requests.
 */
#include "probe_int.h"

#include <stdio.h>
#include <stdlib.h>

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

int64_t probe_number(const char *text, size_t n)
{
    const int64_t most = INT64_C(1000000000000000);
    char buf[24] = "";
    memcpy(buf, text, n < sizeof(buf) ? n : sizeof(buf) - 1);
    int64_t v = strtoll(buf, NULL, 10);
    return v > most ? most : v < -most ? -most : v;
}

static int64_t number(const struct field *f)
{
    return probe_number(f->value, f->value_n);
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

/* FNV-1a of a replication ID. */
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
    if (x->replicas_n == PROBE_REPLICAS_MAX || port == NULL || memcmp(f->value, "ip=", 3) != 0)
        return;
    struct address *a = &x->replicas[x->replicas_n++];
    snprintf(a->ip, sizeof(a->ip), "%.*s", (int)(port - f->value - 3), f->value + 3);
    a->port = (uint16_t)probe_number(port + 6, f->value_n - (size_t)(port + 6 - f->value));
}

static void take_extra(const struct field *f, struct info_extra *x)
{
    if (is(f, "tcp_port"))
        x->port = (uint16_t)number(f);
    else if (is(f, "redis_version"))
        x->major_version = (uint32_t)number(f);
    else if (f->name_n > 5 && memcmp(f->name, "slave", 5) == 0 && f->name[5] != '_')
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

void probe_parse_info(const struct hs_reply *r, struct hs_guard_info *info,
                      struct info_extra *extra)
{
    const char *p = r->text, *end = r->text + r->n;
    extra->port = 0;
    extra->major_version = 0;
    extra->replicas_n = 0;
    /* A section omits the fields that do not apply. */
    if (r->n > 13 && memcmp(p, "# Replication", 13) == 0)
        info->was_synced = info->is_syncing = info->link_up = info->needs_replicas = false,
        info->heard_s = info->down_s = -1, info->master_port = 0, info->read_offset = 0;
    if (r->n > 13 && memcmp(p, "# Persistence", 13) == 0)
        info->changes = 0;
    if (r->n > 12 && memcmp(p, "# Errorstats", 12) == 0)
        info->downs = 0;
    if (r->n > 10 && memcmp(p, "# Keyspace", 10) == 0)
        info->keys = 0;
    for (struct field f; next_field(&p, end, &f);) {
        take(&f, info);
        take_extra(&f, extra);
    }
}

void probe_parse_health(const struct hs_reply *r, struct health *h)
{
    const char *p = r->text;
    for (struct field f; next_field(&p, r->text + r->n, &f);)
        if (is(&f, "rdb_last_bgsave_status"))
            h->has_rdb_error = !says(&f, "ok");
        else if (is(&f, "aof_enabled")) /* it precedes the status */
            h->has_aof_error = number(&f) != 0;
        else if (is(&f, "aof_last_write_status"))
            h->has_aof_error &= !says(&f, "ok");
        else if (is(&f, "used_memory"))
            h->used_memory = number(&f);
        else if (is(&f, "mem_not_counted_for_evict"))
            h->uncounted_memory = number(&f);
        else if (is(&f, "maxmemory"))
            h->maxmemory = number(&f);
        else if (is(&f, "maxmemory_policy"))
            h->evicts = !says(&f, "noeviction");
}

/* The servers' rules for MISCONF and OOM. A replica ignores maxmemory until it is promoted. */
bool probe_refuses_writes(const struct health *h)
{
    return (h->has_rdb_error && !h->never_saves && !h->ignores_rdb_error) || h->has_aof_error ||
           (h->maxmemory > 0 && !h->evicts && h->used_memory - h->uncounted_memory > h->maxmemory);
}

/* info.c - INFO: sections of "name:value" lines under the stock names, as far
 * as they mean something here. */
#include "commands_int.h"

#include <inttypes.h>
#include <sys/utsname.h>
#include <unistd.h>

enum {
    NET_COUNTERS_MAX = 128, /* more would be left out of INFO; there are some 40 */
    PLAIN_BYTES = 3000,     /* fits a plain INFO, so that the text never moves */
};

/* Most lines avoid printf(), which would take a third of the command's time. */
static void put_text(struct hs_buffer *out, const char *name, const char *text)
{
    hs_buffer_puts(out, name);
    hs_buffer_puts(out, ":");
    hs_buffer_puts(out, text);
    hs_buffer_puts(out, "\r\n");
}

static void put_number(struct hs_buffer *out, const char *name, uint64_t number)
{
    hs_buffer_puts(out, name);
    hs_buffer_puts(out, ":");
    hs_buffer_put_uint(out, number);
    hs_buffer_puts(out, "\r\n");
}

static void section_server(struct hs_buffer *out, struct call *c)
{
    const struct hs_published *v = c->view;
    struct hs_now now = hs_clock();
    uint64_t up_s = (uint64_t)(now.mono.ms - v->started_at.ms) / 1000;
    struct utsname os = {0};
    uname(&os);
    put_text(out, "redis_version", HS_COMMANDS_REDIS_VERSION);
    hs_buffer_puts(out, "redis_git_sha1:00000000\r\nredis_git_dirty:0\r\nredis_build_id:0\r\n");
    put_text(out, "redis_mode", hs_commands_mode(v->topo));
    put_text(out, "server_name", "hearsay");
    put_text(out, "hearsay_version", HS_VERSION);
    hs_buffer_printf(out, "os:%s %s %s\r\n", os.sysname, os.release, os.machine);
    put_number(out, "arch_bits", sizeof(void *) * 8);
    put_text(out, "multiplexing_api", hs_net_backend(*c->a->conf.net));
    put_number(out, "process_id", (uint64_t)getpid());
    put_text(out, "process_supervised", v->conf.supervised == 0 ? "no" : "yes");
    put_text(out, "run_id", c->a->run_id);
    put_number(out, "tcp_port", v->conf.port != 0 ? v->conf.port : v->conf.tls_port);
    put_number(out, "server_time_usec", (uint64_t)now.wall.ms * 1000);
    put_number(out, "uptime_in_seconds", up_s);
    put_number(out, "uptime_in_days", up_s / 86400);
    hs_buffer_puts(out, "hz:10\r\nconfigured_hz:10\r\n");
    put_text(out, "executable", c->a->conf.executable);
    put_text(out, "config_file", c->a->conf.config_file);
    put_number(out, "io_threads_active", c->a->conf.reactors);
    if (v->conf.availability_zone[0] != '\0')
        put_text(out, "availability_zone", v->conf.availability_zone);
    put_text(out, "hearsay_build", hs_build_version);
}

static void section_clients(struct hs_buffer *out, struct call *c, const uint64_t *counts)
{
    put_number(out, "connected_clients", counts[HS_COMMANDS_CLIENTS]);
    put_number(out, "cluster_connections", hs_topo_links(c->view->topo));
    put_number(out, "maxclients", c->view->conf.maxclients);
    hs_buffer_puts(out, "blocked_clients:0\r\n");
}

uint64_t commands_net_counter(const struct call *c, const char *name)
{
    const char *const *names;
    uint64_t values[NET_COUNTERS_MAX];
    uint32_t i = 0, n = hs_net_counters(*c->a->conf.net, &names, values, NET_COUNTERS_MAX);
    while (i < n && strcmp(names[i], name) != 0)
        i++;
    return i < n ? values[i] : 0;
}

/* As "name:bytes", and for people as "name_human:1.50M". */
static void put_bytes(struct hs_buffer *out, const char *name, uint64_t bytes)
{
    static const char units[] = "BKMGTP";
    double n = (double)bytes;
    size_t i = 0;
    while (n >= 1024 && i < sizeof(units) - 2) {
        n /= 1024;
        i++;
    }
    put_number(out, name, bytes);
    hs_buffer_puts(out, name);
    hs_buffer_printf(out, "_human:%.*f%c\r\n", i > 0 ? 2 : 0, n, units[i]);
}

static void section_memory(struct hs_buffer *out, struct call *c, const uint64_t *counts)
{
    put_bytes(out, "used_memory", counts[HS_COMMANDS_RSS]);
    put_bytes(out, "used_memory_rss", counts[HS_COMMANDS_RSS]);
    put_bytes(out, "used_memory_peak", counts[HS_COMMANDS_RSS_PEAK]);
    put_bytes(out, "total_system_memory",
              (uint64_t)sysconf(_SC_PHYS_PAGES) * (uint64_t)sysconf(_SC_PAGESIZE));
    hs_buffer_puts(out, "maxmemory:0\r\nmaxmemory_human:0B\r\nmaxmemory_policy:noeviction\r\n"
                        "mem_allocator:mimalloc\r\n");
    put_number(out, "mem_cluster_links",
               commands_net_counter(c, "frame_bytes_now") + commands_net_counter(c, "unsent_now"));
}

static void section_persistence(struct hs_buffer *out, struct call *c)
{
    hs_buffer_puts(out, "loading:0\r\nrdb_changes_since_last_save:0\r\nrdb_bgsave_in_progress:0\r\n"
                        "rdb_last_bgsave_status:ok\r\naof_enabled:0\r\n"
                        "aof_rewrite_in_progress:0\r\naof_last_write_status:ok\r\n");
    put_number(out, "hearsay_save_failures", c->view->save_failures);
    put_text(out, "hearsay_save_error", c->view->save_error);
}

static void put_count(struct hs_buffer *out, const uint64_t *counts, enum hs_commands_counter i)
{
    put_number(out, hs_commands_counter_name(i), counts[i]);
}

static void section_stats(struct hs_buffer *out, struct call *c, const uint64_t *counts)
{
    double commands_s, bytes_in_s;
    commands_rates(c->a, counts, &commands_s, &bytes_in_s);
    hs_buffer_printf(out, "instantaneous_ops_per_sec:%.0f\r\ninstantaneous_input_kbps:%.2f\r\n",
                     commands_s, bytes_in_s / 1024);
    put_number(out, "client_output_buffer_limit_disconnections",
               commands_net_counter(c, "clients_slow") + commands_net_counter(c, "clients_over"));
    put_count(out, counts, HS_COMMANDS_CONNECTIONS);
    put_count(out, counts, HS_COMMANDS_COMMANDS);
    put_count(out, counts, HS_COMMANDS_BYTES_IN);
    put_number(out, "rejected_connections", commands_net_counter(c, "clients_refused"));
    hs_buffer_puts(out,
                   "expired_keys:0\r\nevicted_keys:0\r\nkeyspace_hits:0\r\nkeyspace_misses:0\r\n");
    put_count(out, counts, HS_COMMANDS_CHANNELS);
    put_count(out, counts, HS_COMMANDS_PATTERNS);
    put_count(out, counts, HS_COMMANDS_SHARD_CHANNELS);
    put_count(out, counts, HS_COMMANDS_ERRORS);
    for (int i = HS_COMMANDS_DENIED_AUTH; i <= HS_COMMANDS_DENIED_CHANNEL; i++)
        put_count(out, counts, (enum hs_commands_counter)i);
}

static void section_cpu(struct hs_buffer *out, struct call *c, const uint64_t *counts)
{
    const uint64_t second = 1000000;
    (void)c;
    uint64_t sys = counts[HS_COMMANDS_CPU_SYS_US], user = counts[HS_COMMANDS_CPU_USER_US];
    hs_buffer_printf(out,
                     "used_cpu_sys:%" PRIu64 ".%06" PRIu64 "\r\nused_cpu_user:%" PRIu64
                     ".%06" PRIu64
                     "\r\nused_cpu_sys_children:0.000000\r\nused_cpu_user_children:0.000000\r\n",
                     sys / second, sys % second, user / second, user % second);
}

static void section_empty(struct hs_buffer *out, struct call *c)
{
    (void)out;
    (void)c;
}

static void section_errorstats(struct hs_buffer *out, struct call *c)
{
    for (uint32_t e = 0; e < HS_COMMANDS_ERROR_CODES; e++) {
        uint64_t n = hs_commands_errors(c->a, e);
        if (n > 0)
            hs_buffer_printf(out, "errorstat_%s:count=%" PRIu64 "\r\n", hs_commands_error_code(e),
                             n);
    }
}

static void section_cluster(struct hs_buffer *out, struct call *c)
{
    put_number(out, "cluster_enabled", !c->view->topo->is_fleet);
}

static void put_prefixed(struct hs_buffer *out, const char *prefix, const char *name, uint64_t n)
{
    hs_buffer_puts(out, prefix);
    put_number(out, name, n);
}

/* What every module counts, each under its module's name. "_now" and "_max" values
 * are gauges, the others only grow. */
static void section_hearsay(struct hs_buffer *out, struct call *c, const uint64_t *counts)
{
    const struct hs_published *v = c->view;
    const char *const *names;
    uint64_t values[NET_COUNTERS_MAX];
    uint32_t n = hs_net_counters(*c->a->conf.net, &names, values, NET_COUNTERS_MAX);
    put_text(out, "io_backend", hs_net_backend(*c->a->conf.net));
    for (uint32_t i = 0; i < n; i++)
        put_prefixed(out, "net_", names[i], values[i]);
    for (uint32_t i = 0; i < HS_OWNER_COUNTERS; i++)
        put_prefixed(out, "owner_", hs_owner_counter_name(i), v->owner_counters[i]);
    for (uint32_t i = 0; i < v->core_counters_n; i++)
        put_prefixed(out, "core_", hs_core_counter_name(i), v->core_counters[i]);
    for (uint32_t i = 0; i < hs_events_counters_n(); i++)
        put_prefixed(out, "watch_", hs_events_counter_name(i),
                     hs_events_counter(c->a->conf.watch, i));
    for (int i = HS_COMMANDS_RENDERS; i <= HS_COMMANDS_SUBSCRIPTIONS_REFUSED; i++)
        put_count(out, counts, (enum hs_commands_counter)i);
}

static const struct {
    const char *name, *title;
    void (*put)(struct hs_buffer *out, struct call *c);
    bool on_demand; /* not part of a plain INFO */
    /* In place of `put`. Counting takes system calls, so the sections share one count. */
    void (*put_counts)(struct hs_buffer *out, struct call *c, const uint64_t *counts);
} sections[] = {
    {"server", "Server", section_server, false, NULL},
    {"clients", "Clients", NULL, false, section_clients},
    {"memory", "Memory", NULL, false, section_memory},
    {"persistence", "Persistence", section_persistence, false, NULL},
    {"stats", "Stats", NULL, false, section_stats},
    {"replication", "Replication", commands_info_replication, false, NULL},
    {"cpu", "CPU", NULL, false, section_cpu},
    {"modules", "Modules", section_empty, false, NULL},
    {"commandstats", "Commandstats", commands_info_commandstats, true, NULL},
    {"latencystats", "Latencystats", commands_info_latencystats, true, NULL},
    {"errorstats", "Errorstats", section_errorstats, false, NULL},
    {"cluster", "Cluster", section_cluster, false, NULL},
    {"keyspace", "Keyspace", section_empty, false, NULL},
    {"hearsay", "Hearsay", NULL, true, section_hearsay},
};

static bool is_wanted(const struct call *c, size_t section)
{
    bool by_default = !sections[section].on_demand;
    for (size_t i = 1; i < c->argc; i++)
        if (commands_arg_is(&c->argv[i], sections[section].name) ||
            commands_arg_is(&c->argv[i], "all") || commands_arg_is(&c->argv[i], "everything") ||
            (by_default && commands_arg_is(&c->argv[i], "default")))
            return true;
    return c->argc == 1 && by_default;
}

void commands_info_text(struct hs_buffer *out, struct call *c)
{
    uint64_t counts[HS_COMMANDS_COUNTERS];
    bool has_counts = false;
    for (size_t i = 0; i < sizeof(sections) / sizeof(sections[0]); i++) {
        if (!is_wanted(c, i))
            continue;
        hs_buffer_puts(out, out->n > 0 ? "\r\n# " : "# ");
        hs_buffer_puts(out, sections[i].title);
        hs_buffer_puts(out, "\r\n");
        if (sections[i].put != NULL) {
            sections[i].put(out, c);
            continue;
        }
        if (!has_counts)
            hs_commands_counters(c->a, counts);
        has_counts = true;
        sections[i].put_counts(out, c, counts);
    }
}

void commands_cmd_info(struct call *c)
{
    struct hs_buffer out = {0};
    hs_buffer_reserve(&out, PLAIN_BYTES);
    commands_info_text(&out, c);
    if (out.failed)
        commands_error(c->s, "ERR out of memory");
    else
        hs_resp_verbatim(c->out, out.p, out.n);
    hs_buffer_free(&out);
}

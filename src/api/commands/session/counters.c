/* counters.c - what the client port counts, in one place for INFO and the metrics. */
#include "commands_int.h"

#include <stdlib.h>
#include <sys/resource.h>
#include <unistd.h>

/* Under INFO's names, where it has one. */
static const char *const names[HS_COMMANDS_COUNTERS] = {
    [HS_COMMANDS_CLIENTS] = "connected_clients",
    [HS_COMMANDS_CONNECTIONS] = "total_connections_received",
    [HS_COMMANDS_COMMANDS] = "total_commands_processed",
    [HS_COMMANDS_BYTES_IN] = "total_net_input_bytes",
    [HS_COMMANDS_ERRORS] = "total_error_replies",
    [HS_COMMANDS_CHANNELS] = "pubsub_channels",
    [HS_COMMANDS_PATTERNS] = "pubsub_patterns",
    [HS_COMMANDS_SHARD_CHANNELS] = "pubsubshard_channels",
    [HS_COMMANDS_RENDERS] = "admin_renders",
    [HS_COMMANDS_PINNED_BYTES] = "admin_pinned_bytes",
    [HS_COMMANDS_READERS_CUT] = "admin_readers_cut",
    [HS_COMMANDS_EVENTS_LOST] = "admin_events_lost",
    [HS_COMMANDS_EVENTS_FORGED] = "admin_events_forged",
    [HS_COMMANDS_LOG_LINES_LOST] = "log_lines_lost",
    [HS_COMMANDS_REPLIES_REFUSED] = "admin_replies_refused",
    [HS_COMMANDS_SUBSCRIPTIONS_REFUSED] = "admin_subscriptions_refused",
    [HS_COMMANDS_RSS] = "used_memory_rss",
    [HS_COMMANDS_RSS_PEAK] = "used_memory_peak",
    [HS_COMMANDS_CPU_SYS_US] = "used_cpu_sys",
    [HS_COMMANDS_CPU_USER_US] = "used_cpu_user",
    [HS_COMMANDS_DENIED_AUTH] = "acl_access_denied_auth",
    [HS_COMMANDS_DENIED_CMD] = "acl_access_denied_cmd",
    [HS_COMMANDS_DENIED_KEY] = "acl_access_denied_key",
    [HS_COMMANDS_DENIED_CHANNEL] = "acl_access_denied_channel",
};

const char *hs_commands_counter_name(enum hs_commands_counter i)
{
    HS_ASSERT(i < HS_COMMANDS_COUNTERS);
    return names[i];
}

uint64_t hs_commands_errors(const struct hs_commands *a, uint32_t code)
{
    uint64_t n = 0;
    HS_ASSERT(code < HS_COMMANDS_ERROR_CODES);
    for (uint32_t i = 0; i < a->conf.reactors; i++)
        n += atomic_load_explicit(&a->reactors[i].errors[code], memory_order_relaxed);
    return n;
}

/* Resident bytes, the second number of statm; 0 where the kernel does not say. */
static uint64_t resident_bytes(const struct hs_commands *a)
{
    char text[64] = "";
    const char *pages =
        pread(a->statm_fd, text, sizeof(text) - 1, 0) > 0 ? strchr(text, ' ') : NULL;
    return pages == NULL ? 0 : strtoull(pages, NULL, 10) * (uint64_t)sysconf(_SC_PAGESIZE);
}

static uint64_t micros(const struct timeval *t)
{
    return (uint64_t)t->tv_sec * 1000000 + (uint64_t)t->tv_usec;
}

static void count_process(const struct hs_commands *a, uint64_t values[HS_COMMANDS_COUNTERS])
{
    struct rusage use;
    getrusage(RUSAGE_SELF, &use);
    values[HS_COMMANDS_RSS] = resident_bytes(a);
    values[HS_COMMANDS_RSS_PEAK] = (uint64_t)use.ru_maxrss * 1024;
    values[HS_COMMANDS_CPU_SYS_US] = micros(&use.ru_stime);
    values[HS_COMMANDS_CPU_USER_US] = micros(&use.ru_utime);
}

void hs_commands_counters(struct hs_commands *a, uint64_t values[HS_COMMANDS_COUNTERS])
{
    memset(values, 0, HS_COMMANDS_COUNTERS * sizeof(values[0]));
    for (uint32_t i = 0; i < a->conf.reactors; i++) {
        const struct reactor *r = &a->reactors[i];
        values[HS_COMMANDS_COMMANDS] += atomic_load_explicit(&r->commands, memory_order_relaxed);
        values[HS_COMMANDS_BYTES_IN] += atomic_load_explicit(&r->bytes_in, memory_order_relaxed);
        values[HS_COMMANDS_CONNECTIONS] +=
            atomic_load_explicit(&r->connections, memory_order_relaxed);
        values[HS_COMMANDS_SUBSCRIPTIONS_REFUSED] +=
            atomic_load_explicit(&r->subscriptions_refused, memory_order_relaxed);
        values[HS_COMMANDS_EVENTS_LOST] +=
            atomic_load_explicit(&r->events_lost, memory_order_relaxed);
        values[HS_COMMANDS_EVENTS_FORGED] +=
            atomic_load_explicit(&r->events_forged, memory_order_relaxed);
        values[HS_COMMANDS_PINNED_BYTES] +=
            atomic_load_explicit(&r->pinned_bytes, memory_order_relaxed);
        values[HS_COMMANDS_READERS_CUT] +=
            atomic_load_explicit(&r->readers_cut, memory_order_relaxed);
        values[HS_COMMANDS_REPLIES_REFUSED] +=
            atomic_load_explicit(&r->replies_refused, memory_order_relaxed);
        values[HS_COMMANDS_RENDERS] += atomic_load_explicit(&r->renders, memory_order_relaxed);
    }
    for (uint32_t e = 0; e < HS_COMMANDS_ERROR_CODES; e++)
        values[HS_COMMANDS_ERRORS] += hs_commands_errors(a, e);
    for (uint32_t k = 0; k < COMMANDS_DENIED; k++)
        values[HS_COMMANDS_DENIED_AUTH + k] = commands_acl_denied_n(a, (enum commands_denied)k);
    hs_lock_take(a->clients_lock);
    values[HS_COMMANDS_CLIENTS] = a->clients_n;
    hs_lock_release(a->clients_lock);
    hs_lock_take(a->directory_lock);
    values[HS_COMMANDS_CHANNELS] = a->directory.kinds[TOPIC_CHANNEL].by_name.n;
    values[HS_COMMANDS_PATTERNS] = a->directory.kinds[TOPIC_PATTERN].by_name.n;
    values[HS_COMMANDS_SHARD_CHANNELS] = a->directory.kinds[TOPIC_SHARD].by_name.n;
    hs_lock_release(a->directory_lock);
    values[HS_COMMANDS_LOG_LINES_LOST] = hs_log_lost();
    count_process(a, values);
}

/* Stock servers take samples ten times a second, idle ones too. Here who looks every few seconds
 * gets the mean of that time. */
void commands_rates(struct hs_commands *a, const uint64_t values[HS_COMMANDS_COUNTERS],
                    double *commands_s, double *bytes_in_s)
{
    enum { APART_MS = 1000 };
    struct sample now = {hs_clock().mono.ms, values[HS_COMMANDS_COMMANDS],
                         values[HS_COMMANDS_BYTES_IN]};
    hs_lock_take(a->clients_lock);
    if (now.at_ms - a->samples[1].at_ms >= APART_MS) {
        a->samples[0] = a->samples[1];
        a->samples[1] = now;
    }
    struct sample then = a->samples[0];
    hs_lock_release(a->clients_lock);
    double s = now.at_ms > then.at_ms ? (double)(now.at_ms - then.at_ms) / 1000 : 1;
    /* CONFIG RESETSTAT may have come between. */
    *commands_s = now.commands > then.commands ? (double)(now.commands - then.commands) / s : 0;
    *bytes_in_s = now.bytes_in > then.bytes_in ? (double)(now.bytes_in - then.bytes_in) / s : 0;
}

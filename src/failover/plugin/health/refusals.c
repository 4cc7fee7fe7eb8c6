/* refusals.c - a server that runs and answers, but gives its clients errors.
 *
 * A guard sends no write. It quotes the error that it received itself, or else the fields of INFO
 * by which the server decides to refuse.
 */
#include "rules.h"

#include <stdarg.h>

enum { CLUSTERDOWN_FRESH_MS = 5000 }; /* a guard reads the error counters every two seconds */

__attribute__((format(printf, 3, 4))) static bool describe(struct refusal *out, const char *remedy,
                                                           const char *fmt, ...)
{
    va_list ap;
    va_start(ap, fmt);
    vsnprintf(out->evidence, sizeof(out->evidence), fmt, ap);
    va_end(ap);
    out->remedy = remedy;
    return true;
}

const char *health_remedy_for(const char *error)
{
    static const char *const remedies[][2] = {
        {"BUSY", "End the script with SCRIPT KILL or FUNCTION KILL, or wait for it"},
        {"MISCONF", "Fix its disk. Its log has the error"},
        {"LOADING", "Wait until it has loaded its data"},
        {"ERR max number", "Raise maxclients, or close connections"},
        {"DENIED", "Set a password, or turn protected-mode off"},
    };
    for (size_t i = 0; i < sizeof(remedies) / sizeof(remedies[0]); i++)
        if (strncmp(error, remedies[i][0], strlen(remedies[i][0])) == 0)
            return remedies[i][1];
    return "Read the server's log";
}

static bool refuses_writes(const struct hs_guard_io_server *io, struct refusal *out)
{
    const struct hs_guard_health *h = &io->health;
    int64_t needed = io->settings.min_replicas > 0 ? io->settings.min_replicas : 1;
    if (io->replication.is_loading)
        return describe(out, health_remedy_for("LOADING"), "INFO reports loading:1");
    if (h->refuses_writes && h->has_disk_error)
        return describe(out, health_remedy_for("MISCONF"),
                        "INFO reports that its last save failed");
    if (h->refuses_writes)
        return describe(out, "CLIENT UNPAUSE ends the pause", "INFO reports paused clients");
    if (h->memory_max > 0 && (!h->evicts || io->has_nothing_to_evict) && h->memory > h->memory_max)
        return describe(out, "Raise maxmemory, or delete keys",
                        "it uses %" PRId64 " bytes with maxmemory %" PRId64
                        " and %s, so writes get OOM",
                        h->memory, h->memory_max, h->evicts ? "has no key to evict" : "noeviction");
    if (io->answers_oom)
        return describe(out, "Raise maxmemory, or delete keys", "its count of OOM replies grows");
    if (io->needs_replicas && io->replication.good_replicas < needed)
        return describe(out, "Restore its replicas, or lower min-replicas-to-write",
                        "it has %" PRId64 " good replicas, fewer than min-replicas-to-write, so "
                        "writes get NOREPLICAS",
                        io->replication.good_replicas);
    return false;
}

/* A replica takes no writes, so MISCONF costs its clients nothing. */
bool health_refuses(const struct hs_health_server *s, bool is_master, struct refusal *out)
{
    const struct hs_guard_io_server *io = &s->io;
    if (io->admission_error[0] != '\0')
        return describe(out, health_remedy_for(io->admission_error),
                        "it answers new connections with \"%s\"", io->admission_error);
    if (!s->answers)
        return false;
    if (io->error[0] != '\0' && (is_master || strncmp(io->error, "MISCONF", 7) != 0))
        return describe(out, health_remedy_for(io->error), "it answers \"%s%s\"", io->error,
                        strlen(io->error) + 1 == sizeof(io->error) ? "..." : "");
    if (io->refuses_connections)
        return describe(out,
                        "Check its bind directive, its announced port, its firewall and any proxy",
                        "its client port refused a new connection from this guard");
    if (io->failed_dials_n >= HS_GUARD_IO_FAILED_DIALS)
        return describe(out, "Check its firewall, its tcp-backlog and any proxy before it",
                        "the last %u new connections from this guard to its client port failed",
                        io->failed_dials_n);
    if (is_master && s->has_refused && s->refused_ms <= CLUSTERDOWN_FRESH_MS)
        return describe(out,
                        "Read its CLUSTER INFO. If it was importing a slot, name the new owner "
                        "with CLUSTER SETSLOT SLOT NODE ID",
                        "its count of CLUSTERDOWN replies grows");
    if (!io->replication.is_known)
        return false;
    if (io->health.clients_max > 0 &&
        io->health.clients + io->health.links >= io->health.clients_max)
        return describe(out, "Raise maxclients, or close connections",
                        "it has %" PRId64 " clients and %" PRId64
                        " cluster links with maxclients %" PRId64 ", so new connections fail",
                        io->health.clients, io->health.links, io->health.clients_max);
    return is_master && refuses_writes(io, out);
}

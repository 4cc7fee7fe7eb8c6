/* plugin.h - how an optional part plugs into the server.
 *
 * A plug-in defines one struct hs_plugin, and gets one struct hs_server. The server knows nothing
 * else about a plug-in. A process has one server, so a plug-in keeps its state in a static struct.
 *
 * call.h adds subcommands of HEARSAY, metrics.h adds metrics, and health.h adds problems. A plug-in
 * serves its HTTP routes on its own port, as the Consul API does. At a stop, it waits for clients
 * and disks only until hs_server.deadline.
 *
 * The server keeps the names and formats that all builds share: the tables of directives, events
 * and problems, the fields of HEARSAY STATUS and /api/cluster, and the dashboard's scripts. Any
 * hearsayctl therefore works with any build. A directive of an omitted plug-in is an error,
 * whatever its value. guard-auth-* belongs to the server, because `join` uses it.
 *
 * Threads: the main thread, unless a member names another.
 * Errors:  a step of the start returns an exit code, from hs_server_fail().
 */
#ifndef HEARSAY_PLUGIN_H
#define HEARSAY_PLUGIN_H

#include "hearsay/call.h"
#include "hearsay/metrics.h"
#include "hearsay/server.h"

/* All plug-ins take one step before any takes the next. The first error ends the start. */
enum hs_start_step {
    HS_START_CHECK, /* the only step of --check-config, and no step of a real start */
    HS_START_OPEN,  /* create state, and open ports; the owner does not exist yet */
    HS_START_LOAD,  /* read files; the last step with privileges, and without threads */
    HS_START_RUN,   /* start threads; the owner and the reactors run */
    HS_START_SERVE, /* begin to answer clients */
    HS_START_STEPS,
};

/* These also follow a failed start. The last plug-in takes each step first. */
enum hs_stop_step {
    HS_STOP_BEGIN,  /* the client port is about to close, and a fleet member to leave */
    HS_STOP_FINISH, /* end the work that needs the owner; a fleet's client port is closed */
    HS_STOP_JOIN,   /* end the remaining threads; the owner has stopped */
    HS_STOP_CLOSE,  /* free everything; no other thread calls the plug-in any more */
    HS_STOP_STEPS,
};

struct hs_plugin_needs {
    uint32_t readers; /* of the snapshots: one for each thread that reads them */
    uint32_t threads; /* that serve ports and checks, for the limit of address space */
    uint32_t fds, fds_per_peer;
    uint32_t optional_fds; /* the server lowers no setting for these */
};

/* Any member may be NULL. */
struct hs_plugin {
    /* What users see. */
    const struct hs_subcommand *commands;
    const struct hs_metric_group *metrics;
    hs_status_gather *health;

    /* HEARSAY DRAIN or UNDRAIN has been given, with this reason or "". Runs on a reactor. */
    void (*explain_drain)(const char *reason);

    /* The life of the process. */
    void (*add_needs)(const struct hs_conf *c, struct hs_plugin_needs *sum);
    int (*start[HS_START_STEPS])(struct hs_server *s);
    void (*stop[HS_STOP_STEPS])(struct hs_server *s);
    void (*log_start)(const struct hs_conf *c); /* adds to the first lines of the log */
    /* SIGHUP calls the first, and then the second unless the configuration is invalid. `written` is
     * NULL if there is no file to read again. */
    void (*reload_secrets)(struct hs_server *s, struct hs_status_reload *outcome);
    void (*reload)(struct hs_server *s, const struct hs_conf *written,
                   struct hs_status_reload *outcome);
    /* A planned restart saves after HS_STOP_FINISH, and restores before HS_START_LOAD. */
    void (*save)(struct hs_server *s, struct hs_checkpoint_writer *w);
    void (*restore)(struct hs_checkpoint_reader r);
    /* For --explain: completes the workload, or writes what the estimate omits. */
    void (*explain)(struct hs_server *s, struct hs_conf_workload *w, char *omitted, size_t n);

    /* Membership. The first runs on the owner's thread, and the others on the join thread. */
    void (*address_changed)(void);
    void (*seed_answered)(const struct hs_server *s, const char *ip, uint16_t port);
    /* Asked about each node that has been silent for several node timeouts. */
    bool (*may_forget)(const struct hs_server *s, const struct hs_node_id *id);
};

/* CMake generates both lists, which end with NULL. The second has options, such as HS_FAILOVER. */
extern const struct hs_plugin *const hs_plugins[];
extern const char *const hs_plugins_omitted[];

#endif

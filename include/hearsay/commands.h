/* commands.h - the client port: RESP commands and their replies.
 *
 * A session runs on the reactor that holds its connection. The reactor answers read-only commands
 * from the published snapshot, and caches rendered replies per snapshot version. Commands that
 * change state go to the owner thread as a struct hs_request.
 *
 * Threads: call hs_commands_create() before the reactors start. The ops run on reactors.
 * Errors:  error replies, worded as in Redis.
 */
#ifndef HEARSAY_COMMANDS_H
#define HEARSAY_COMMANDS_H

#include "hearsay/base.h"
#include "hearsay/events.h"
#include "hearsay/link_facts.h"
#include "hearsay/owner.h"
#include "hearsay/reactor.h"
#include "hearsay/status.h"

#define HS_COMMANDS_REDIS_VERSION "7.2.4" /* the compatibility level */

static inline const char *hs_commands_mode(const struct hs_topo *t)
{
    return t->is_fleet ? "standalone" : "cluster";
}

struct hs_commands;

/* The latest connection test of a peer, for HEARSAY WHY. */
struct hs_link_test {
    bool is_pending;            /* a newer result will follow */
    const char *cause, *remedy; /* static; NULL without a result */
    char evidence[HS_HEALTH_TEXT_LEN];
    int64_t ended_ms; /* monotonic */
};

struct hs_commands_conf {
    struct hs_snapshot *snapshot;  /* holds a struct hs_published; reactor i is reader i */
    struct hs_snapshot *monitored; /* the monitored cluster; NULL without `monitor` */
    uint32_t reactors;
    uint32_t render_reader;  /* the snapshot reader of the thread that renders large replies */
    uint32_t clients_max;    /* the table size, and so the upper limit of maxclients */
    const char *config_file; /* absolute path, "" if none */
    const char *executable;
    struct hs_net *const *net; /* *net is set before reactors run */
    struct hs_tls *tls;        /* NULL without TLS */
    struct hs_events *watch;   /* the event journal */
    struct hs_status *status;
    /* Called on a reactor once the snapshot has new TLS paths from CONFIG SET. May be NULL. */
    void (*renewed)(void *ctx);
    void *renewed_ctx;
    const struct hs_links *links;              /* may be NULL */
    void (*explain_drain)(const char *reason); /* as in plugin.h; may be NULL */
    /* Starts a test unless a result is fresh, and never blocks. With `pings`, the test goes beyond
     * TCP. Called on a reactor. May be NULL. */
    struct hs_link_test (*test_link)(void *ctx, const struct hs_published *view,
                                     const struct hs_topo_node *peer, bool pings);
    void *test_link_ctx;
};

enum { HS_COMMANDS_SUBSCRIPTIONS_BYTES = 4096 }; /* that each client may always use */

/* Warns about ACL rules that name an unknown command or category. Such rules are no error, because
 * the file may be shared with a newer server. */
void hs_commands_check_users(const struct hs_conf *conf, struct hs_conf_result *r);
/* Returns false, with r->why, if a user may run a command that rename-command is to hide. */
bool hs_commands_check_renamed(const struct hs_conf *conf, struct hs_conf_result *r);

struct hs_commands *hs_commands_create(const struct hs_commands_conf *conf);
/* Ends the thread that renders large replies. Call before destroying anything that `conf` names. */
void hs_commands_stop(struct hs_commands *a);
void hs_commands_destroy(struct hs_commands *a);
/* Closes the clients that the snapshot's users no longer allow. Any thread. */
void hs_commands_review_clients(struct hs_commands *a);
struct hs_client_ops hs_commands_ops(struct hs_commands *a);

/* Client port counters and process resource usage. Any thread may read them, but not on a hot path:
 * reading makes system calls and locks the client tables. */
enum hs_commands_counter {
    HS_COMMANDS_CLIENTS,
    HS_COMMANDS_CONNECTIONS,
    HS_COMMANDS_COMMANDS,
    HS_COMMANDS_BYTES_IN,
    HS_COMMANDS_ERRORS,
    HS_COMMANDS_CHANNELS,
    HS_COMMANDS_PATTERNS,
    HS_COMMANDS_SHARD_CHANNELS,
    HS_COMMANDS_RENDERS, /* seven fields of INFO hearsay start here */
    HS_COMMANDS_PINNED_BYTES,
    HS_COMMANDS_READERS_CUT,
    HS_COMMANDS_EVENTS_LOST,
    HS_COMMANDS_EVENTS_FORGED,
    HS_COMMANDS_LOG_LINES_LOST,
    HS_COMMANDS_REPLIES_REFUSED,
    HS_COMMANDS_SUBSCRIPTIONS_REFUSED,
    HS_COMMANDS_RSS,
    HS_COMMANDS_RSS_PEAK,
    HS_COMMANDS_CPU_SYS_US,
    HS_COMMANDS_CPU_USER_US,
    HS_COMMANDS_DENIED_AUTH, /* the four denial reasons, in the order of ACL LOG */
    HS_COMMANDS_DENIED_CMD,
    HS_COMMANDS_DENIED_KEY,
    HS_COMMANDS_DENIED_CHANNEL,
    HS_COMMANDS_COUNTERS,
};
void hs_commands_counters(struct hs_commands *a, uint64_t values[HS_COMMANDS_COUNTERS]);
/* The counter's field name in INFO. */
const char *hs_commands_counter_name(enum hs_commands_counter i);

/* Error replies are counted by their first word. The last code counts all unlisted words. */
enum { HS_COMMANDS_ERROR_CODES = 13 };
const char *hs_commands_error_code(uint32_t code);
uint64_t hs_commands_errors(const struct hs_commands *a, uint32_t code);

#endif

/* commands_int.h - what the files of the client port share.
 *
 * A session parses commands and dispatches each through one table to a handler.
 * The handler gets a struct call: the arguments, the published view (valid for
 * that call only), and a sink for its reply.
 *
 * Length: one place to look up what the module's files share, as in the core's. */
#ifndef HEARSAY_COMMANDS_INT_H
#define HEARSAY_COMMANDS_INT_H

#include "acl/permissions.h"
#include "handlers.h"
#include "pubsub/channels.h"
#include "pubsub/order.h"
#include "session/cmdstats.h"

#include "hearsay/buffer.h"
#include "hearsay/call.h"
#include "hearsay/commands.h"
#include "hearsay/node_line.h"
#include "hearsay/renderer.h"
#include "hearsay/resp.h"
#include "hearsay/selection.h"

#include <stdalign.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/queue.h>

enum {
    COMMANDS_NAME_MAX = 256,             /* client and library names; longer ones are refused */
    COMMANDS_SUBSCRIPTIONS_MAX = 100000, /* of one client; one more is refused */
};

/* A sidecar's store serves the request itself after this reply. */
#define COMMANDS_NO_DATA "ERR hearsay keeps no data"

/* Flags of commands. */
enum {
    WRITE = 1,
    READ = 2,
    OOM = 4,
    FAST = 8,
    BLOCK = 16,
    NOSCRIPT = 32,
    MOVABLE = 64,
    ADMIN = 128,
    LOADING = 256,
    STALE = 512,
    NOAUTH = 1024,  /* allowed before AUTH */
    STREAMS = 2048, /* keys are the first half of what follows STREAMS */
    STORE = 4096,   /* an option STORE or STOREDIST names one more key */
    NOMULTI = 8192, /* refused between MULTI and EXEC */
    ATONCE = 16384, /* runs between MULTI and EXEC instead of being queued */
    PUBSUB = 32768,
    SUBSCRIBED = 65536,        /* allowed to a RESP2 client that has subscriptions */
    UNLOGGED = 131072,         /* never in the slow log: what it runs is */
    PAIRS = 262144,            /* each of the counted keys has a value behind it */
    GUESTS = 524288,           /* allowed to other members past protected mode */
    SUBSCRIBES = 1 << 20,      /* takes effect at a position in the delivery log */
    MAY_UNSUBSCRIBE = 1 << 21, /* likewise, if the client has subscriptions */
    PLUGIN = 1 << 22,          /* added by hs_commands_add() */
    ALL_KEYS = 1 << 23, /* answers as an empty server, so it fails beside a store with data */
};

struct call;

struct commands_cmd {
    const char *name;
    int arity; /* with the name; negative: at least */
    uint32_t flags;
    int first, last, step;               /* keys by position; last < 0 counts from the end */
    int numkeys;                         /* which argument counts the keys after it, 0 for none */
    const char *group, *since, *summary; /* a subcommand's: "usage: what it does" */
    void (*run)(struct call *c);
    const struct commands_cmd *subs; /* by name, ended by a NULL name */
};

/* One without keys and subcommands. */
#define CMD(name, arity, flags, group, since, summary, run) \
    { \
        name, arity, flags, 0, 0, 0, 0, group, since, summary, run, NULL \
    }

/* ---- text ---- */

struct hs_resp_sink commands_text_sink(struct hs_buffer *t, int proto);
/* A command's name as its help and errors have it. */
void commands_upper(const char *name, char *buf, size_t n);
int64_t commands_now_ms(void);

/* ---- state ---- */

/* Replies that are formatted once per published version. */
enum render { RENDER_NODES, RENDER_SLOTS, RENDER_SHARDS, RENDERS };
enum { RENDER_FORMS = 8 }; /* RESP2 or RESP3, without or with TLS, for IPv4 or IPv6 */

/* One of them. The reactor has a reference to the newest of each kind; older ones
 * live on while clients have not read them. */
struct rendering {
    struct hs_shared shared; /* first: what net gives back */
    struct reactor *reactor;
    struct rendering *newer;   /* among the superseded */
    struct long_reply *lender; /* owns `text`, or is NULL */
    struct hs_buffer text;
    uint64_t version;
    bool is_superseded; /* on its reactor's list */
};

/* What one reactor's thread owns; others only read the counters. */
struct reactor {
    alignas(64) struct rendering *rendered[RENDERS][RENDER_FORMS];
    struct rendering *oldest;      /* superseded, and not read yet by somebody */
    _Atomic uint64_t pinned_bytes; /* memory of these */
    _Atomic uint64_t readers_cut;  /* clients closed so that it could be given back */
    _Atomic uint64_t commands, bytes_in, connections, renders, replies_refused;
    LIST_HEAD(, delivery) deliveries; /* listings that its clients wait for or read */
    atomic_bool has_renderings;       /* the renderer has news */
    _Atomic uint64_t errors[HS_COMMANDS_ERROR_CODES];
    struct cmdstat *stats;                       /* per command, then per subcommand */
    uint32_t *stats_subs;                        /* per command: where its subcommands' begin */
    _Atomic uint64_t events_lost, events_forged; /* not delivered: too old; not ours */
    uint64_t events_seen;                        /* the last one delivered */
    struct hs_commands *admin;
    struct session *departed; /* closed sessions that still have subscriptions */
    _Atomic uint64_t subscriptions_refused;
    struct channels channels;
    struct log_waits order;
    uint64_t slots_seen;               /* the topology by which shard channels were last judged */
    bool has_new_snapshot;             /* the channels of services have not seen it */
    atomic_bool kills;                 /* some of its sessions are to be closed */
    atomic_bool judges;                /* rights have changed: some may not stay */
    struct commands_request *deferred; /* the calls that plug-ins answer, newest first */
    struct session *reader;            /* whose CONFIG SET waits for files of TLS; or NULL */
    int64_t browser_told_ms;           /* when the log last told of one; 0 for never */
    int64_t gap_quiet_until; /* monotonic ms before which closes at a gap are not logged */
};

/* What was counted when INFO was asked for, to tell how fast that grows. */
struct sample {
    int64_t at_ms; /* mono */
    uint64_t commands, bytes_in;
};

struct hs_commands {
    struct hs_commands_conf conf;
    struct reactor *reactors;
    char run_id[HS_ID_LEN + 1];
    _Atomic uint64_t next_client_id;
    _Atomic uint64_t queue_bytes; /* of all sessions */
    /* Sessions of all reactors, for CLIENT LIST and KILL. The lock is taken when
     * a client comes, goes or is named, never for an ordinary command. */
    struct hs_lock *clients_lock;
    struct session *clients;
    uint32_t clients_n;
    /* What is subscribed to on all reactors, for PUBSUB; under its own lock, taken
     * with every subscription and never for a message. */
    struct hs_lock *directory_lock;
    struct channels directory;
    _Atomic size_t subscriptions_bytes; /* beyond the allowance of each client */
    struct hs_renderer *renderer;
    struct hs_lock *long_replies_lock;
    struct long_reply *long_replies[RENDERS * RENDER_FORMS]; /* the newest of each form */
    struct slowlog *slowlog;
    struct acl_log *acl_log;
    struct sample samples[2]; /* the older one first; under clients_lock */
    struct hs_tls_loader *loader;
    int statm_fd; /* or -1; stays open, because opening it would cost a quarter of an INFO */
};

static inline void commands_charge(const struct reactor *r, int64_t bytes)
{
    hs_client_charge(*r->admin->conf.net, (uint32_t)(r - r->admin->reactors), bytes);
}

enum reply_mode { REPLY_ON, REPLY_OFF, REPLY_SKIP_NEXT, REPLY_SKIP };

/* A command between MULTI and EXEC. */
struct queued {
    struct queued *next;
    size_t argc, size;
    struct hs_arg argv[]; /* followed by their bytes */
};

struct slow; /* an entry of the slow log */

/* What CLIENT TRACKING was told. */
struct tracking {
    _Atomic int64_t redirect; /* -1: off, 0: to this connection, or a client's id */
    uint8_t modes;
    struct hs_buffer prefixes;
    uint32_t prefixes_n;
};

struct session {
    size_t subscriptions_bytes;
    struct hs_commands *admin;
    struct reactor *reactor;
    struct hs_resp_sink sink; /* a fan-out reads sink.proto and info.conn from one cache line */
    struct hs_client_info info;
    struct session *prev, *next; /* under clients_lock */
    struct hs_resp_parser parser;
    struct hs_outbuf *out; /* only while a call from net lasts */
    uint64_t id;
    int64_t created_ms;
    bool authenticated, readonly, asking, closing;
    bool leaves;      /* it ended itself: closed behind what is being carried out */
    uint64_t free_in; /* one more than the conf_n in which it may do everything */
    bool is_guest;    /* of another host in protected mode: what a guard asks, no more */
    void *plugin_states[HS_SUBCOMMANDS_MAX]; /* of hs_call_state() */
    bool is_replica, rdb_only; /* by REPLCONF: it replicates; it wants a file and no more */
    bool erred;                /* the command being carried out was answered with an error */
    bool is_refreshed;         /* the owner was asked for a current view for the next command */
    enum reply_mode reply;
    /* MULTI */
    bool multi, multi_failed;
    struct queued *queue, **queue_end;
    struct queued *executing; /* what EXEC has not run yet */
    bool executes;            /* the command being carried out is one of EXEC's */
    bool waits_in_exec;       /* the pending request is one of those commands */
    uint32_t queue_n;
    size_t queue_bytes; /* of `queue` or `executing` */
    struct listening listening;
    struct place place;
    struct recent_counts *recent_counts; /* for pipelined counts (pubsub/counts.c), or NULL */
    struct tracking tracking;
    struct hs_zone_memory zone_memory; /* of the service that this client follows */
    struct commands_request *request;  /* to hand to the owner at the end of this call */
    struct hs_request *asks;           /* the request with asks that the owner has, or NULL */
    struct commands_request *reads;    /* the same, once its files are read */
    struct delivery *delivery;         /* the listing that it waits for, or NULL */
    struct rendering **rendered;       /* the cache entry of its last topology command */
    uint32_t rendered_form;            /* that entry's index in hs_commands.long_replies */
    bool asked;                        /* there is one: what comes waits for its answer */
    int64_t clock_ns, until_ns;        /* when its last command ended; when this call is to */
    /* Read by CLIENT LIST on other reactors. */
    char name[COMMANDS_NAME_MAX], lib_name[COMMANDS_NAME_MAX],
        lib_ver[COMMANDS_NAME_MAX]; /* locked */
    char user[HS_USER_NAME_LEN];    /* locked */
    _Atomic int64_t used_ms;
    _Atomic(const struct commands_cmd *) last_cmd, last_sub;
    _Atomic int flags_proto;
    _Atomic uint32_t listening_n[TOPIC_KINDS];
    _Atomic bool in_multi, no_evict, no_touch, killed;
};

/* One command being carried out. */
struct call {
    struct session *s;
    struct hs_commands *a;
    const struct hs_arg *argv;
    size_t argc;
    const struct commands_cmd *top, *cmd; /* cmd is the subcommand, if it is one */
    const struct hs_published *view;
    struct hs_resp_sink *out;
    bool asking;   /* ASKING came just before */
    bool rejected; /* set by the handler: redirected or refused, as if it had not run */
};

/* Messages that go to the owner together, in one allocation of `size` bytes. */
struct batch {
    struct hs_receivers *receivers;
    uint8_t *bytes; /* channel, message, channel, message */
    size_t size, bytes_n, bytes_max;
    uint32_t n, max;
    uint64_t covered_n; /* of counts: the bytes of input that had arrived before them */
    /* Adds a command if it is alike, and cannot fail. NULL if no command may join. */
    bool (*join)(struct session *s, const struct hs_arg *argv, size_t argc);
    struct hs_publish messages[];
};

/* A request to the owner and how its answer becomes a reply. */
struct commands_request {
    struct hs_request base; /* first: net and owner know this part only */
    void (*answer)(struct hs_resp_sink *out, struct session *s, struct commands_request *r);
    struct hs_slot_range *ranges;
    struct batch *batch; /* HS_REQ_PUBLISH: what is published */
    struct slow *slow;   /* for the slow log, should the answer be late; NULL for no */
    uint8_t *bytes;      /* of base.why */
    bool names_tls;      /* HS_REQ_CONF: files of certificates and keys are to be read */
    bool has_read;       /* they are: now the owner is to have it */
    int64_t deleted;     /* HS_REQ_CONF: how many users are gone with it */
    char text[128];      /* the argument that error texts repeat */
    hs_call_poll *poll;  /* of a deferred call */
    struct commands_request *next_deferred;
};

/* ---- reply.c ---- */
void commands_error(struct session *s, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
void commands_ok(struct call *c);
/* The `answer` of a request that cannot fail. */
void commands_answer_ok(struct hs_resp_sink *out, struct session *s, struct commands_request *r);

/* One pair of a map. */
static inline void report_text(struct hs_resp_sink *out, const char *key, const char *value)
{
    hs_resp_bulk_str(out, key);
    hs_resp_bulk_str(out, value);
}

static inline void report_number(struct hs_resp_sink *out, const char *key, int64_t value)
{
    hs_resp_bulk_str(out, key);
    hs_resp_int(out, value);
}

/* "ERR syntax error". */
void commands_syntax(struct call *c);
/* The stock text for a subcommand called in a way no branch handles. */
void commands_sub_syntax(struct call *c);
void commands_wrong_arity(struct call *c);
/* commands_arg_int(), and the stock error text if it is not one. */
bool commands_call_int(struct call *c, const struct hs_arg *a, int64_t *v);

/* ---- refresh.c ---- */
/* True: the parsed command was put back, and the session waits for the owner. */
bool commands_refresh_asked(struct session *s, const struct hs_published *view);

/* ---- request.c ---- */
/* A request for the owner; NULL after an error reply. Given to the owner when
 * the handler returns. */
struct commands_request *commands_request_new(struct call *c, enum hs_request_kind kind);
void commands_request_answer(struct session *s, struct commands_request *r);
/* Closes the connection instead of replying, because the owner stops. Redis does the same, and
 * client libraries then repeat the command. */
void commands_stopping(struct session *s);
void commands_request_free(struct commands_request *r);

/* ---- session.c ---- */
void *commands_open(void *ctx, const struct hs_client_info *info, struct hs_outbuf *out);
enum hs_client_verdict commands_feed(void *session, const uint8_t *p, size_t n, int64_t ns,
                                     struct hs_outbuf *out, void **request);
bool commands_reply(void *session, void *request, struct hs_outbuf *out);
bool commands_listens(void *session);
bool commands_watch_input(void *session, enum hs_client_presence presence);
bool commands_may_overtake(void *session);
size_t commands_session_bytes(void *session, size_t *missing_n);
size_t commands_request_bytes(void *request);
bool commands_request_publishes(void *request);
bool commands_request_stops(void *request);
void commands_close(void *session);
void commands_drop(void *ctx, void *request);
void commands_turn(void *ctx, uint32_t reactor);

/* Replies with an error and returns true if the node's store has data. */
bool commands_refuse_beside_data(struct call *c);
bool commands_refuse_in_fleet(struct call *c); /* standalone.c */
/* ---- dispatch.c ---- */
void commands_dispatch(struct session *s, const struct hs_published *view,
                       const struct hs_arg *argv, size_t argc);
void commands_reset(struct session *s, const struct hs_published *view);
bool commands_arity_ok(const struct commands_cmd *cmd, size_t argc);

/* ---- args.c ---- */
bool commands_arg_is(const struct hs_arg *a, const char *word); /* any case */
bool commands_arg_int(const struct hs_arg *a, int64_t *v);
bool commands_arg_slot(const struct hs_arg *a, uint16_t *slot);
/* As text with a NUL, cut to n - 1 and up to the first NUL. */
const char *commands_arg_text(const struct hs_arg *a, char *buf, size_t n);
bool commands_arg_glob(const struct hs_arg *pattern, const char *text); /* any case */
bool commands_glob(const struct hs_arg *pattern, const struct hs_arg *subject, bool any_case);
/* Skips the pattern's element at *p. Returns its byte, or -1 for a wildcard or a class. */
int commands_glob_literal(const char **p, const char *end);
/* The index of the node of that id, or HS_TOPO_NONE. */
uint16_t commands_arg_node(const struct hs_topo *t, const struct hs_arg *a);
bool commands_arg_equal_secret(const struct hs_arg *a, const char *secret); /* constant time */

/* ---- table.c, table_data.c, table_modules.c, table_monitors.c ---- */
/* All commands, by name. */
const struct commands_cmd *commands_find(const struct hs_arg *name);
bool commands_is_named(const struct commands_cmd *cmd, const struct hs_arg *name);
const struct commands_cmd *commands_find_sub(const struct commands_cmd *cmd,
                                             const struct hs_arg *name);
size_t commands_n(void);
const struct commands_cmd *commands_command(size_t i);
size_t commands_command_ix(const struct commands_cmd *cmd); /* the other way round */
extern const struct commands_cmd commands_table_data[];
extern const size_t commands_table_data_n;
extern const struct commands_cmd commands_table_modules[];
extern const size_t commands_table_modules_n;
extern const struct commands_cmd commands_acl_subs[], commands_cluster_subs[],
    commands_client_subs[], commands_config_subs[], commands_command_subs[], commands_debug_subs[],
    commands_function_subs[], commands_latency_subs[], commands_module_subs[],
    commands_pubsub_subs[], commands_script_subs[], commands_slowlog_subs[];
extern struct commands_cmd commands_hearsay_subs[]; /* constant once threads run */
/* What it does, and how long its usage before that is. */
const char *commands_sub_summary(const struct commands_cmd *sub, int *usage_n);
/* "X HELP", from X's table of subcommands. */
void commands_help(struct call *c);
size_t commands_subs_n(const struct commands_cmd *cmd);

/* ---- categories.c ---- */
enum { COMMANDS_CATEGORIES_MAX = 9 }; /* of one command */
/* Those of a command, or of a subcommand of `top`; how many. Their names are static. */
size_t commands_categories(const struct commands_cmd *top, const struct commands_cmd *cmd,
                           const char *names[COMMANDS_CATEGORIES_MAX]);
/* All there are, ended by NULL. */
extern const char *const commands_category_names[];
bool commands_is_category(const struct hs_arg *name);

/* ---- slowlog.c ---- */
struct slowlog *commands_slowlog_create(void); /* NULL: no memory */
void commands_slowlog_destroy(struct slowlog *l);
void commands_slow_free(struct slow *e);
/* A command has run, and is kept if it was slow, or once its answer is there. */
void commands_slowlog_ran(struct call *c, int64_t began_ns, int64_t ended_ns);
void commands_slowlog_answered(struct hs_commands *a, struct commands_request *r);

/* ---- acl_log.c ---- */
enum commands_denied {
    COMMANDS_DENIED_AUTH,
    COMMANDS_DENIED_CMD,
    COMMANDS_DENIED_KEY, /* never: there are no keys */
    COMMANDS_DENIED_CHANNEL,
    COMMANDS_DENIED
};
struct acl_log *commands_acl_log_create(void); /* NULL: no memory */
void commands_acl_log_destroy(struct acl_log *l);
/* Counts and keeps it. `about` is the name of who did not log in, or a channel; NULL for a command.
 */
void commands_acl_denied(struct call *c, enum commands_denied kind, const struct hs_arg *about,
                         int64_t now_ms);
uint64_t commands_acl_denied_n(const struct hs_commands *a, enum commands_denied kind);

/* ---- keyspecs.c ---- */
void commands_put_keyspecs(struct hs_resp_sink *out, const struct commands_cmd *cmd);

/* ---- keys.c ---- */
uint16_t commands_key_slot(const char *key, size_t n);
/* Calls each(ctx, key) for every key of the command. False if the arguments
 * do not add up. */
bool commands_each_key(const struct commands_cmd *cmd, const struct hs_arg *argv, size_t argc,
                       void (*each)(void *ctx, const struct hs_arg *key), void *ctx);
void commands_keys_run(struct call *c);
/* True if these shard channels are served here; replies if not. */
bool commands_shard_served(struct call *c);

/* ---- subscriptions.c ---- */
#define EVENTS_NAME "__hearsay__" /* channels of this node's own events begin with it and ':' */
#define EVENTS_PREFIX EVENTS_NAME ":"

bool commands_is_subscriber(const struct session *s);
/* True, or replies: with subscriptions, RESP2 allows few commands. */
bool commands_allowed_to_subscriber(struct call *c);
/* False after an error reply. */
bool commands_subscribe(struct call *c, enum topic_kind kind, const struct hs_arg *name);
void commands_unsubscribe(struct session *s, struct subscription *sub);
/* Without a word to the client. */
void commands_unsubscribe_all(struct session *s);
/* Takes over a closed session, which is freed with its last subscription. */
void commands_depart(struct session *s);
/* Ends up to n subscriptions of closed sessions. Does not call the reactor. */
void commands_departed_end(struct reactor *r, uint32_t n);
void commands_departed_turn(struct hs_commands *a, uint32_t reactor);
bool commands_is_event_channel(const void *channel, size_t n);
/* True for patterns that may match these: those that begin as they do. */
bool commands_names_events(const struct hs_arg *pattern);
/* Whether a topic of HEARSAY EVENTS selects this event. */
bool commands_events_include(const struct topic *t, const char *name);
/* What happened before this is not for those who listen from now on. */
void commands_events_catch_up(struct hs_commands *a, struct reactor *r);

/* ---- fanout.c ---- */
/* Pushes an event of this node to the topic `only`, or if that is NULL, to all matching topics. */
void commands_deliver_event(struct reactor *r, const struct topic *only,
                            const struct hs_publish *p);
bool commands_deliver(void *ctx, uint32_t reactor, struct hs_delivery *series, uint32_t n,
                      int32_t *steps_n);

/* ---- excluded.c ---- */

/* Replies for one message that the owner has refused. */
void commands_publish_excluded(struct session *s, enum hs_cmd_err err);
/* False after an error reply. */
bool commands_may_subscribe(struct call *c, enum topic_kind kind);
void commands_close_subscribers(struct reactor *r);
/* Whether a channel or a pattern gets published messages, and not only events. */
bool commands_awaits_messages(enum topic_kind kind, const char *name, size_t n);

/* ---- gap.c ---- */
void commands_close_at_gap(struct reactor *r);

/* ---- moved_shards.c ---- */
void commands_changed(void *ctx, uint32_t reactor);
void commands_moved_shards_end(struct reactor *r, uint32_t reached);

/* ---- service_channels.c ---- */
void commands_service_changes_deliver(struct reactor *r);

/* ---- events.c ---- */
void commands_events_off(struct session *s);
/* Delivers the events up to that position. Returns false if the time slice has ended first. */
bool commands_events_deliver(struct reactor *r, uint32_t reached);

/* ---- topology replies ---- */

/* Who asks, as far as ports and addresses depend on it, and what it is to be sent to. */
struct reader {
    enum hs_endpoint_type type;
    bool tls, ipv6;    /* of its own connection */
    bool from_watcher; /* this node only watches: see commands_nodes_line() */
};
struct reader commands_reader(const struct session *s, const struct hs_published *view);

/* A node that only watches calls itself a replica of nobody, without an address, when it is
 * asked. redis-cli --cluster asks each node, and passes over such a one when it looks for
 * masters to give slots and replicas to. In the view it is the master it is on the bus. */
void commands_nodes_line(struct hs_buffer *out, const struct hs_topo *t, uint32_t node,
                         const struct hs_owned_ranges *r, struct reader to);
bool commands_nodes_text(struct hs_buffer *out, const struct hs_topo *t, struct reader to);
bool commands_slots_reply(struct hs_resp_sink *out, const struct hs_topo *t, struct reader to);
bool commands_shards_reply(struct hs_resp_sink *out, const struct hs_topo *t, struct reader to);
/* How clients are to reach a node; NULL for "the address you used". */
const char *commands_topo_endpoint(const struct hs_topo_node *n, struct reader to);
/* Its address for clients of the reader's family if it announces one, or else that
 * of the bus. */
const char *commands_topo_ip(const struct hs_topo_node *n, struct reader to);
uint16_t commands_topo_port(const struct hs_topo_node *n, bool tls);
/* Whether such a client can be sent to it: address and port are known. */
bool commands_topo_is_reachable(const struct hs_topo_node *n, struct reader to);
void commands_cluster_info_text(struct hs_buffer *out, const struct call *c);
/* One of net's, of all reactors. */
uint64_t commands_net_counter(const struct call *c, const char *name);
void commands_info_text(struct hs_buffer *out, struct call *c);
void commands_info_latencystats(struct hs_buffer *out, struct call *c);
/* Since an INFO of at least a second ago, or the start. */
void commands_rates(struct hs_commands *a, const uint64_t values[HS_COMMANDS_COUNTERS],
                    double *commands_s, double *bytes_in_s);
void commands_info_replication(struct hs_buffer *out, struct call *c);

/* ---- rendered.c ---- */
void commands_rendered_fini(struct reactor *r);

/* ---- cluster_write.c ---- */
/* A command for the owner, answered with OK or its verdict; NULL after an error reply. */
struct commands_request *commands_cluster_command(struct call *c, enum hs_cmd_type type);
/* Says which node it is about; error texts repeat what the client wrote. */
void commands_cluster_take_id(struct commands_request *r, struct hs_node_id *id,
                              const struct hs_arg *a);
/* A node that only watches takes part in nothing that needs data: true after an error reply,
 * which says what to do instead. */
bool commands_refused_to_watcher(struct call *c, const char *instead);

/* ---- client.c ---- */
/* False after an error reply. */
bool commands_client_type_ok(struct call *c, const struct hs_arg *type);
bool commands_client_is(const struct session *s, const struct hs_arg *type); /* NULL: any */
/* False after an error reply: `what` cannot be that. */
bool commands_client_name_ok(struct call *c, const char *what, const struct hs_arg *name);
void commands_client_set_name(struct session *s, const struct hs_arg *name);
/* Its line of CLIENT LIST, without the end. */
void commands_client_line(struct hs_buffer *out, const struct session *s);

/* ---- client_kill.c ---- */
/* Closes what CLIENT KILL has marked on this reactor, its caller's thread. */
void commands_client_close_killed(struct hs_commands *a, uint32_t reactor);
/* The same for those who have lost a right that they use. */
void commands_client_judge(struct hs_commands *a, uint32_t reactor);

/* ---- tracking.c ---- */
void commands_tracking_off(struct session *s);

/* ---- config.c ---- */
/* In a turn: files of TLS may have been read. */
void commands_config_read(struct hs_commands *a, uint32_t reactor);
/* The client is gone. */
void commands_config_forget(struct session *s);

/* ---- command.c ---- */
/* A command or subcommand by its name, "a" or "a|b"; NULL if there is none. */
const struct commands_cmd *commands_find_path(const struct hs_arg *name,
                                              const struct commands_cmd **top);
void commands_put_name(struct hs_resp_sink *out, const struct commands_cmd *top,
                       const struct commands_cmd *cmd);
/* Names as of COMMAND LIST FILTERBY `by` `value`. */
void commands_put_filtered(struct call *c, const struct hs_arg *by, const struct hs_arg *value);

/* ---- multi.c ---- */
/* True if the call was queued (or refused) because MULTI is open. */
bool commands_multi_queue(struct call *c);
void commands_multi_free(struct session *s);
void commands_queued_free(struct session *s, struct queued *q);

/* ---- table_plugins.c; `cmd` has the flag PLUGIN ---- */
void commands_plugin_add(const struct hs_subcommand *sub);
bool commands_plugin_has(const struct hs_arg *name);
size_t commands_plugin_ix(const struct commands_cmd *cmd);
const struct hs_subcommand *commands_plugin_of(const struct commands_cmd *cmd);
enum hs_call_access commands_plugin_access(const struct commands_cmd *cmd,
                                           const struct hs_arg *argv, size_t argc);

/* ---- plugin_calls.c ---- */
void commands_plugin_run(struct call *c);
/* Answers the deferred calls that have a result. */
void commands_plugins_turn(struct hs_commands *a, uint32_t reactor);
/* Frees the states of hs_call_state(). */
void commands_plugins_forget(struct session *s);

/* ---- batch.c ---- */
/* Makes a request of a PUBLISH or SPUBLISH that is in order, or replies that there
 * is no memory. */
void commands_batch_begin(struct call *c, bool sharded);
/* When the request is about to be handed over: takes what follows into it, if it is
 * a batch and there is more of the same. */
void commands_batch_fill(struct session *s);

/* ---- pubsub/counts.c ---- */
/* Call before each command of a session that has recent counts. Drops them once they are stale. */
void commands_counts_review(const struct call *c);
size_t commands_counts_bytes(const struct session *s);

#endif

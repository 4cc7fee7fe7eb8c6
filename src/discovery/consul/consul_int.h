/* consul_int.h - the parts of the Consul API. All state belongs to the server's thread.
 *
 *     server -> requests -> query -> topics -> lists, local -> objects      a read
 *                        -> renders -> topics, lists                        a long read
 *                        -> agent -> service_json, check_json               a write
 *                        -> waiters                                         a wait
 *            -> clients                                                     a limit
 */
#ifndef CONSUL_INT_H
#define CONSUL_INT_H

#include "abridger.h"
#include "absences.h"

#include "hearsay/catalog.h"
#include "hearsay/consul.h"
#include "hearsay/published.h"
#include "hearsay/renderer.h"
#include "hearsay/resp.h"

#include <jansson.h>
#include <microhttpd.h>
#include <sys/queue.h>

enum {
    TOPIC_BUCKETS = 2048,
    CONNECTION_BYTES = 16 << 10, /* for the headers of a request and of its reply */
    BODY_MAX = 128 << 10,
    WHY_SIZE = 400,
};

/* An error status with its sentence, or a status of 0. */
struct refusal {
    unsigned status;
    char why[WHY_SIZE];
};

#define REPLY_TEXT_TYPE "text/plain; charset=utf-8"

/* reply.c. refuse() returns false. */
bool refuse(struct refusal *r, unsigned status, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
/* Calls release(owner) when the body is no longer needed, also after a failure. An index of 0 is
 * left out. NULL: no memory. */
struct MHD_Response *reply_create(char *body, size_t n, void (*release)(void *), void *owner,
                                  const char *type, uint64_t index);
enum MHD_Result reply_text(struct MHD_Connection *c, unsigned status, const char *text,
                           uint64_t index);

/* ---- index.c ---- */

enum { INDEX_HASH_BITS = 21 };
#define INDEX_LIMIT INT64_C(100000000000000) /* Lua prints 14 digits */

/* The last change of all topics about one service, or of another topic. It outlives the topics, so
 * that a new topic gets no lower index. Subjects that share an entry only raise its stamp. */
struct last_index {
    uint64_t hash;
    int64_t stamp; /* 0 before the first index */
};

/* The index for the content with this hash. */
uint64_t index_next(struct last_index *last, uint64_t hash, hs_wall now);
/* Whether a client that sends `asked` has the current content. */
bool index_is_current(uint64_t asked, uint64_t current);

/* ---- refusals.c ---- */

enum { REFUSALS_LOGGED_MAX = 8, REFUSALS_PERIOD_MS = 60000 };

struct refusals {
    uint64_t n;
    struct logged_refusal {
        uint64_t hash;
        int64_t until_ms; /* mono */
    } logged[REFUSALS_LOGGED_MAX];
};

/* Counts the refusal with this hash, and says whether to log it. */
bool refusals_are_due(struct refusals *all, uint64_t hash, hs_mono now);
struct request;
void refusals_log(struct refusals *all, const struct request *q, const char *path,
                  const struct refusal *r);

/* ---- query.c: what a read asks for ---- */

enum endpoint {
    /* These depend on one service. */
    HEALTH_SERVICE,
    HEALTH_CHECKS,
    CATALOG_SERVICE,
    /* These depend on the whole fleet. */
    HEALTH_STATE,
    HEALTH_NODE,
    CATALOG_SERVICES,
    CATALOG_NODES,
    CATALOG_NODE,
    /* These do not block. */
    STATUS_LEADER,
    STATUS_PEERS,
    AGENT_MEMBERS,
    /* These need no member list, but this member's instances. */
    AGENT_SERVICES,
    AGENT_SERVICE,
    AGENT_CHECKS,
    AGENT_HEALTH_ID,
    AGENT_HEALTH_NAME,
    /* These need neither. */
    AGENT_SELF,
    CATALOG_DATACENTERS,
    FABIO_KEYS,
};

struct query {
    enum endpoint endpoint;
    /* All that selects the reply: "endpoint=", "name=", "passing=", "near=", "wan=", "text=", and
     * any number of "tag=" and "node-meta=". */
    struct hs_fields key;
    uint64_t index;
    int64_t wait_ms;
};

/* Refuses the parameters that would select other data than this fleet's. */
bool query_is_in_scope(struct MHD_Connection *c, const char *datacenter, struct refusal *r);
/* The key lies in `scratch`. */
bool query_read(struct MHD_Connection *c, const char *path, struct hs_field_buffer *scratch,
                struct query *q, struct refusal *r);
/* 1 or 0 for a Boolean parameter, or -1 if it is malformed. A parameter without a value is true. */
int query_flag(struct MHD_Connection *c, const char *name);
/* A route with a final slash matches every path below it. */
bool query_path_matches(const char *path, const char *route);
bool query_refuse_path(const char *path, struct refusal *r);

/* ---- objects.c, lists.c and local.c: JSON. Each function returns NULL if out of memory. ---- */

struct source {
    const struct hs_topo *topo;
    const struct hs_conf *conf;
    uint64_t namesakes;           /* hs_catalog_namesakes() */
    struct hs_registry *registry; /* may be NULL */
};

const char *object_node_name(const struct source *from, uint32_t node, char buf[HS_NODE_NAME_SIZE]);
json_t *object_node(const struct source *from, uint32_t node);
json_t *object_tags(const struct hs_definition *d);
json_t *object_service(const struct hs_definition *d);
/* The same with the ModifyIndex that Consul's catalog has, and its agent has not. */
json_t *object_listed_service(const struct hs_definition *d);
json_t *object_catalog_entry(const struct source *from, uint32_t node,
                             const struct hs_definition *d);
json_t *object_services(const struct source *from, uint32_t node,
                        json_t *(*object)(const struct hs_definition *));
json_t *object_member(const struct source *from, uint32_t node);
json_t *object_self(const struct source *from);
/* Returns the container, or frees it and returns NULL after a failed call of Jansson. */
json_t *object_unless_failed(json_t *container, int failures);

/* Each instance carries a copy of its member's checks. AS_HELD_DOWN fails the instance's checks. */
enum { OF_INSTANCE = 1, OF_MEMBER = 2, AS_HELD_DOWN = 4 };
/* These append to an array, and return false if out of memory. */
bool object_add_node_checks(json_t *checks, const struct source *from, uint32_t node,
                            bool is_alive);
bool object_add_drain(json_t *checks, const struct source *from, uint32_t node);
bool object_add_checks(json_t *checks, const struct source *from, uint32_t node,
                       const struct hs_description *about, unsigned owners);
/* `l` is from hs_registry_member_checks(). */
bool object_add_own_member_checks(json_t *checks, const struct source *from,
                                  const struct hs_listing *l);

/* For the endpoints from AGENT_SERVICES to AGENT_HEALTH_NAME. A string stands for a reply in plain
 * text. May change *status. */
json_t *local_value(const struct source *from, const struct query *q, unsigned *status);

struct body {
    char *text; /* from hs_alloc() */
    size_t n;
    unsigned status;
    bool is_json;
};

/* The quota may be NULL. */
struct body lists_render(const struct source *from, const struct query *q, struct hs_quota *quota);

/* ---- topics.c: the current reply and index of each distinct query ---- */

/* What a reply shows. */
struct edition {
    uint64_t version; /* of the snapshot from which the reply was rendered */
    uint64_t basis;   /* equal in snapshots that give the same reply */
    uint64_t hash;    /* behind the index */
};

struct topic {
    struct topic *next;
    struct MHD_Response *response;  /* NULL before the first reply, and while next_text is set */
    struct hs_rendering *text;      /* the body of the response, if the renderer has written it */
    struct hs_rendering *next_text; /* under way, or NULL */
    struct edition edition;
    uint64_t index;       /* 0 before the first reply */
    int64_t render_at_ms; /* mono: a change starts no rendering before this time */
    uint64_t failures_n;  /* of renderings; `error` is about the last one */
    char error[WHY_SIZE];
    size_t body_n;
    uint32_t requests_n; /* that wait for it, or have waited and are not answered yet */
    unsigned status;
    struct query query;
    char key[];
};

struct topics {
    struct last_index last[TOPIC_BUCKETS];
    struct topic *buckets[TOPIC_BUCKETS];
    size_t bytes, bytes_kept;  /* bytes_kept: after the last eviction */
    size_t bytes_outdated;     /* in replies that no topic has any more, but a client still reads */
    uint64_t state, namesakes; /* topics_state() of the last snapshot, and its namesakes */
};

/* Differs between two snapshots if any reply may differ. */
uint64_t topics_state(const struct hs_topo *t);
/* Finds or adds the topic, and may evict topics without requests. NULL: no memory. */
struct topic *topics_get(struct topics *all, const struct query *q);
/* Whether the topic's index is that of this snapshot. */
bool topics_is_current(struct topics *all, const struct topic *t, const struct hs_topo *topo);
/* Renders the reply on this thread. False if out of memory. */
bool topics_render(struct topics *all, struct topic *t, const struct hs_published *view,
                   struct hs_registry *registry);
/* Makes a finished rendering the topic's reply, and keeps it. False if out of memory. */
bool topics_install_rendering(struct topics *all, struct topic *t, struct hs_rendering *x,
                              struct edition edition);
/* Lets go of the reply. The index stays. */
void topics_retire(struct topics *all, struct topic *t);
/* A request no longer needs the topic. */
void topics_release(struct topics *all, struct topic *t);
void topics_evict(struct topics *all);
/* Retires the replies that the renderer has written, when it needs their memory. */
void topics_retire_rendered(struct topics *all);
/* Any thread. */
struct edition edition_of(const struct query *q, const struct hs_published *view,
                          uint64_t namesakes, const struct body *body);

/* check_json.c. The result for "passing", "warning" or "critical", or -1. */
int check_json_result(const char *status);

/* ---- the server ---- */

enum request_state {
    REQUEST_READING,
    REQUEST_WAITING, /* suspended, and in hs_consul.waiters */
    REQUEST_WOKEN,
    REQUEST_ABANDONED, /* the client has gone, or the server stops */
};

/* What a write waits for. */
enum effect { EFFECT_CHANGE, EFFECT_REPORT, EFFECT_DRAIN, EFFECT_UNDRAIN };

struct request {
    struct MHD_Connection *connection;
    enum request_state state;
    bool is_write;
    uint32_t place;      /* in hs_consul.waiters */
    int64_t until_ms;    /* mono */
    bool has_blocked;    /* it has waited for a change, and does not wait for another */
    struct topic *topic; /* what a read waits for, with the index that the client has */
    uint64_t index;      /* 0 while it waits for a rendering */
    uint64_t version;    /* of the snapshot at its arrival; the reply is not older */
    uint64_t failures_n; /* of the topic when the wait began */
    enum effect effect;
    uint64_t change; /* of checks.h */
    char *body;      /* of a write */
    size_t body_n, body_max, received_n;
    bool is_abridged; /* the body, which is then shorter than what was received */
    struct abridger abridger;
    TAILQ_ENTRY(request) link; /* in hs_consul.uploads, while it has a body */
};

enum client_state {
    CLIENT_NEW,       /* has sent no whole header yet */
    CLIENT_OPEN,      /* is idle, or sends a request */
    CLIENT_RECEIVING, /* the reply of a topic */
    CLIENT_EXEMPT,    /* waits or is being closed, and is not in hs_consul.clients */
};

struct client {
    TAILQ_ENTRY(client) link;
    enum client_state state;
    int fd;
    bool has_rendering;      /* it receives a text of the renderer */
    int64_t receiving_at_ms; /* mono: since when. A cached text can be far older */
};

struct hs_consul {
    struct hs_wake wake;
    atomic_bool stop;
    hs_mono deadline; /* written before `stop` */
    struct hs_snapshot *snapshot;
    uint32_t reader;
    struct hs_consul_node node; /* first_change becomes 0 once the snapshot has that change */
    struct hs_lock *lock;       /* for the next two fields */
    char token_hash[HS_HASH_LEN];
    struct absences absences;
    struct refusals refusals;
    bool is_undrained; /* at the last look */
    struct MHD_Daemon *daemon;
    int epoll_fd, listeners[HS_DNS_BIND_MAX];
    uint32_t listeners_n, connections_n, connections_max;
    uint32_t requests_n;           /* that have begun and not ended */
    bool is_finishing;             /* the thread stops after those requests */
    int64_t accept_at_ms;          /* mono: the end of a pause after a shortage, or 0 */
    TAILQ_HEAD(, client) clients;  /* the longest in its state comes first */
    TAILQ_HEAD(, request) uploads; /* the oldest comes first */
    _Atomic uint64_t counters[HS_CONSUL_COUNTERS];
    int64_t log_at_ms;
    size_t bodies_n; /* bytes in all unfinished writes */
    struct hs_prng prng;
    uint32_t waiters_n, writers_n;
    uint64_t reviewed;               /* topics_state() at the last review of the waiters */
    int64_t review_at_ms, due_at_ms; /* mono: the earliest next review; the earliest timeout */
    struct request *waiters[HS_CONSUL_CONNECTIONS_MAX];
    struct topics topics;
    struct hs_renderer *renderer;
    atomic_bool has_renderings; /* the renderer has news */
    struct hs_field_buffer scratch;
};

/* Drop it with hs_published_drop(). */
static inline const struct hs_published *consul_view(const struct hs_consul *s)
{
    const struct hs_published *view = hs_published_keep(hs_published_begin(s->snapshot, s->reader));
    hs_snapshot_end(s->snapshot, s->reader);
    return view;
}

/* access.c */
bool access_allows(struct hs_consul *s, const struct request *q, const char *version,
                   const struct hs_conf *conf, struct refusal *r);
/* The client's address. Returns ip. */
const char *access_peer(struct MHD_Connection *c, char ip[HS_IP_LEN]);

/* agent.c. agent_submit() sets what the request waits for, or else the refusal. */
/* The reason of a drain ends with that drain, however the drain ends. Returns whether it lasts. */
bool agent_follow_drain(struct hs_consul *s);
bool agent_has_route(const char *path);
bool agent_is_report(const char *path);
void agent_submit(struct hs_consul *s, struct request *q, const char *path, struct refusal *r);
enum hs_registry_progress agent_progress(const struct hs_consul *s, const struct request *q);

/* clients.c. clients_notify() is a callback of libmicrohttpd. */
void clients_notify(void *server, struct MHD_Connection *c, void **client,
                    enum MHD_ConnectionNotificationCode code);
void clients_set_state(struct hs_consul *s, struct MHD_Connection *c, enum client_state state);
/* Counts and logs that a client has met this limit. */
void clients_count(struct hs_consul *s, enum hs_consul_counter limit);
/* Each frees one connection by the next turn. clients_make_room() is false if all clients wait. */
bool clients_make_room(struct hs_consul *s);
/* Whether a client has connected, and has not sent its first request yet. */
bool clients_has_new(const struct hs_consul *s);
void clients_drop_slowest_reader(struct hs_consul *s);
/* The client receives a topic's reply, which the renderer may have written. */
void clients_set_receiving(struct hs_consul *s, struct MHD_Connection *c, bool is_rendering);
void clients_drop_overdue_readers(struct hs_consul *s);
/* Answers a new socket with 429, and closes it. */
void clients_turn_away(struct hs_consul *s, int fd);

/* renders.c. Each false result of the first two means that there is no memory. */
bool renders_init(struct hs_consul *s);
/* Makes sure that a rendering of the topic is under way. */
bool renders_start(struct hs_consul *s, struct topic *t);
bool renders_is_long(const struct query *q, const struct hs_topo *t);
/* Takes the result of the topic's rendering, if that is done. */
void renders_collect(struct hs_consul *s, struct topic *t);

/* waiters.c */
void waiters_add(struct hs_consul *s, struct request *q, int64_t wait_ms);
void waiters_wake(struct hs_consul *s, struct request *q, enum request_state state);
/* Wakes the requests that can be answered. */
void waiters_review(struct hs_consul *s, bool has_renderings);
/* The mono ms at which a review is due; INT64_MAX for never. */
int64_t waiters_due_ms(const struct hs_consul *s);

/* requests.c: callbacks of libmicrohttpd, with the server as their context. */
enum MHD_Result requests_answer(void *server, struct MHD_Connection *c, const char *path,
                                const char *method, const char *version, const char *part,
                                size_t *part_n, void **request);
/* Returns the first value of `*request`. */
void *requests_check_url(void *server, const char *url, struct MHD_Connection *c);
void requests_end(void *server, struct MHD_Connection *c, void **request,
                  enum MHD_RequestTerminationCode code);

/* server.c. Serves what is ready, and then waits for at most max_ms. */
void server_turn(struct hs_consul *s, int max_ms);

#endif

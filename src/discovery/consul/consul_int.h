/* consul_int.h - the parts of the Consul API. Its state belongs to the server's thread.
 *
 *     server -> requests -> query -> topics -> lists (bodies.h)             a read
 *                        -> renders -> topics, lists                        a long read
 *                        -> agent -> service_json, check_json               a write
 *                        -> waiters                                         a wait
 *            -> clients                                                     a limit
 */
#ifndef CONSUL_INT_H
#define CONSUL_INT_H

#include "abridger.h"
#include "absences.h"
#include "bodies.h"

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
    /* For the headers of a request and of its reply. libmicrohttpd maps more than 32 KiB on its
     * own, so a close returns that memory to the kernel. */
    CONNECTION_BYTES = 36 << 10,
    URL_BYTES_MAX = 8000,
    BODY_MAX = 128 << 10,
    WHY_SIZE = 400,
    TAG_MEMOS = 8, /* queries with different filters seldom share one, and a memo can take 1 MB */
};

/* An error status with its sentence, or a status of 0. */
struct refusal {
    unsigned status;
    char why[WHY_SIZE];
    /* Stands for the word REFUSAL_COMMAND at the end of `why`, or is empty. A command may hold a
     * secret, so only its author gets it back. */
    char command[WHY_SIZE];
};

#define REFUSAL_COMMAND "COMMAND"

#define REPLY_TEXT_TYPE "text/plain; charset=utf-8"

/* reply.c. refuse() returns false. */
bool refuse(struct refusal *r, unsigned status, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
/* The sentence with its command. Returns `text`. */
const char *refusal_text(const struct refusal *r, char text[2 * WHY_SIZE]);
/* Calls release(owner) when the body is no longer needed, also after a failure. An index of 0 is
 * left out. NULL: no memory. */
struct MHD_Response *reply_create(char *body, size_t n, void (*release)(void *), void *owner,
                                  const char *type, uint64_t index);
/* Makes the headers of a response with an index say since when this member is apart. */
bool reply_set_apart(struct MHD_Response *r, const struct hs_topo *t);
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
/* The index with the same stamp for a part of that content. */
uint64_t index_of_part(uint64_t index, uint64_t hash);
/* Whether a client that sends `asked` has the current content. */
bool index_is_current(uint64_t asked, uint64_t current);
/* The index for a client that has sent `asked`, which another process may have given out. */
uint64_t index_for_client(uint64_t asked, uint64_t current);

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

/* Refuses the parameters that would select other data than this fleet's. */
bool query_is_in_scope(struct MHD_Connection *c, const char *datacenter, struct refusal *r);
/* The key lies in the server's `scratch`. */
bool query_read(struct hs_consul *s, struct MHD_Connection *c, const char *path,
                const struct hs_conf *conf, struct query *q, struct refusal *r);
/* 1 or 0 for a Boolean parameter, or -1 if it is malformed. A parameter without a value is true. */
int query_flag(struct MHD_Connection *c, const char *name);
/* A route with a final slash matches every path below it. */
bool query_path_matches(const char *path, const char *route);
/* The path without empty and dot segments, which may lie in `buf`. An ID stays as it is. */
const char *query_clean_path(const char *path, char buf[URL_BYTES_MAX + 1]);
bool query_refuse_path(const char *path, struct refusal *r);

/* ---- topics.c: the current reply and index of each distinct query ---- */

/* What a reply shows. */
struct edition {
    uint64_t version;      /* of the snapshot from which the reply was rendered */
    uint64_t basis;        /* equal in snapshots that give the same reply */
    uint64_t hash;         /* behind the index */
    uint64_t subject_hash; /* behind its stamp; covers a whole service, whatever the filters */
    uint64_t own_checks;   /* as in struct body */
};

struct topic {
    struct topic *next;
    struct MHD_Response *response;  /* NULL before the first reply, and while next_text is set */
    struct hs_rendering *text;      /* the body of the response, if the renderer has written it */
    struct short_text *short_text;  /* the body otherwise */
    struct hs_rendering *next_text; /* under way, or NULL */
    struct edition edition;
    uint64_t index;      /* 0 before the first reply */
    bool is_long;        /* the renderer has written the last reply */
    uint64_t failures_n; /* of renderings; `error` is about the last one */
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
    uint64_t own_checks;       /* hs_registry_member_version() at the last look */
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
/* A new response with the body of the topic's response, and another index. NULL: no memory. */
struct MHD_Response *topics_respond(struct topic *t, uint64_t index);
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

/* ---- the server ---- */

enum request_state {
    REQUEST_READING,
    REQUEST_WAITING, /* suspended, and in hs_consul.waiters */
    REQUEST_WOKEN,
    REQUEST_ABANDONED, /* the client has gone, or the server stops */
};

/* What a write waits for. */
enum effect { EFFECT_CHANGE, EFFECT_REPORT, EFFECT_DRAIN };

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
    struct hs_registry_ticket change;
    enum hs_registry_progress progress; /* of a write; final once it is not pending */
    char *body;                         /* of a write */
    size_t body_n, body_max, received_n;
    struct abridger *abridger; /* of a report, whose body is shorter than what was received */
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
    size_t rendering_n;      /* the size of the renderer's text that it receives, or 0 */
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
    bool wants_drain;  /* the last request to agent/maintenance has enabled it */
    struct MHD_Daemon *daemon;
    int epoll_fd, listeners[HS_DNS_BIND_MAX];
    uint32_t listeners_n, connections_n, connections_max;
    uint32_t requests_n;  /* that have begun and not ended */
    bool is_finishing;    /* the thread stops after those requests */
    int64_t accept_at_ms; /* mono: the end of a pause after a shortage, or 0 */
    int64_t forget_at_ms; /* mono: when the memory of closed connections is released, or 0 */
    TAILQ_HEAD(, client) clients;  /* the longest in its state comes first */
    TAILQ_HEAD(, request) uploads; /* the oldest comes first */
    _Atomic uint64_t counters[HS_CONSUL_COUNTERS];
    int64_t log_at_ms;
    _Atomic int64_t refused_ms; /* mono; when a client last found no room, or 0 */
    size_t bodies_n;            /* bytes in all unfinished writes */
    struct hs_prng prng;
    uint32_t waiters_n, writers_n;
    uint64_t reviewed; /* topics_state() at the last review of the waiters */
    int64_t resume_us; /* mono: changes wait for their review until then */
    int64_t due_at_ms; /* mono: the earliest timeout */
    struct request *waiters[HS_CONSUL_CONNECTIONS_MAX];
    struct topics topics;
    struct hs_renderer *renderer;
    struct tag_memo tag_memos[TAG_MEMOS]; /* belong to the renderer's thread */
    atomic_bool has_renderings;           /* the renderer has news */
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
/* Whether the client counts as a program of this host: it is on loopback, or could write. */
bool access_is_local(struct hs_consul *s, struct MHD_Connection *c, const struct hs_conf *conf);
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
enum hs_registry_progress agent_progress(const struct hs_consul *s, struct request *q);

/* clients.c. clients_notify() is a callback of libmicrohttpd. */
void clients_notify(void *server, struct MHD_Connection *c, void **client,
                    enum MHD_ConnectionNotificationCode code);
void clients_set_state(struct hs_consul *s, struct MHD_Connection *c, enum client_state state);
/* Counts and logs that a client has met this limit. */
void clients_count(struct hs_consul *s, enum hs_consul_counter limit);
/* The same for a new client or query, which finds no room. */
void clients_refuse(struct hs_consul *s, enum hs_consul_counter limit);
/* Each frees one connection by the next turn. clients_make_room() is false if all clients wait. */
bool clients_make_room(struct hs_consul *s);
/* Whether a client has connected, and has not sent its first request yet. */
bool clients_has_new(const struct hs_consul *s);
void clients_drop_slowest_reader(struct hs_consul *s);
/* The client receives a topic's reply. `rendering_n` is its size if the renderer has written it. */
void clients_set_receiving(struct hs_consul *s, struct MHD_Connection *c, size_t rendering_n);
void clients_drop_overdue_readers(struct hs_consul *s);
/* Answers a new socket with 429, and closes it. */
void clients_turn_away(struct hs_consul *s, int fd);

/* renders.c. A false result means that there is no memory. */
bool renders_init(struct hs_consul *s);
/* Makes sure that a rendering of the topic is under way. */
bool renders_start(struct hs_consul *s, struct topic *t);
void renders_fini(struct hs_consul *s);
bool renders_has_list(const struct query *q, const struct hs_topo *t);
/* Takes the result of the topic's rendering, if that is done. */
void renders_collect(struct hs_consul *s, struct topic *t);

/* waiters.c */
void waiters_add(struct hs_consul *s, struct request *q, int64_t wait_ms);
void waiters_wake(struct hs_consul *s, struct request *q, enum request_state state);
/* The member's own checks can change without a new snapshot. Call before a read or a review. */
void waiters_follow_own_checks(struct hs_consul *s);
/* Wakes the requests that can be answered. */
void waiters_review(struct hs_consul *s, bool has_renderings);
/* Whether blocking queries have used up their share of this thread's time. */
bool waiters_are_paused(const struct hs_consul *s);
/* Charges that share with the work since `began`, when hs_clock_cpu_ns() was cpu_ns. */
void waiters_charge(struct hs_consul *s, hs_mono began, int64_t cpu_ns);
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

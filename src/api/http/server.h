/* server.h - what the files that answer HTTP share. All of it belongs to the
 * metrics thread but `wake`, `stop` and `renew`. */
#ifndef HTTP_SERVER_H
#define HTTP_SERVER_H

#include "http_int.h"

#include "hearsay/dashboard_view.h"
#include "hearsay/renderer.h"

#include <microhttpd.h>
#include <netinet/in.h>

enum {
    ROWS_MAX = 512,
    LISTENERS_MAX = 32,    /* event streams; one more gets 503 */
    CONNECTIONS_MAX = 128, /* further connections wait in the listen backlog */
};

/* One rendering for all who ask at about the same time. */
struct shared {
    struct MHD_Response *response;
    int64_t at_ms, until_ms; /* mono */
};

struct listener;

/* ---- https.c: the node's certificate for this port ---- */

struct https_keys {
    char *cert, *key, *password; /* NULL: no TLS, or no password */
};

/* False: it cannot be, and a line in the log says why. */
bool https_load(const struct hs_conf *conf, struct https_keys *out);
void https_free(struct https_keys *k);

/* ---- limits.c: how many connections and how large a request ---- */

struct http_peer {
    struct in6_addr address; /* IPv4 is mapped */
    struct MHD_Connection *connection;
    uint64_t turn; /* limits.turns when it was opened, or last completed a request */
    bool is_stream;
};

struct limits {
    struct http_peer peers[CONNECTIONS_MAX]; /* the open connections, except displaced ones */
    uint32_t peers_n;
    uint64_t turns;
    bool has_closed; /* a connection, in the last MHD_run() */
    uint64_t refused[HTTP_LIMITS];
    int64_t log_after_ms[HTTP_LIMITS], log_forbidden_after_ms; /* mono */
};

/* A callback for MHD_start_daemon(); ctx is the struct limits. */
void limits_track(void *ctx, struct MHD_Connection *c, void **socket_ctx,
                  enum MHD_ConnectionNotificationCode code);
/* A callback for MHD_start_daemon(). Returns `c` if it has refused the request, and else NULL. */
void *limits_check_url(void *http, const char *url, struct MHD_Connection *c);
void limits_log_forbidden(struct limits *l, struct MHD_Connection *c, const char *why);
/* The connection has completed a request, or has become an event stream. */
void limits_touch(struct limits *l, struct MHD_Connection *c, bool is_stream);
/* The limit that this request exceeds, or HTTP_LIMITS for none. */
enum http_limit limits_exceeded(const struct limits *l, struct MHD_Connection *c, bool is_probe);
/* Counts and logs that the client has met a limit. */
void limits_count(struct limits *l, struct MHD_Connection *c, enum http_limit which);
/* The library closes the connection when it sees the hang-up. */
void limits_disconnect(struct MHD_Connection *c);
/* Counts and logs the refusal, answers it and closes the connection. */
enum MHD_Result limits_refuse(struct limits *l, struct MHD_Connection *c, enum http_limit which);

/* A request whose reply comes from the renderer. */
struct delivery {
    struct MHD_Connection *connection;
    struct hs_rendering *rendering;
    enum { DELIVERY_WAITING, DELIVERY_SENDING, DELIVERY_CUT } state;
};

struct hs_http {
    struct hs_http_conf conf;
    int fd; /* -1 once the server has it */
    struct MHD_Daemon *server;
    struct hs_wake wake;
    atomic_bool stop, renew;
    struct https_keys keys;
    uint16_t ix[ROWS_MAX];
    struct metrics_now now;
    struct shared metrics, cluster, without_links;
    struct listener *listeners[LISTENERS_MAX];
    struct limits limits;
    struct hs_view_cache *view_cache; /* NULL until a dashboard asks */
    struct hs_renderer *renderer;
    struct delivery deliveries[CONNECTIONS_MAX];
    uint32_t deliveries_n;
    uint64_t told;   /* the newest event of which all listeners know that it is there */
    int64_t beat_ms; /* mono: when they are next written to, news or not */
};

/* ---- reply.c ---- */

enum MHD_Result http_queue(struct MHD_Connection *c, unsigned status, struct MHD_Response *r);
/* Queues the response with status 200, and releases it. */
enum MHD_Result http_answer_once(struct MHD_Connection *c, struct MHD_Response *r);
/* Headers that every answer has. */
void http_guard_headers(struct MHD_Response *r);
/* One line of text. NULL: no memory. */
struct MHD_Response *http_text_response(const char *text);
/* Queues one line of text, with one more header or NULL. */
enum MHD_Result http_answer_text(struct MHD_Connection *c, unsigned status, const char *text,
                                 const char *header, const char *value);

/* ---- listings.c: JSON that grows with the cluster ---- */

enum { HTTP_LISTING_ARGS_MAX = 5 << 10 };

/* All that a listing may read, because it may run on another thread. */
struct http_source {
    const struct hs_http_conf *conf;
    uint64_t events; /* the view reflects all events up to this one */
    const struct hs_published *view;
    uint32_t reader; /* of the thread that it runs on */
};

/* Returns NULL, or the sentence for status 503. */
typedef const char *http_listing(struct hs_buffer *out, const struct http_source *from,
                                 const void *args);

/* items_n counts the members and instances. Requests with equal bytes in `args` share a reply. */
enum MHD_Result http_answer_listing(struct hs_http *m, struct MHD_Connection *c, size_t items_n,
                                    http_listing *put, const void *args, size_t args_n);
/* Writes a short listing on this thread. The caller frees the text, also after an error. */
struct hs_rendered http_render_listing(struct hs_http *m, http_listing *put, const void *args);
/* Calls release(owner) when the text is no longer needed. NULL: no memory. */
struct MHD_Response *http_json_response(char *text, size_t n, void (*release)(void *), void *owner);
/* Takes over the text. */
enum MHD_Result http_answer_json(struct MHD_Connection *c, struct hs_buffer *t);
/* False: no memory. */
bool listings_init(struct hs_http *m);
/* False unless the request has waited for the renderer. */
bool listings_continue(struct hs_http *m, struct MHD_Connection *c, enum MHD_Result *result);
/* A callback for MHD_start_daemon(). */
void listings_end_request(void *http, struct MHD_Connection *c, void **request,
                          enum MHD_RequestTerminationCode code);
/* Resumes the requests whose listing is done, or all before the library stops. Disconnects overdue
 * readers. */
void listings_go_on(struct hs_http *m, bool is_last);

/* ---- service_lists.c ---- */

enum MHD_Result http_answer_services(struct hs_http *m, struct MHD_Connection *c,
                                     bool for_prometheus);
/* hs_catalog_work() for one service, or for all if name is NULL. Each tag ends with a NUL. */
size_t http_count_instances(const struct hs_http *m, const char *name, struct hs_fields tags);

/* ---- routes.c ---- */

/* For MHD_start_daemon(). */
enum MHD_Result http_answer(void *ctx, struct MHD_Connection *c, const char *url,
                            const char *method, const char *version, const char *body,
                            size_t *body_n, void **request);
/* Renderings that were kept. */
void metrics_forget(struct hs_http *m);

/* ---- view.c: /api/view ---- */

enum MHD_Result view_answer(struct hs_http *m, struct MHD_Connection *c);
/* moment.c */
enum MHD_Result moment_answer(struct hs_http *m, struct MHD_Connection *c);

/* ---- access.c: who may read ---- */

/* What a request asks for. */
struct target {
    const char *version;
    const char *path;
    const char *host; /* up to a '/' or the end; NULL if the request names none */
    bool is_probe;    /* /healthz or /readyz */
};

/* 0, or the status to refuse with and why. Probes need no password. The dashboard and its API
 * are also protected from other sites in the user's browser. */
unsigned access_refused(struct hs_http *m, struct MHD_Connection *c, const struct target *t,
                        const char **why);

/* Once, at start: who else might read. */
void access_warn(const struct hs_conf *conf);

/* ---- event_stream.c: /api/events ---- */

enum MHD_Result stream_open(struct hs_http *m, struct MHD_Connection *c);
enum MHD_Result stream_head(struct MHD_Connection *c);
bool stream_has_listeners(const struct hs_http *m);
bool stream_has_news(const struct hs_http *m);
int64_t stream_due_ms(const struct hs_http *m);
/* Wakes the listeners for whom there is something. */
void stream_go_on(struct hs_http *m);
/* Wakes all, for the last time. */
void stream_end(struct hs_http *m);

#endif

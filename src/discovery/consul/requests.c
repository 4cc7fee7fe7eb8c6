/* requests.c - the life of one request.
 *
 * libmicrohttpd calls requests_answer() for the headers, for each part of the body, at the end of
 * the body, and once more after the request has waited.
 */
#include "consul_int.h"

#include "hearsay/descriptors.h"
#include "hearsay/url_limit.h"

#include <stdlib.h>
#include <sys/socket.h>

enum {
    BODIES_MAX = 4 << 20,     /* bytes in all unfinished writes */
    URL_PARAMETERS_MAX = 100, /* beyond this or URL_BYTES_MAX, a request gets 414 */
    VALUE_BYTES = 64,         /* of the CONNECTION_BYTES, for each parameter, header and cookie */
    HEADERS_MAX = 32 << 10,   /* leaves room for the headers of the reply */
    WRITE_WAIT_MS = 10000,
    JITTER_PART = 16,       /* as in Consul */
    RENDER_WAIT_MS = 60000, /* after which a request looks at its topic again */
};

static enum MHD_Result send_refusal(struct hs_consul *s, const struct request *q, const char *path,
                                    const struct refusal *r)
{
    char text[2 * WHY_SIZE];
    if (q->is_write || r->status == MHD_HTTP_FORBIDDEN)
        refusals_log(&s->refusals, q, path, r);
    return reply_text(q->connection, r->status, refusal_text(r, text), 0);
}

static void drop_body(struct hs_consul *s, struct request *q)
{
    if (q->body == NULL)
        return;
    TAILQ_REMOVE(&s->uploads, q, link);
    s->bodies_n -= q->body_max;
    hs_free(q->body);
    q->body = NULL;
}

/* The topic is not evicted while a request refers to it. NULL ends the reference. */
static void refer(struct hs_consul *s, struct request *q, struct topic *t)
{
    if (t != NULL)
        t->requests_n++;
    if (q->topic != NULL)
        topics_release(&s->topics, q->topic);
    q->topic = t;
}

/* The server's own address marks a request that has been refused. */
void *requests_check_url(void *server, const char *url, struct MHD_Connection *c)
{
    if (hs_url_fits(url, URL_BYTES_MAX, URL_PARAMETERS_MAX))
        return NULL;
    hs_url_refuse(MHD_get_connection_info(c, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd,
                  "the URL exceeds 8,000 bytes or 100 parameters");
    return server;
}

/* libmicrohttpd closes without a status if a request leaves no room for the headers of its reply.
 * It keeps a second copy of the cookies. */
static bool refuse_large_headers(struct MHD_Connection *c)
{
    static const char reply[] = "HTTP/1.1 431 Request Header Fields Too Large\r\n"
                                "Connection: close\r\nContent-Type: text/plain\r\n"
                                "Content-Length: 37\r\n\r\nthe URL and the headers exceed 32 KiB";
    const char *cookies = MHD_lookup_connection_value(c, MHD_HEADER_KIND, "Cookie");
    int values_n = MHD_get_connection_values(
        c, (enum MHD_ValueKind)(MHD_HEADER_KIND | MHD_COOKIE_KIND | MHD_GET_ARGUMENT_KIND), NULL,
        NULL);
    if (MHD_get_connection_info(c, MHD_CONNECTION_INFO_REQUEST_HEADER_SIZE)->header_size +
            (cookies != NULL ? strlen(cookies) : 0) + VALUE_BYTES * (size_t)values_n <=
        HEADERS_MAX)
        return false;
    (void)send(MHD_get_connection_info(c, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd, reply,
               sizeof(reply) - 1, MSG_NOSIGNAL);
    return true;
}

void requests_end(void *server, struct MHD_Connection *c, void **request,
                  enum MHD_RequestTerminationCode code)
{
    struct request *q = *request;
    (void)code;
    if (q == NULL || *request == server)
        return;
    HS_ASSERT(q->state != REQUEST_WAITING);
    ((struct hs_consul *)server)->requests_n--;
    clients_set_state(server, c, CLIENT_OPEN);
    drop_body(server, q);
    refer(server, q, NULL);
    hs_free(q->abridger);
    hs_free(q);
    *request = NULL;
}

static bool refuse_size(struct refusal *r)
{
    return refuse(
        r, MHD_HTTP_BAD_REQUEST,
        "the body exceeds the limit of 128 KiB; an instance has at most 4 KiB of Tags and Meta");
}

/* Refuses what the headers already rule out, before any body is read. */
static bool admit(struct hs_consul *s, struct request *q, const char *path, const char *method,
                  const char *version, struct refusal *r)
{
    const char *length =
        MHD_lookup_connection_value(q->connection, MHD_HEADER_KIND, "Content-Length");
    bool is_read = strcmp(method, "GET") == 0 || strcmp(method, "HEAD") == 0;
    q->is_write = !is_read || agent_has_route(path);
    if (!is_read && strncmp(path, "/v1/agent/", strlen("/v1/agent/")) != 0)
        return query_refuse_path(path, r);
    if (q->is_write && strcmp(method, "PUT") != 0)
        return refuse(r, MHD_HTTP_METHOD_NOT_ALLOWED, "use GET to read, and PUT to write");
    const struct hs_published *view = consul_view(s);
    bool ok = access_allows(s, q, version, &view->conf, r) &&
              query_is_in_scope(q->connection, hs_conf_datacenter(&view->conf), r);
    hs_published_drop(view);
    q->body_max = length != NULL ? strtoull(length, NULL, 10) : BODY_MAX;
    if (ok && agent_is_report(path) && (q->abridger = hs_alloc(sizeof(*q->abridger))) == NULL)
        return refuse(r, MHD_HTTP_SERVICE_UNAVAILABLE, "out of memory");
    if (q->abridger != NULL && q->body_max > BODIES_MAX)
        return refuse(r, MHD_HTTP_BAD_REQUEST, "the report exceeds the limit of 4 MiB");
    if (q->abridger != NULL && q->body_max > BODY_MAX)
        q->body_max = BODY_MAX;
    return ok && (q->body_max <= BODY_MAX || refuse_size(r));
}

/* The oldest unfinished bodies make room, so that stalled writes keep out no heartbeat. */
static void begin_body(struct hs_consul *s, struct request *q)
{
    while (s->bodies_n + q->body_max > BODIES_MAX) {
        drop_body(s, TAILQ_FIRST(&s->uploads));
        clients_count(s, HS_CONSUL_BODIES);
    }
    if ((q->body = hs_alloc_raw(q->body_max)) == NULL)
        return;
    TAILQ_INSERT_TAIL(&s->uploads, q, link);
    s->bodies_n += q->body_max;
}

static void keep(struct request *q, const void *bytes, size_t n)
{
    if (q->body != NULL && q->body_n + n <= q->body_max)
        memcpy(q->body + q->body_n, bytes, n);
    q->body_n += n;
}

/* No reply can be sent while a body arrives, so a body that cannot be kept is counted and dropped.
 * False if it has gone on for too long even for that. */
static bool take_part(struct hs_consul *s, struct request *q, const char *part, size_t n)
{
    if (q->is_write && q->received_n == 0 && q->body_max > 0)
        begin_body(s, q);
    if (q->abridger == NULL)
        keep(q, part, n);
    for (size_t i = 0; q->abridger != NULL && i < n; i++) {
        int byte = abridger_step(q->abridger, (uint8_t)part[i]);
        if (byte >= 0)
            keep(q, &(uint8_t){(uint8_t)byte}, 1);
    }
    q->received_n += n;
    return q->received_n <= BODIES_MAX;
}

/* The reply waits for the effect of the write. */
static enum MHD_Result answer_write(struct hs_consul *s, struct request *q, const char *path)
{
    struct refusal r = {0};
    if (q->body_n > BODY_MAX)
        refuse_size(&r);
    else if (q->body_n > q->body_max)
        refuse(&r, MHD_HTTP_BAD_REQUEST, "the chunks of the body exceed its Content-Length");
    else if (q->state == REQUEST_READING && q->body_n > 0 && q->body == NULL)
        refuse(&r, MHD_HTTP_TOO_MANY_REQUESTS,
               "the limit of 4 MiB of unfinished bodies is reached");
    else if (q->state == REQUEST_READING)
        agent_submit(s, q, path, &r);
    drop_body(s, q);
    if (r.status != 0)
        return send_refusal(s, q, path, &r);
    enum hs_registry_progress progress = agent_progress(s, q);
    if (progress == HS_CHANGE_DONE)
        return reply_text(q->connection, MHD_HTTP_OK, "", 0);
    if (progress == HS_CHANGE_UNSAVED || q->state == REQUEST_WOKEN)
        return reply_text(q->connection, MHD_HTTP_INTERNAL_SERVER_ERROR,
                          "the change is accepted, but is not saved yet, so a restart would undo "
                          "it; see the log of hearsayd",
                          0);
    waiters_add(s, q, WRITE_WAIT_MS);
    return MHD_YES;
}

/* The snapshot hides the instances of a member that has left. */
static bool can_answer(const struct hs_consul *s, const struct query *query,
                       const struct hs_published *view)
{
    bool has_own = s->node.first_change == 0 && !view->topo->nodes[0].has_left &&
                   !hs_published_is_stale(view, hs_clock().mono);
    return query->endpoint >= AGENT_SELF ||
           (has_own && (query->endpoint >= AGENT_SERVICES || renders_has_list(query, view->topo)));
}

/* With an index of 0, the request waits for its topic's rendering instead of a change. */
static enum MHD_Result block(struct hs_consul *s, struct request *q, int64_t ms, uint64_t index)
{
    uint32_t queries_n = s->waiters_n - s->writers_n;
    int fd = MHD_get_connection_info(q->connection, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
    if (queries_n >= s->connections_max - HS_CONSUL_SPARE_CONNECTIONS ||
        (index != 0 && !hs_descriptors_admit(fd, queries_n))) {
        clients_refuse(s, HS_CONSUL_QUERIES);
        return reply_text(q->connection, MHD_HTTP_TOO_MANY_REQUESTS,
                          "the limit of blocking queries on consul-port is reached", 0);
    }
    q->index = index;
    q->has_blocked = q->has_blocked || index != 0;
    waiters_add(s, q, ms + hs_prng_below(&s->prng, (uint32_t)ms / JITTER_PART + 1));
    return MHD_YES;
}

static enum MHD_Result send_unavailable(const struct request *q, const char *why)
{
    return reply_text(q->connection, MHD_HTTP_SERVICE_UNAVAILABLE, why, 0);
}

static enum MHD_Result await_rendering(struct hs_consul *s, struct request *q)
{
    return renders_start(s, q->topic) ? block(s, q, RENDER_WAIT_MS, 0)
                                      : send_unavailable(q, HS_RENDER_NO_MEMORY);
}

static enum MHD_Result send_topic(struct hs_consul *s, struct request *q, uint64_t asked,
                                  const struct hs_topo *topo)
{
    struct topic *t = q->topic;
    uint64_t index = index_for_client(asked, t->index);
    bool is_apart = hs_rights_of(topo->standing).is_apart;
    struct MHD_Response *response =
        index == t->index && !is_apart ? t->response : topics_respond(t, index);
    if (response != NULL && is_apart && !reply_set_apart(response, topo)) {
        MHD_destroy_response(response);
        response = NULL;
    }
    if (response == NULL)
        return send_unavailable(q, HS_RENDER_NO_MEMORY);
    clients_set_receiving(s, q->connection, t->text != NULL ? t->body_n : 0);
    if (s->is_finishing) /* the client's next request must go to the next process */
        MHD_add_response_header(response, MHD_HTTP_HEADER_CONNECTION, "close");
    enum MHD_Result result = MHD_queue_response(q->connection, t->status, response);
    if (response != t->response)
        MHD_destroy_response(response);
    refer(s, q, NULL);
    return result;
}

static bool may_block(const struct hs_consul *s, const struct request *q, const struct query *query)
{
    return !q->has_blocked && query->index != 0 && !s->is_finishing;
}

/* A long list changes faster than it is rendered, so it need only be newer than the request. A
 * watcher that returns during a pause waits for the next review, like those that have stayed. */
static enum MHD_Result answer_topic(struct hs_consul *s, struct request *q,
                                    const struct query *query, const struct hs_published *view)
{
    struct topic *t = q->topic;
    bool is_current = topics_is_current(&s->topics, t, view->topo);
    bool is_ready = is_current && t->response != NULL;
    bool is_long = !is_ready && lists_is_long(query, view->topo);
    bool may_wait = may_block(s, q, query) && query->endpoint < STATUS_LEADER;
    bool is_watcher = may_wait && t->index != 0 && index_is_current(query->index, t->index);
    if (is_long && !is_current && (t->index == 0 || t->edition.version < q->version))
        return await_rendering(s, q);
    if (!is_long && !is_ready && !(is_watcher && waiters_are_paused(s))) {
        hs_mono began = hs_clock().mono;
        int64_t cpu_ns = is_watcher ? hs_clock_cpu_ns() : 0;
        if (!topics_render(&s->topics, t, view, s->node.registry))
            return send_unavailable(q, HS_RENDER_NO_MEMORY);
        if (is_watcher)
            waiters_charge(s, began, cpu_ns);
        is_current = true;
    }
    if (may_wait && index_is_current(query->index, t->index)) {
        if (!is_current)
            s->reviewed = 0; /* the last review may have seen the change, but not this request */
        return block(s, q, query->wait_ms, t->index);
    }
    return t->response != NULL ? send_topic(s, q, query->index, view->topo) : await_rendering(s, q);
}

static enum MHD_Result answer_read(struct hs_consul *s, struct request *q,
                                   const struct query *query, const struct hs_published *view)
{
    /* A client that watches a key pauses only after an error. */
    if (query->endpoint == KEYS)
        return may_block(s, q, query) ? block(s, q, query->wait_ms, query->index)
                                      : reply_text(q->connection, MHD_HTTP_NOT_FOUND, "",
                                                   query->index > 1 ? query->index : 1);
    if (!can_answer(s, query, view))
        return send_unavailable(q, query->endpoint >= AGENT_SERVICES && s->node.first_change != 0
                                       ? "this node has just started, and is loading its instances"
                                       : HS_CATALOG_NO_LIST);
    if (query->endpoint < STATUS_LEADER && hs_rights_of(view->topo->standing).is_apart &&
        query_flag(q->connection, "consistent") != 0)
        return reply_text(q->connection, MHD_HTTP_INTERNAL_SERVER_ERROR,
                          "No cluster leader: this node is cut off from its fleet", 0);
    if (q->topic == NULL) {
        refer(s, q, topics_get(&s->topics, query));
        if (q->topic == NULL)
            return send_unavailable(q, HS_RENDER_NO_MEMORY);
        q->version = view->version;
        q->failures_n = q->topic->failures_n;
    }
    return q->failures_n == q->topic->failures_n ? answer_topic(s, q, query, view)
                                                 : send_unavailable(q, q->topic->error);
}

enum MHD_Result requests_answer(void *server, struct MHD_Connection *c, const char *path,
                                const char *method, const char *version, const char *part,
                                size_t *part_n, void **request)
{
    struct hs_consul *s = server;
    struct request *q = *request;
    struct refusal r = {0};
    struct query query;
    char clean[URL_BYTES_MAX + 1];
    if (*request == server || (q == NULL && refuse_large_headers(c)))
        return MHD_NO;
    path = query_clean_path(path, clean);
    if (q == NULL) {
        if ((*request = q = hs_alloc(sizeof(*q))) == NULL)
            return MHD_NO;
        q->connection = c;
        s->requests_n++;
        clients_set_state(s, c, CLIENT_OPEN);
        return admit(s, q, path, method, version, &r) ? MHD_YES : send_refusal(s, q, path, &r);
    }
    if (*part_n > 0) {
        size_t n = *part_n;
        *part_n = 0;
        return take_part(s, q, part, n) ? MHD_YES : MHD_NO;
    }
    if (q->state == REQUEST_WAITING || q->state == REQUEST_ABANDONED)
        return q->state == REQUEST_WAITING ? MHD_YES : MHD_NO;
    if (q->is_write)
        return answer_write(s, q, path);
    if (s->node.first_change != 0 && hs_registry_is_shown(s->node.registry, s->node.first_change))
        s->node.first_change = 0;
    waiters_follow_own_checks(s);
    const struct hs_published *view = consul_view(s);
    enum MHD_Result result = query_read(s, c, path, &view->conf, &query, &r)
                                 ? answer_read(s, q, &query, view)
                                 : send_refusal(s, q, path, &r);
    hs_published_drop(view);
    return result;
}

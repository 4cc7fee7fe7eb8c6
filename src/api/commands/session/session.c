/* session.c - one client: its bytes in, its replies out, in order.
 *
 * Commands are taken from the parser one after the other. One that needs the
 * owner or the renderer stops the session until the answer is there; what the client sent
 * meanwhile waits in the parser, so replies never overtake each other. Only
 * more of the same may go along with a PUBLISH (batch.c). One whose time is over
 * leaves the rest there, too, also between the commands of an EXEC. The
 * published view is taken once per call from net and given back before it
 * returns. */
#include "listing.h"

#include <netinet/in.h>
#include <stdarg.h>
#include <stdlib.h>

static void session_put(void *ctx, const void *p, size_t n)
{
    struct session *s = ctx;
    HS_ASSERT(s->out != NULL);
    if (s->reply == REPLY_ON)
        hs_outbuf_put(s->out, p, n);
}

static void list_add(struct hs_commands *a, struct session *s)
{
    hs_lock_take(a->clients_lock);
    s->next = a->clients;
    if (s->next != NULL)
        s->next->prev = s;
    a->clients = s;
    a->clients_n++;
    hs_lock_release(a->clients_lock);
}

static void list_remove(struct hs_commands *a, struct session *s)
{
    hs_lock_take(a->clients_lock);
    if (s->prev != NULL)
        s->prev->next = s->next;
    else
        a->clients = s->next;
    if (s->next != NULL)
        s->next->prev = s->prev;
    a->clients_n--;
    hs_lock_release(a->clients_lock);
}

static void refuse(struct hs_outbuf *out, const char *text)
{
    hs_outbuf_put(out, text, strlen(text));
}

/* The stock server's words, which people search for. */
static const char protected_mode[] =
    "-DENIED Redis is running in protected mode because protected mode is enabled and no password "
    "is set for the default user. In this mode connections are only accepted from the loopback "
    "interface. If you want to connect from external computers to Redis you may adopt one of the "
    "following solutions: 1) Just disable protected mode sending the command 'CONFIG SET "
    "protected-mode no' from the loopback interface by connecting to Redis from the same host the "
    "server is running, however MAKE SURE Redis is not publicly accessible from internet if you do "
    "so. Use CONFIG REWRITE to make this change permanent. 2) Alternatively you can just disable "
    "the protected mode by editing the Redis configuration file, and setting the protected mode "
    "option to 'no', and then restarting the server. 3) If you started the server manually just "
    "for testing, restart it with the '--protected-mode no' option. 4) Set up an authentication "
    "password for the default user. NOTE: You only need to do one of the above things in order "
    "for the server to start accepting connections from the outside.\r\n";

/* No client takes a fleet member for a Redis server. */
static const char protected_member[] =
    "-DENIED hearsay is running in protected mode, and accepts clients only from its own host. Run "
    "the command there. To admit other hosts, set 'requirepass', or 'protected-mode no' on a "
    "trusted network.\r\n";

static bool is_protected_from(const struct hs_published *view, const struct hs_client_info *info)
{
    return view->conf.protected_mode && commands_needs_no_password(&view->conf) &&
           !info->loopback && !info->unix_socket;
}

static void read_ip(const char *peer, char ip[HS_IP_LEN])
{
    const char *start = peer + (peer[0] == '['), *end = strrchr(peer, peer[0] == '[' ? ']' : ':');
    snprintf(ip, HS_IP_LEN, "%.*s", end != NULL ? (int)(end - start) : 0, start);
}

static bool is_from_member(const struct hs_topo *t, const char *peer)
{
    char ip[HS_IP_LEN];
    read_ip(peer, ip);
    for (uint32_t i = 1; i < t->nodes_n; i++)
        if (ip[0] != '\0' && strcmp(t->nodes[i].ip, ip) == 0)
            return true;
    return false;
}

static bool is_excluded(const struct hs_conf *conf, const struct hs_client_info *info)
{
    char ip[HS_IP_LEN];
    struct sockaddr_in6 peer;
    if (info->unix_socket || conf->client_allow.automatic)
        return false;
    read_ip(info->peer, ip);
    return hs_socket_address(ip, 0, &peer) == 0 ||
           !hs_conf_client_allows(conf, (struct sockaddr *)&peer);
}

/* Guards and agents have to ask each other, and members need no password on the bus either. */
static bool is_guest(const struct hs_published *view, const struct hs_client_info *info)
{
    return (view->conf.guard != HS_GUARD_NO || view->conf.agent_for_n > 0) &&
           is_protected_from(view, info) && is_from_member(view->topo, info->peer);
}

/* What a connection is told before it may say anything; NULL if it is welcome. */
static const char *refusal(const struct hs_published *view, const struct hs_client_info *info)
{
    if (view == NULL)
        return "-LOADING hearsay is starting, try again in a moment\r\n";
    if (is_excluded(&view->conf, info))
        return "-DENIED this node's 'client-allow' does not include your address\r\n";
    if (!is_protected_from(view, info) || is_guest(view, info))
        return NULL;
    return hs_conf_is_fleet(&view->conf) ? protected_member : protected_mode;
}

void *commands_open(void *ctx, const struct hs_client_info *info, struct hs_outbuf *out)
{
    struct hs_commands *a = ctx;
    HS_ASSERT(info->reactor < a->conf.reactors);
    const struct hs_published *view = hs_snapshot_begin(a->conf.snapshot, info->reactor);
    const char *why = refusal(view, info);
    bool password = view != NULL && !commands_begins_authenticated(&view->conf);
    bool guest = view != NULL && is_guest(view, info);
    hs_snapshot_end(a->conf.snapshot, info->reactor);
    struct session *s = why == NULL ? hs_alloc(sizeof(*s)) : NULL;
    if (s == NULL) {
        refuse(out, why != NULL ? why : "-ERR out of memory\r\n");
        return NULL;
    }
    s->admin = a;
    s->reactor = &a->reactors[info->reactor];
    s->info = *info;
    s->sink = (struct hs_resp_sink){.put = session_put, .ctx = s, .proto = 2};
    s->id = atomic_fetch_add_explicit(&a->next_client_id, 1, memory_order_relaxed);
    s->created_ms = hs_clock().mono.ms;
    s->used_ms = s->created_ms;
    s->flags_proto = 2;
    s->tracking.redirect = -1;
    s->authenticated = !password;
    s->is_guest = guest;
    snprintf(s->user, sizeof(s->user), "default");
    s->queue_end = &s->queue;
    hs_resp_init(&s->parser);
    s->parser.limited = password || guest;
    atomic_fetch_add_explicit(&s->reactor->connections, 1, memory_order_relaxed);
    list_add(a, s);
    return s;
}

bool commands_listens(void *session)
{
    return commands_is_subscriber(session);
}

bool commands_may_overtake(void *session)
{
    const struct session *s = session;
    return !s->waits_in_exec && s->executing == NULL;
}

size_t commands_session_bytes(void *session, size_t *missing_n)
{
    const struct session *s = session;
    const struct hs_resp_parser *p = &s->parser;
    size_t end = p->bulk_len < 0 ? 0 : p->off + (size_t)p->bulk_len;
    *missing_n = end > p->len ? end - p->len : 0;
    return (p->len > p->cap / 2 ? p->len : p->cap / 2) + p->args_cap * sizeof(p->args[0]) +
           s->queue_bytes + s->tracking.prefixes.max + commands_listing_bytes(s) +
           commands_counts_bytes(s);
}

size_t commands_request_bytes(void *request)
{
    const struct commands_request *r = request;
    return r->batch == NULL ? 0 : r->batch->size;
}

bool commands_watch_input(void *session, enum hs_client_presence presence)
{
    struct session *s = session;
    if (s->asks != NULL)
        atomic_store(&s->asks->presence, presence);
    if (presence == HS_CLIENT_GONE)
        s->asks = NULL; /* the request may be dropped before the session is closed */
    return s->asks != NULL && presence == HS_CLIENT_PRESENT;
}

bool commands_request_publishes(void *request)
{
    const struct hs_request *r = request;
    return r->kind == HS_REQ_PUBLISH && r->cmd.publish.ask.timeout_ms == 0;
}

bool commands_request_stops(void *request)
{
    const struct hs_request *r = request;
    return r->kind == HS_REQ_SHUTDOWN;
}

void commands_close(void *session)
{
    struct session *s = session;
    commands_watch_input(s, HS_CLIENT_GONE);
    list_remove(s->admin, s);
    commands_order_forget(s);
    commands_tracking_off(s);
    commands_config_forget(s);
    commands_plugins_forget(s);
    commands_listing_forget(s);
    hs_resp_fini(&s->parser);
    commands_multi_free(s);
    hs_free(s->recent_counts);
    commands_depart(s);
}

/* Says what is wrong with the bytes and ends the session. */
static void protocol_error(struct session *s, enum hs_resp_err e)
{
    char text[128];
    hs_resp_err_text(&s->parser, e, text, sizeof(text));
    commands_error(s, "ERR %s", text);
    s->closing = true;
}

/* The next command of EXEC. */
static void run_queued(struct session *s, const struct hs_published *view)
{
    struct queued *q = s->executing;
    s->executing = q->next;
    s->executes = true;
    commands_dispatch(s, view, q->argv, q->argc);
    s->executes = false;
    s->waits_in_exec = s->request != NULL;
    commands_queued_free(s, q);
}

/* Behind a command, and behind the last one of an EXEC. */
static bool goes_on(struct session *s)
{
    if (s->executing == NULL &&
        (s->leaves || atomic_load_explicit(&s->killed, memory_order_relaxed)))
        s->closing = true;
    return !s->closing && s->request == NULL;
}

/* Until there are no more, one needs the owner, or the time is over. */
static enum hs_client_verdict run_commands(struct session *s, const struct hs_published *view)
{
    bool was_amid = s->executing != NULL; /* pushes may wait for the end of that reply */

    while (goes_on(s)) {
        bool is_due = s->place.state == PLACE_IS_DUE;
        bool over = !is_due && s->clock_ns >= s->until_ns;
        if (s->executing != NULL) {
            if (over)
                return HS_CLIENT_AMID;
            if (commands_order_holds(s, &s->executing->argv[0]))
                return HS_CLIENT_BEHIND;
            run_queued(s, view);
            continue;
        }
        enum hs_resp_err e = hs_resp_next(&s->parser);
        if (e == HS_RESP_MORE) {
            hs_resp_trim(&s->parser);
            return HS_CLIENT_OK;
        }
        if (e != HS_RESP_OK) {
            protocol_error(s, e);
            break;
        }
        if (over || was_amid) { /* only now it is known that there is more */
            hs_resp_put_back(&s->parser);
            return HS_CLIENT_MORE;
        }
        if (!is_due && commands_refresh_asked(s, view))
            continue;
        if (commands_order_holds(s, &s->parser.args[0])) {
            hs_resp_put_back(&s->parser);
            return HS_CLIENT_BEHIND;
        }
        commands_dispatch(s, view, s->parser.args, s->parser.args_n);
    }
    commands_batch_fill(s);
    if (s->request != NULL && s->request->batch != NULL)
        hs_resp_trim(&s->parser); /* the batch has a copy, and may wait for long */
    return s->request != NULL ? HS_CLIENT_WAIT : HS_CLIENT_CLOSE;
}

enum hs_client_verdict commands_feed(void *session, const uint8_t *p, size_t n, int64_t ns,
                                     struct hs_outbuf *out, void **request)
{
    struct session *s = session;
    struct hs_snapshot *snapshot = s->admin->conf.snapshot;
    enum hs_client_verdict verdict = HS_CLIENT_CLOSE;
    if (atomic_load_explicit(&s->killed, memory_order_relaxed))
        return HS_CLIENT_CLOSE;
    atomic_fetch_add_explicit(&s->reactor->bytes_in, n, memory_order_relaxed);
    s->place.fed_n += n;
    if (s->asked) /* an error in it is answered behind that */
        return hs_resp_feed(&s->parser, p, n) ? HS_CLIENT_OK : HS_CLIENT_CLOSE;
    s->out = out;
    if (hs_resp_feed(&s->parser, p, n)) {
        const struct hs_published *view = hs_snapshot_begin(snapshot, s->info.reactor);
        HS_ASSERT(view != NULL); /* open() saw one, and they are only replaced */
        s->parser.query_max = view->conf.query_buffer_limit;
        s->clock_ns = hs_clock_ns();
        s->until_ns = s->clock_ns + ns;
        verdict = run_commands(s, view);
        hs_snapshot_end(snapshot, s->info.reactor);
    } else {
        protocol_error(s, HS_RESP_ERR_MEMORY);
    }
    s->out = NULL;
    atomic_store_explicit(&s->used_ms, hs_clock().mono.ms, memory_order_relaxed);
    bool is_for_owner =
        s->request != s->reactor->deferred && s->request != s->reads && s->delivery == NULL;
    *request = is_for_owner ? s->request : NULL;
    s->asked = s->request != NULL || verdict == HS_CLIENT_BEHIND;
    s->request = NULL;
    return verdict;
}

/* It was answered, or who asked is gone. */
static void end_request(const struct hs_commands *a, struct commands_request *r)
{
    if (r->names_tls && r->base.err == HS_CMD_OK && a->conf.renewed != NULL)
        a->conf.renewed(a->conf.renewed_ctx);
    commands_request_free(r);
}

bool commands_reply(void *session, void *request, struct hs_outbuf *out)
{
    struct session *s = session;
    struct commands_request *r = request;
    s->asked = s->erred = false;
    s->asks = NULL;
    if (r == NULL) /* the wait was for a position in the delivery log */
        return s->executing == NULL;
    if (r->has_read) {
        r->has_read = false;
        s->request = r; /* feed() gives it to the owner */
        return s->executing == NULL;
    }
    s->out = out;
    s->waits_in_exec = false;
    commands_request_answer(s, r);
    if (s->erred)
        commands_cmdstats_failed_late(s);
    commands_slowlog_answered(s->admin, r);
    s->out = NULL;
    if (s->reply == REPLY_SKIP)
        s->reply = REPLY_ON;
    end_request(s->admin, r);
    return s->executing == NULL;
}

void commands_turn(void *ctx, uint32_t reactor)
{
    struct hs_commands *a = ctx;
    commands_plugins_turn(a, reactor);
    commands_config_read(a, reactor);
    commands_listings_turn(a, reactor);
    if (atomic_exchange(&a->reactors[reactor].kills, false))
        commands_client_close_killed(a, reactor);
    if (atomic_exchange(&a->reactors[reactor].judges, false))
        commands_client_judge(a, reactor);
}

void commands_drop(void *ctx, void *request)
{
    if (request != NULL)
        end_request(ctx, request);
}

/* event_stream.c - /api/events: what the event thread tells, to whoever listens, as
 * Server-Sent Events.
 *
 * A listener is a place in the journal and the text it is being sent. When there
 * is nothing for it, its connection is taken out of the server's loop. Who reads
 * too slowly for the journal is told how many events it missed; who does not read
 * at all is closed like every other connection.
 */
#include "server.h"

#include "hearsay/dashboard.h"

#include <inttypes.h>
#include <poll.h>
#include <string.h>

enum {
    BLOCK = 16 * 1024,
    BEAT_MS = 15000, /* finds connections that are gone, and keeps proxies from closing them */
};

struct listener {
    struct hs_http *m;
    struct MHD_Connection *connection;
    uint32_t place;   /* in m->listeners */
    uint64_t seq;     /* of the last event it was given */
    bool waits, beat; /* its connection is out of the loop; it is to be sent a comment */
    bool is_gone;     /* the client hung up, and its place was given away */
    struct hs_buffer text;
    size_t sent_n; /* of the text */
};

/* ---- what it is sent ---- */

static void put(struct listener *l, uint64_t seq, const char *name, int64_t at_ms, const char *line)
{
    hs_buffer_printf(&l->text, "id: %" PRIu64 "\ndata: ", seq);
    hs_dashboard_put_event(&l->text, name, at_ms, line);
    hs_buffer_put(&l->text, "\n\n", 2);
}

/* False: there is nothing to say now. */
static bool refill(struct listener *l)
{
    struct hs_events_entry event;
    uint64_t lost = 0;
    l->text.n = l->sent_n = 0;
    if (hs_events_next(l->m->conf.watch, &l->seq, &event, &lost)) {
        if (lost > 0) {
            char line[32];
            snprintf(line, sizeof(line), "n=%" PRIu64, lost);
            put(l, event.seq - 1, hs_events_row(HS_EVENTS_LOST)->name, event.at_ms, line);
        }
        put(l, event.seq, hs_events_row(event.kind)->name, event.at_ms, event.text);
    } else if (l->beat) {
        hs_buffer_put(&l->text, ":\n\n", 3);
    }
    l->beat = false;
    return l->text.n > 0;
}

static ssize_t read_text(void *ctx, uint64_t pos, char *buf, size_t max)
{
    struct listener *l = ctx;
    size_t n = 0;
    (void)pos;
    if (l->is_gone)
        return MHD_CONTENT_READER_END_WITH_ERROR;
    while (n < max && (l->sent_n < l->text.n || refill(l))) {
        size_t left = l->text.n - l->sent_n, part = left < max - n ? left : max - n;
        memcpy(buf + n, l->text.p + l->sent_n, part);
        l->sent_n += part;
        n += part;
    }
    if (l->text.failed || (n == 0 && atomic_load(&l->m->stop)))
        return MHD_CONTENT_READER_END_WITH_ERROR;
    if (n == 0) {
        l->waits = true;
        MHD_suspend_connection(l->connection);
    }
    return (ssize_t)n;
}

/* ---- who listens ---- */

static void leave(void *ctx)
{
    struct listener *l = ctx;
    if (!l->is_gone)
        l->m->listeners[l->place] = NULL;
    hs_buffer_free(&l->text);
    hs_free(l);
}

/* After which event it wants to go on: a browser that reconnects says so in a header, and
 * who comes for the first time in the address. */
static bool wants_since(struct MHD_Connection *c, uint64_t *since)
{
    const char *text = MHD_lookup_connection_value(c, MHD_HEADER_KIND, "Last-Event-ID");
    if (text == NULL)
        text = MHD_lookup_connection_value(c, MHD_GET_ARGUMENT_KIND, "since");
    return text != NULL && sscanf(text, "%" SCNu64, since) == 1;
}

/* The server does not watch a suspended connection, so a client that has hung up would keep its
 * place until the next write fails. */
static void evict_if_gone(struct listener *l)
{
    struct pollfd p = {
        .fd = MHD_get_connection_info(l->connection, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd,
        .events = POLLRDHUP};
    if (!l->waits || poll(&p, 1, 0) <= 0)
        return;
    l->is_gone = true;
    l->m->listeners[l->place] = NULL;
    MHD_resume_connection(l->connection);
}

/* LISTENERS_MAX if there is none. */
static uint32_t free_place(struct hs_http *m)
{
    for (uint32_t place = 0; place < LISTENERS_MAX; place++) {
        if (m->listeners[place] != NULL)
            evict_if_gone(m->listeners[place]);
        if (m->listeners[place] == NULL)
            return place;
    }
    return LISTENERS_MAX;
}

static struct listener *join(struct hs_http *m, struct MHD_Connection *c)
{
    uint32_t place = free_place(m);
    struct listener *l = place < LISTENERS_MAX ? hs_alloc(sizeof(*l)) : NULL;
    if (l == NULL)
        return NULL;
    *l = (struct listener){.m = m, .connection = c, .place = place};
    l->seq = hs_events_newest(m->conf.watch);
    uint64_t since, first = hs_events_first(m->conf.watch);
    hs_buffer_put(&l->text, "retry: 1000\n\n", 13);
    if (wants_since(c, &since) && since != l->seq) {
        /* Of an earlier run, whose clock may have been ahead of ours: what it missed of that is
         * not known. */
        bool is_earlier = since < first || since > l->seq;
        l->seq = is_earlier ? first : since;
        if (is_earlier && since > 0)
            put(l, first, hs_events_row(HS_EVENTS_LOST)->name, hs_clock().wall.ms, "n=-");
    }
    m->listeners[place] = l;
    return l;
}

static enum MHD_Result queue_stream(struct MHD_Connection *c, struct MHD_Response *r)
{
    if (r == NULL)
        return MHD_NO;
    MHD_add_response_header(r, "Content-Type", "text/event-stream");
    MHD_add_response_header(r, "Cache-Control", "no-store, no-transform");
    MHD_add_response_header(r, "X-Accel-Buffering", "no"); /* for nginx */
    http_guard_headers(r);
    enum MHD_Result queued = MHD_queue_response(c, MHD_HTTP_OK, r);
    MHD_destroy_response(r);
    return queued;
}

/* For a response of unknown size, the library would send a last chunk even after HEAD. */
enum MHD_Result stream_head(struct MHD_Connection *c)
{
    return queue_stream(c, MHD_create_response_from_buffer(0, NULL, MHD_RESPMEM_PERSISTENT));
}

enum MHD_Result stream_open(struct hs_http *m, struct MHD_Connection *c)
{
    struct listener *l = join(m, c);
    if (l == NULL)
        return limits_refuse(&m->limits, c, LIMIT_LISTENERS);
    limits_touch(&m->limits, c, true);
    struct MHD_Response *r =
        MHD_create_response_from_callback(MHD_SIZE_UNKNOWN, BLOCK, read_text, l, leave);
    if (r == NULL)
        leave(l);
    return queue_stream(c, r);
}

/* ---- news ---- */

bool stream_has_listeners(const struct hs_http *m)
{
    for (uint32_t i = 0; i < LISTENERS_MAX; i++)
        if (m->listeners[i] != NULL)
            return true;
    return false;
}

bool stream_has_news(const struct hs_http *m)
{
    return hs_events_newest(m->conf.watch) != m->told;
}

int64_t stream_due_ms(const struct hs_http *m)
{
    return m->beat_ms;
}

static void wake_all(struct hs_http *m, bool beat)
{
    for (uint32_t i = 0; i < LISTENERS_MAX; i++) {
        struct listener *l = m->listeners[i];
        if (l == NULL)
            continue;
        l->beat = beat;
        if (l->waits) {
            l->waits = false;
            MHD_resume_connection(l->connection);
        }
    }
}

void stream_go_on(struct hs_http *m)
{
    int64_t now_ms = hs_clock().mono.ms;
    bool beat = now_ms >= m->beat_ms;
    if (beat)
        m->beat_ms = now_ms + BEAT_MS;
    if (!beat && !stream_has_news(m))
        return;
    m->told = hs_events_newest(m->conf.watch);
    wake_all(m, beat);
}

void stream_end(struct hs_http *m)
{
    wake_all(m, false);
}

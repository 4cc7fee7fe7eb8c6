/* clients.c - persistent clients that read the topology or publish. Each client pipelines one
 * command repeatedly. */
#include <errno.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include "bench.h"

enum { COMMAND_MAX = 8192, READS_MAX = 8, DIALS_PER_TICK = 8 };

struct bytes {
    char *p;
    size_t n, cap;
};

struct client {
    struct handle handle;
    struct stream stream;
    bool is_started, blocked, dead, lacks_memory;
    struct hs_reply_scan scan;
    struct bytes known; /* the last complete reply */
    size_t same;        /* bytes of the current reply that match `known` */
    bool differs;       /* the current reply differs, so it is parsed and kept in `text` */
    struct bytes text;
    uint32_t flight_head, flight_n;
    int64_t flight[WINDOW_MAX];
    char command[COMMAND_MAX]; /* repeated, so that one send() fills the window */
    uint32_t one_len;
    uint64_t to_send, off; /* unsent bytes, and their offset within a command */
};

static uint32_t one_command(const struct options *o, char *buf, size_t n)
{
    int len;

    if (o->mode == MODE_PUBLISH) {
        len = snprintf(buf, n, "*3\r\n$7\r\nPUBLISH\r\n$5\r\nbench\r\n$%u\r\n%s\r\n",
                       o->payload_len, o->payload);
    } else {
        len = snprintf(buf, n, "*2\r\n$7\r\nCLUSTER\r\n$%zu\r\n%s\r\n", strlen(o->command),
                       o->command);
    }
    return (uint32_t)len;
}

static void push_out(struct worker *w, struct client *c)
{
    while (c->to_send > 0 && !c->blocked && !c->dead) {
        size_t batch = COMMAND_MAX / c->one_len * c->one_len;
        size_t n = batch - c->off < c->to_send ? batch - (size_t)c->off : (size_t)c->to_send;
        struct iovec iov = {c->command + c->off, n};
        ssize_t sent = stream_write(&c->stream, &iov, 1);
        if (sent > 0) {
            c->to_send -= (uint64_t)sent;
            c->off = (c->off + (uint64_t)sent) % c->one_len;
            count_add(w, N_TX_BYTES, (uint64_t)sent);
        } else if (sent == -EAGAIN) {
            struct epoll_event ev = {.events = EPOLLIN | EPOLLOUT, .data.ptr = c};
            c->blocked = true;
            (void)epoll_ctl(w->epoll_fd, EPOLL_CTL_MOD, c->stream.fd, &ev);
        } else {
            c->dead = true;
        }
    }
}

static void fill(struct worker *w, struct client *c)
{
    c->is_started = true;
    while (c->flight_n < w->b->o->window) {
        c->flight[(c->flight_head + c->flight_n++) % WINDOW_MAX] = w->now_ns;
        c->to_send += c->one_len;
    }
    push_out(w, c);
}

/* Every peer is a master with slots, so it must have its own shard or range. */
static void check_topology(struct worker *w, const struct bytes *reply)
{
    const struct options *o = w->b->o;
    uint64_t parts = strcmp(o->command, "NODES") == 0 ? 0 : o->peers;
    uint64_t top = reply->p[0] == '*' ? strtoull(reply->p + 1, NULL, 10) : 0;

    if (reply->n < (uint64_t)o->peers * HS_ID_LEN || top < parts) {
        fault(w, BAD_REPLY, "CLUSTER %s has %llu bytes and %llu parts: too few for %u peers",
              o->command, (unsigned long long)reply->n, (unsigned long long)top, o->peers);
    }
}

static void replied(struct worker *w, struct client *c)
{
    const struct options *o = w->b->o;
    bool settled = atomic_load(&w->b->phase) == PHASE_MEASURE; /* the target knows all peers */

    if (c->known.p[0] == '-')
        fault(w, BAD_REPLY, "a client received %.*s", (int)c->known.n - 2, c->known.p);
    else if (o->mode == MODE_TOPOLOGY && settled)
        check_topology(w, &c->known);
    if (o->mode == MODE_TOPOLOGY && settled)
        histogram_record(&w->latency, (uint64_t)(w->now_ns - c->flight[c->flight_head]));
    c->flight_head = (c->flight_head + 1) % WINDOW_MAX;
    c->flight_n--;
    count_add(w, N_REPLIES, 1);
}

static bool keep(struct bytes *b, const char *p, size_t n)
{
    if (b->n + n > b->cap) {
        size_t cap = (b->n + n) * 2;
        char *more = realloc(b->p, cap);
        if (more == NULL)
            return false;
        b->p = more;
        b->cap = cap;
    }
    if (n > 0)
        memcpy(b->p + b->n, p, n);
    b->n += n;
    return true;
}

/* A reply that equals the previous reply needs no check. Comparing is 50 times cheaper than
 * parsing, which keeps the tool faster than the target. */
static bool is_known(struct client *c, const char *p, size_t n, size_t *used, bool *done)
{
    size_t left = c->known.n - c->same;
    size_t ignored;

    *used = left < n ? left : n;
    if (!c->differs && left > 0 && memcmp(c->known.p + c->same, p, *used) == 0) {
        c->same += *used;
        *done = c->same == c->known.n;
        return true;
    }
    if (!c->differs && c->same > 0) {
        hs_reply_scan(&c->scan, c->known.p, c->same, &ignored);
        c->lacks_memory |= !keep(&c->text, c->known.p, c->same);
    }
    c->differs = true;
    return false;
}

/* Consumes bytes of one reply, and returns how many: 0 for invalid RESP or no memory. */
static size_t reply_part(struct client *c, const char *p, size_t n, bool *done)
{
    size_t used;

    if (!is_known(c, p, n, &used, done)) {
        enum hs_reply_status status = hs_reply_scan(&c->scan, p, n, &used);
        *done = status == HS_REPLY_OK;
        c->lacks_memory |= status != HS_REPLY_INVALID && !keep(&c->text, p, used);
        if (status == HS_REPLY_INVALID || c->lacks_memory)
            return 0;
    }
    if (*done) {
        if (c->differs) {
            struct bytes last = c->known;
            c->known = c->text;
            c->text = last;
        }
        c->text.n = c->same = 0;
        c->differs = false;
    }
    return used;
}

static void give_up(struct worker *w, struct client *c, const char *why)
{
    fault(w, BAD_REPLY, "%s", why);
    (void)epoll_ctl(w->epoll_fd, EPOLL_CTL_DEL, c->stream.fd, NULL);
    c->dead = true;
}

static bool read_replies(struct worker *w, struct client *c)
{
    ssize_t n = stream_read(&c->stream, w->buf, RECV_MAX);
    size_t off = 0;

    if (n <= 0) {
        if (n != -EAGAIN)
            give_up(w, c, "the target closed a client's connection");
        return false;
    }
    count_add(w, N_REPLY_BYTES, (uint64_t)n);
    while (off < (size_t)n && c->flight_n > 0) {
        bool done;
        size_t used = reply_part(c, (const char *)w->buf + off, (size_t)n - off, &done);
        if (used == 0) {
            give_up(w, c,
                    c->lacks_memory ? "not enough memory for a reply"
                                    : "a client received invalid RESP");
            return false;
        }
        off += used;
        if (done)
            replied(w, c);
    }
    return n == RECV_MAX;
}

void client_ready(struct worker *w, struct client *c, uint32_t events)
{
    if (c->dead)
        return;
    if ((events & EPOLLOUT) != 0 && c->blocked) {
        struct epoll_event ev = {.events = EPOLLIN, .data.ptr = c};
        c->blocked = false;
        (void)epoll_ctl(w->epoll_fd, EPOLL_CTL_MOD, c->stream.fd, &ev);
    }
    for (uint32_t i = 0; i < READS_MAX && read_replies(w, c); i++) {
    }
    if (!c->dead && c->is_started)
        fill(w, c);
}

static struct client *client_new(struct worker *w)
{
    const struct options *o = w->b->o;
    char why[ERROR_TEXT_MAX] = "too many descriptors in the epoll set";
    struct client *c = calloc(1, sizeof(*c));
    struct epoll_event ev = {.events = EPOLLIN, .data.ptr = c};
    int one = 1;

    if (c == NULL)
        return NULL;
    c->handle.kind = HANDLE_CLIENT;
    c->one_len = one_command(o, c->command, sizeof(c->command));
    for (uint32_t at = c->one_len; at + c->one_len <= COMMAND_MAX; at += c->one_len)
        memcpy(c->command + at, c->command, c->one_len);
    c->stream.fd = -1;
    if (!target_dial(&w->b->target, &c->stream, why) ||
        epoll_ctl(w->epoll_fd, EPOLL_CTL_ADD, c->stream.fd, &ev) != 0) {
        fault(w, BAD_REPLY, "a client cannot connect: %s", why);
        c->dead = true;
    }
    (void)setsockopt(c->stream.fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof(one));
    return c;
}

/* Connecting blocks the worker, so a tick opens only a few clients. The load starts when the
 * worker's last client has connected. */
void clients_start(struct worker *w)
{
    const struct options *o = w->b->o;
    enum phase phase = (enum phase)atomic_load(&w->b->phase);
    uint32_t wanted = w->ix < o->threads ? (o->clients + o->threads - 1 - w->ix) / o->threads : 0;

    if (phase < PHASE_WARM || phase == PHASE_STOP || w->clients_n >= wanted)
        return;
    if (w->clients == NULL && (w->clients = calloc(wanted, sizeof(struct client *))) == NULL)
        return;
    for (uint32_t i = 0; i < DIALS_PER_TICK && w->clients_n < wanted; i++) {
        struct client *c = client_new(w);
        w->clients[w->clients_n++] = c;
        if (c == NULL || c->dead)
            break;
    }
    w->now_ns = mono_ns();
    for (uint32_t i = 0; w->clients_n == wanted && i < wanted; i++)
        if (w->clients[i] != NULL && !w->clients[i]->dead)
            fill(w, w->clients[i]);
}

void clients_stop(struct worker *w)
{
    for (uint32_t i = 0; w->clients != NULL && i < w->clients_n; i++) {
        if (w->clients[i] != NULL) {
            stream_close(&w->clients[i]->stream);
            free(w->clients[i]->known.p);
            free(w->clients[i]->text.p);
        }
        free(w->clients[i]);
    }
    free(w->clients);
    w->clients = NULL;
}

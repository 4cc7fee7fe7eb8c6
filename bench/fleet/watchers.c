/* watchers.c - blocking queries on the target's Consul API, as proxies repeat them.
 *
 * Each watcher follows one tag of the service host-0. A join or a leave is timed until a reply
 * shows it. No watcher asks unless the target has woken it, so the audit finds a lost wake-up.
 *
 * At the end, each watcher's last reply must have exactly the living members with its tag.
 */
#include "fleet.h"

#include "hearsay/buffer.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <unistd.h>

enum { READ_BYTES = 64 << 10, PLACES_PER_SHARD_MAX = UINT16_MAX / HOST_SHARDS + 1 };

struct watcher {
    struct handle handle;
    int fd;
    uint32_t shard;
    bool has_reply;
    struct hs_buffer in;
    bool is_listed[PLACES_PER_SHARD_MAX]; /* in the last reply, by place / HOST_SHARDS */
};

static void give_up(struct fleet *f, const char *why)
{
    if (!f->is_aborted)
        (void)refuse("a blocking query on the target's consul-port has failed: %s", why);
    f->is_aborted = true;
}

static void ask(struct fleet *f, const struct watcher *w, unsigned long long index)
{
    char name[HS_SERVICE_NAME_SIZE], request[256];

    roster_host_service_name(0, name);
    int n = snprintf(request, sizeof(request),
                     "GET /v1/health/service/%s?passing&tag=shard-%u&index=%llu&wait=10m "
                     "HTTP/1.1\r\nHost: localhost\r\n\r\n",
                     name, w->shard, index);
    if (send(w->fd, request, (size_t)n, MSG_NOSIGNAL) != n)
        give_up(f, strerror(errno));
}

int watchers_open(struct fleet *f)
{
    if (f->o->watchers == 0)
        return 0;
    uint32_t port = target_setting(&f->target, "consul-port");
    union address to = address_with_port(&f->target.address, port);

    if (port == 0)
        return refuse("--watchers needs a target with consul-port");
    f->watchers = calloc(f->o->watchers, sizeof(*f->watchers));
    f->turned_ns = calloc(f->roster.places_n, sizeof(*f->turned_ns));
    if (f->watchers == NULL || f->turned_ns == NULL)
        return refuse("not enough memory for %u watchers", f->o->watchers);
    for (struct watcher *w = f->watchers; w < f->watchers + f->o->watchers; w++) {
        struct epoll_event e = {.events = EPOLLIN, .data.ptr = w};
        w->handle.kind = HANDLE_WATCHER;
        w->shard = f->watchers_n++ % HOST_SHARDS;
        w->fd = socket(to.any.sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
        if (w->fd < 0 || connect(w->fd, &to.any, address_len(&to)) != 0 ||
            epoll_ctl(f->epoll_fd, EPOLL_CTL_ADD, w->fd, &e) != 0)
            return refuse("cannot connect to the target's consul-port: %s. Check consul-bind.",
                          strerror(errno));
        ask(f, w, 0);
    }
    return must_stop(f) ? 2 : 0;
}

void watchers_close(struct fleet *f)
{
    for (uint32_t i = 0; i < f->watchers_n; i++) {
        if (f->watchers[i].fd >= 0)
            close(f->watchers[i].fd);
        hs_buffer_free(&f->watchers[i].in);
    }
    free(f->watchers);
    free(f->turned_ns);
    f->watchers_n = 0;
}

void watchers_note(struct fleet *f, const struct change *c)
{
    bool is_shown_at_once = c->kind == CHANGE_JOIN || c->kind == CHANGE_LEAVE;

    if (f->turned_ns != NULL &&
        (is_shown_at_once || c->kind == CHANGE_CRASH || c->kind == CHANGE_LOSS))
        f->turned_ns[c->place] = is_shown_at_once && f->is_measuring ? c->planned_ns : 0;
}

static void take_body(struct fleet *f, struct watcher *w, const char *body)
{
    static const char key[] = "\"place\":\"";
    bool is_listed[PLACES_PER_SHARD_MAX] = {false};

    for (const char *at = body; (at = strstr(at, key)) != NULL; at++) {
        unsigned long place = strtoul(at + strlen(key), NULL, 10);
        if (place >= f->roster.places_n || place % HOST_SHARDS != w->shard ||
            is_listed[place / HOST_SHARDS])
            fleet_fault(f, "a watcher's reply has an instance twice, or one without its tag");
        else
            is_listed[place / HOST_SHARDS] = true;
    }
    for (uint32_t i = 0, place = w->shard; place < f->roster.places_n; i++, place += HOST_SHARDS) {
        bool is_alive = f->roster.members[place].fate == FATE_ALIVE;
        if (w->has_reply && is_listed[i] != w->is_listed[i] && is_listed[i] == is_alive &&
            f->turned_ns[place] != 0)
            histogram_record(&f->watcher_lags, (uint64_t)(f->now_ns - f->turned_ns[place]));
    }
    memcpy(w->is_listed, is_listed, sizeof(is_listed));
    w->has_reply = true;
    f->result->fleet.watcher_replies_n += f->is_measuring;
}

static unsigned long long header_number(const char *head, const char *name)
{
    const char *at = strstr(head, name);

    return at != NULL ? strtoull(at + strlen(name), NULL, 10) : 0;
}

void watchers_receive(struct fleet *f, struct watcher *w)
{
    if (!hs_buffer_reserve(&w->in, READ_BYTES)) {
        give_up(f, "this tool has no memory for the reply");
        return;
    }
    ssize_t n = recv(w->fd, w->in.p + w->in.n, READ_BYTES, MSG_DONTWAIT);
    if (n == 0 || (n < 0 && errno != EAGAIN))
        give_up(f, n == 0 ? "the target has closed the connection" : strerror(errno));
    if (n <= 0)
        return;
    hs_buffer_advance(&w->in, (size_t)n);
    const char *head = w->in.p, *body = strstr(head, "\r\n\r\n");
    if (body == NULL)
        return;
    body += strlen("\r\n\r\n");
    if (w->in.n - (size_t)(body - head) < header_number(head, "\r\nContent-Length:"))
        return;
    if (header_number(head, "HTTP/1.1 ") != 200) {
        give_up(f, body);
        return;
    }
    take_body(f, w, body);
    ask(f, w, header_number(head, "\r\nX-Consul-Index:"));
    w->in.n = 0;
}

void watchers_compare(const struct fleet *f, char why[ERROR_TEXT_MAX])
{
    const struct roster *r = &f->roster;

    for (uint32_t i = 0; i < f->watchers_n; i++) {
        const struct watcher *w = &f->watchers[i];
        for (uint32_t place = w->shard; place < r->places_n && why[0] == '\0'; place += HOST_SHARDS)
            if (w->is_listed[place / HOST_SHARDS] != (r->members[place].fate == FATE_ALIVE))
                snprintf(why, ERROR_TEXT_MAX, "a watcher's last reply is wrong about %.12s",
                         r->members[place].id.hex);
    }
}

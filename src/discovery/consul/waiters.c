/* waiters.c - requests that wait: a read for a change of its topic, a write for its effect.
 *
 * libmicrohttpd does not watch a suspended connection, so the server's own epoll set watches for
 * the client's close meanwhile. A client that has only closed its sending side after a write
 * still gets the reply.
 */
#include "consul_int.h"

#include <sys/epoll.h>

enum {
    CREDIT_MS = 10, /* of CPU time; beyond it, reviews pause, so a mass change is batched */
    HOLD_MS =
        10, /* a longer review goes on with a copy of the snapshot, which the owner needs back */
};

static int socket_of(const struct request *q)
{
    return MHD_get_connection_info(q->connection, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
}

void waiters_add(struct hs_consul *s, struct request *q, int64_t wait_ms)
{
    HS_ASSERT(s->waiters_n < HS_CONSUL_CONNECTIONS_MAX);
    q->state = REQUEST_WAITING;
    q->until_ms = hs_clock().mono.ms + wait_ms + 1;
    s->due_at_ms = s->waiters_n == 0 ? q->until_ms : hs_min(s->due_at_ms, q->until_ms);
    s->waiters[q->place = s->waiters_n++] = q;
    s->writers_n += q->is_write;
    /* After a failure, only the timeout frees the request of a client that has gone. */
    (void)epoll_ctl(s->epoll_fd, EPOLL_CTL_ADD, socket_of(q),
                    &(struct epoll_event){.events = q->is_write ? 0 : EPOLLRDHUP, .data.ptr = q});
    clients_set_state(s, q->connection, CLIENT_EXEMPT);
    MHD_suspend_connection(q->connection);
}

void waiters_wake(struct hs_consul *s, struct request *q, enum request_state state)
{
    HS_ASSERT(q->state == REQUEST_WAITING);
    q->state = state;
    s->waiters[q->place] = s->waiters[--s->waiters_n];
    s->waiters[q->place]->place = q->place;
    s->writers_n -= q->is_write;
    (void)epoll_ctl(s->epoll_fd, EPOLL_CTL_DEL, socket_of(q), NULL);
    clients_set_state(s, q->connection, CLIENT_OPEN);
    MHD_resume_connection(q->connection);
}

/* Short topics are rendered only if `has_changed`. */
static bool has_news(struct hs_consul *s, struct request *q, const struct hs_published *view,
                     bool has_changed)
{
    struct topic *t = q->topic;
    if (q->is_write)
        return agent_progress(s, q) != HS_CHANGE_PENDING;
    if (t == NULL)
        return false;
    renders_collect(s, t);
    if (t->failures_n != q->failures_n)
        return true;
    if (q->index == 0)
        return t->next_text == NULL || t->edition.version >= q->version;
    if (!renders_has_list(&t->query, view->topo) || t->index != q->index)
        return true;
    if ((!has_changed && !t->is_long) || t->next_text != NULL ||
        topics_is_current(&s->topics, t, view->topo))
        return false;
    if (lists_is_long(&t->query, view->topo))
        return !renders_start(s, t);
    return !topics_render(&s->topics, t, view, s->node.registry) || t->index != q->index;
}

static void review_all(struct hs_consul *s, const struct hs_published *view, bool has_changed)
{
    int64_t now = hs_clock().mono.ms, copy_at_ms = now + HOLD_MS;
    s->due_at_ms = INT64_MAX;
    for (uint32_t i = s->waiters_n; i-- > 0;) {
        struct request *q = s->waiters[i];
        if (now >= q->until_ms || view == NULL || has_news(s, q, view, has_changed))
            waiters_wake(s, q, REQUEST_WOKEN);
        else
            s->due_at_ms = hs_min(s->due_at_ms, q->until_ms);
        if (i > 0 && copy_at_ms != 0 && hs_clock().mono.ms >= copy_at_ms) {
            view = hs_published_detach(view);
            copy_at_ms = 0;
        }
    }
    hs_published_drop(view);
}

bool waiters_are_paused(const struct hs_consul *s)
{
    return hs_clock().mono.ms < s->resume_us / 1000;
}

void waiters_charge(struct hs_consul *s, hs_mono began, int64_t cpu_ns)
{
    s->resume_us = hs_render_resume_us(s->resume_us, began, hs_clock_cpu_ns() - cpu_ns, CREDIT_MS);
}

void waiters_follow_own_checks(struct hs_consul *s)
{
    uint64_t version = s->node.registry != NULL ? hs_registry_member_version(s->node.registry) : 0;
    if (version != s->topics.own_checks)
        s->reviewed = 0;
    s->topics.own_checks = version;
}

void waiters_review(struct hs_consul *s, bool has_renderings)
{
    if (s->waiters_n == 0)
        return;
    const struct hs_published *view = consul_view(s);
    hs_mono now = hs_clock().mono;
    uint64_t state = topics_state(view->topo);
    bool has_changed = state != s->reviewed && !waiters_are_paused(s);
    if (!has_changed && !has_renderings && s->writers_n == 0 && now.ms < s->due_at_ms) {
        hs_published_drop(view);
        return;
    }
    int64_t cpu_ns = hs_clock_cpu_ns();
    review_all(s, view, has_changed);
    if (has_changed) {
        s->reviewed = state;
        waiters_charge(s, now, cpu_ns);
    }
}

int64_t waiters_due_ms(const struct hs_consul *s)
{
    if (s->waiters_n == 0)
        return INT64_MAX;
    const struct hs_published *view = consul_view(s);
    bool has_changed = topics_state(view->topo) != s->reviewed;
    hs_published_drop(view);
    return has_changed ? hs_min(s->resume_us / 1000, s->due_at_ms) : s->due_at_ms;
}

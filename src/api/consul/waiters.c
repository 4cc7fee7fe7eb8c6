/* waiters.c - requests that wait: a read for a change of its topic, a write for its effect.
 *
 * libmicrohttpd does not watch a suspended connection, so the server's own epoll set watches for
 * the client's close meanwhile. A client that has only closed its sending side after a write
 * still gets the reply.
 */
#include "consul_int.h"

#include <sys/epoll.h>

enum { PACE = 3 }; /* reviews pause for this multiple of their cost, so a mass change is batched */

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
    if (q->topic != NULL)
        q->topic->waiters_n++;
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
    if (q->topic != NULL)
        q->topic->waiters_n--;
    q->topic = NULL;
    (void)epoll_ctl(s->epoll_fd, EPOLL_CTL_DEL, socket_of(q), NULL);
    clients_set_state(s, q->connection, CLIENT_OPEN);
    MHD_resume_connection(q->connection);
}

/* `view` is NULL if topics are not to be refreshed now. */
static bool has_news(struct hs_consul *s, struct request *q, const struct hs_published *view)
{
    if (q->is_write)
        return agent_progress(s, q) != HS_CHANGE_PENDING;
    if (q->topic == NULL || view == NULL)
        return false;
    return !view->topo->has_list || !topics_refresh(&s->topics, q->topic, view, s->node.checks) ||
           q->topic->index != q->index;
}

void waiters_review(struct hs_consul *s)
{
    if (s->waiters_n == 0)
        return;
    const struct hs_published *view = consul_view(s);
    int64_t now = hs_clock().mono.ms;
    bool has_changed = topics_state(view->topo) != s->reviewed && now >= s->review_at_ms;
    if (has_changed || s->writers_n > 0 || now >= s->due_at_ms) {
        int64_t cpu_ns = hs_clock_cpu_ns();
        s->due_at_ms = INT64_MAX;
        for (uint32_t i = s->waiters_n; i-- > 0;) {
            struct request *q = s->waiters[i];
            if (now >= q->until_ms || has_news(s, q, has_changed ? view : NULL))
                waiters_wake(s, q, REQUEST_WOKEN);
            else
                s->due_at_ms = hs_min(s->due_at_ms, q->until_ms);
        }
        if (has_changed) {
            s->reviewed = topics_state(view->topo);
            s->review_at_ms = now + PACE * ((hs_clock_cpu_ns() - cpu_ns) / 1000000);
        }
    }
    hs_published_drop(view);
}

int64_t waiters_due_ms(const struct hs_consul *s)
{
    if (s->waiters_n == 0)
        return INT64_MAX;
    const struct hs_published *view = consul_view(s);
    bool has_changed = topics_state(view->topo) != s->reviewed;
    hs_published_drop(view);
    return has_changed ? hs_min(s->review_at_ms, s->due_at_ms) : s->due_at_ms;
}

/* loop.c - the event loop: the due changes and queries, and then the sockets. */
#include "fleet.h"

#include <sys/epoll.h>

enum {
    EVENTS_MAX = 256,
    WAIT_MS_MAX = 50,
    CHANGES_MAX = 256, /* before the sockets get their turn, if the tool is behind */
};

static int64_t sooner(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

/* Returns the time at which more work is due. */
static int64_t do_due_work(struct fleet *f)
{
    struct change c;

    f->now_ns = mono_ns();
    stalls_notice(f, f->now_ns);
    for (int i = 0; i < CHANGES_MAX && schedule_next(&f->schedule, f->now_ns, &c); i++) {
        fleet_record_lag(f, c.planned_ns);
        f->counts[N_CHANGES] += c.kind < CHANGES_PLANNED;
        if (f->is_measuring)
            histogram_record(&f->lateness, (uint64_t)(f->now_ns - c.planned_ns));
        if (f->queries_began_ns != 0)
            judge_change(&f->judge, &c, f->is_measuring);
        watchers_note(f, &c);
        neighbours_tell(f, &c);
    }
    if (f->joiners != NULL)
        joiners_tick(f);
    neighbours_tick(f);
    send_owed(f);
    int64_t due_ns = sooner(f->tree != NULL ? tree_tick(f) : INT64_MAX, f->flush_ns);

    links_flush(f);
    due_ns = sooner(due_ns, sooner(queries_tick(f), schedule_due_ns(&f->schedule)));
    return f->relays_n > 0 ? sooner(due_ns, f->beat_ns) : due_ns;
}

void loop_once(struct fleet *f, int64_t until_ns)
{
    struct epoll_event events[EVENTS_MAX];
    int64_t due_ns = sooner(do_due_work(f), until_ns);
    int64_t wait_ns = sooner(due_ns - mono_ns(), WAIT_MS_MAX * NS_PER_MS);
    int n = epoll_wait_for(f->epoll_fd, events, EVENTS_MAX,
                           (struct timespec){.tv_nsec = wait_ns > 0 ? wait_ns : 0});

    for (int i = 0; i < n; i++) {
        const struct handle *h = events[i].data.ptr;
        f->now_ns = mono_ns();
        if (h->kind == HANDLE_LISTEN) {
            links_accept(f, events[i].data.ptr);
        } else if (h->kind == HANDLE_CLIENT) {
            queries_receive(f);
        } else if (h->kind == HANDLE_WATCHER) {
            watchers_receive(f, events[i].data.ptr);
        } else if (h->kind == HANDLE_HEARER) {
            audience_receive(f, events[i].data.ptr);
        } else {
            link_ready(f, events[i].data.ptr, events[i].events);
            neighbours_receive(f, events[i].data.ptr);
        }
    }
    links_flush(f);
    f->now_ns = mono_ns();
    stalls_notice(f, f->now_ns);
}

bool loop_until(struct fleet *f, int64_t until_ns)
{
    do
        loop_once(f, until_ns);
    while (f->now_ns < until_ns && !must_stop(f));
    return !must_stop(f);
}

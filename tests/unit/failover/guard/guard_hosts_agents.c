/* guard_hosts_agents.c - the simulated agents, their kernels, and the grantors' disks. */
#include "guard_hosts_int.h"

enum { OBSERVE_MS = 100 };

bool hosts_is_open(const struct hosts *w, int server)
{
    const struct port *p = &w->servers[server].port;
    return w->now >= p->fenced_until ||
           (p->tickets[p->opened % HOSTS_TICKETS].number == p->opened &&
            w->now < p->tickets[p->opened % HOSTS_TICKETS].until);
}

static void send_request(struct hosts *w, const struct redis *s, const struct hs_lease_action *a,
                         int to)
{
    hs_lease_holder_request(s->holder, a, &hosts_send(w, REQUEST, s->host, to)->request);
}

/* The kernel rounds a timeout up to its next tick. */
static int64_t timeout_at(struct hosts *w, int host, uint32_t ms)
{
    return w->now + hosts_true_ms(w, host, ms + hosts_random(w, 11));
}

static void perform(struct hosts *w, int server, const struct hs_lease_action *a)
{
    struct redis *s = &w->servers[server];
    switch (a->type) {
    case HS_LEASE_ACT_REPORT:
        for (int i = 0; i < w->hosts_n; i++)
            if (w->hosts[i].has_guard && w->hosts[i].is_member)
                send_request(w, s, a, i);
        break;
    case HS_LEASE_ACT_SEND:
        send_request(w, s, a, hosts_number(&a->grantor));
        break;
    case HS_LEASE_ACT_SAVE:
        s->saved = *hs_lease_holder_saved(s->holder);
        s->has_saved = true;
        break;
    case HS_LEASE_ACT_TICKET:
        s->port.tickets[a->ticket % HOSTS_TICKETS].number = a->ticket;
        s->port.tickets[a->ticket % HOSTS_TICKETS].until = timeout_at(w, s->host, a->ms);
        break;
    case HS_LEASE_ACT_OPEN:
        s->port.opened = a->ticket;
        break;
    case HS_LEASE_ACT_EXTEND:
        s->port.fenced_until = timeout_at(w, s->host, a->ms);
        s->port.term_tag = a->term_tag;
        break;
    case HS_LEASE_ACT_LIFT:
        s->port.fenced_until = 0;
        break;
    case HS_LEASE_ACT_NOTE:
        w->lapses += a->to == HS_LEASE_LAPSED;
        hosts_trace(w, "server %d: lease %s: %s", server, hs_lease_state_name(a->to),
                    hs_lease_cause_text(a->cause));
        break;
    }
}

void hosts_agent_resume(struct hosts *w, int host)
{
    struct host *h = &w->hosts[host];
    for (uint32_t i = 0; h->trapped >= 0 && i < h->pending.n; i++)
        perform(w, h->trapped, &h->pending.v[i]);
    h->trapped = -1;
}

static void step(struct hosts *w, int server, const struct hs_lease_event *e)
{
    struct redis *s = &w->servers[server];
    struct host *h = &w->hosts[s->host];
    hs_lease_holder_step(s->holder, e, hosts_clock(w, s->host), &h->pending);
    hosts_wake(w, s->host, hs_lease_holder_due(s->holder));
    s->is_unsettled =
        hs_lease_holder_state(s->holder) != HS_LEASE_IDLE || hs_lease_holder_is_in_doubt(s->holder);
    s->saved.is_fenced = hs_lease_holder_state(s->holder) != HS_LEASE_IDLE ||
                         (s->saved.is_fenced && s->told.run == 0);
    h->trapped = server;
    if (h->trap_ms > 0 && h->pending.n > 0 && h->pending.v[0].type == HS_LEASE_ACT_OPEN) {
        h->stalled_until = w->now + h->trap_ms;
        h->trap_ms = 0;
        return;
    }
    hosts_agent_resume(w, s->host);
}

void hosts_agent_step(struct hosts *w, int host, const struct hs_lease_event *e)
{
    for (int i = 0; i < w->servers_n && w->hosts[host].trapped < 0; i++)
        if (w->servers[i].host == host)
            step(w, i, e);
}

/* The replicas' kernels have all the data at once; the replicas themselves read it later. */
void hosts_agent_observe(struct hosts *w, int host)
{
    for (int i = 0; i < w->servers_n; i++) {
        struct redis *s = &w->servers[i];
        struct hs_node_id id = hosts_id('a', i);
        struct hs_lease_server is = {
            .role = s->is_master ? HS_LEASE_MASTER : HS_LEASE_REPLICA,
            .process = s->up ? HS_LEASE_RUNNING : HS_LEASE_EXITED,
            .run = s->run,
            .fence = w->hosts[host].fence,
        };
        if (s->host != host)
            continue;
        bool is_same = is.role == s->told.role && is.process == s->told.process &&
                       is.run == s->told.run && is.fence == s->told.fence;
        bool is_new = s->up && is.run != s->told.run;
        s->told = is;
        step(w, i,
             &(struct hs_lease_event){.type = is_same ? HS_LEASE_EV_TICK : HS_LEASE_EV_SERVER,
                                      .id = &id,
                                      .server = &is,
                                      .age_ms = w->now - s->started_at});
        if (is_new)
            step(w, i,
                 &(struct hs_lease_event){.type = HS_LEASE_EV_PROCESS,
                                          .age_ms = w->now - s->started_at});
    }
    hosts_wake(w, host, (hs_mono){hosts_clock(w, host).ms + OBSERVE_MS});
}

void hosts_reload(struct hosts *w, int server, struct port saved)
{
    struct redis *s = &w->servers[server];
    struct host *h = &w->hosts[s->host];
    struct hs_node_id id = hosts_id('a', server);
    if (!h->up || w->now < h->stalled_until || h->trapped >= 0 || s->told.run == 0)
        return; /* the safety argument assumes that the rules stay without an agent */
    hosts_trace(w, "server %d: its firewall is reloaded", server);
    s->port = saved;
    s->told.fence = HS_LEASE_FENCE_BROKEN;
    step(w, server,
         &(struct hs_lease_event){.type = HS_LEASE_EV_SERVER, .id = &id, .server = &s->told});
    step(w, server, &(struct hs_lease_event){.type = HS_LEASE_EV_RULES});
}

/* A wall clock may have been set back since the last start. */
void hosts_agent_start(struct hosts *w, int host)
{
    struct host *h = &w->hosts[host];
    struct hs_lease_holder_conf conf = {.self = hosts_id('f', host),
                                        .lease_ms = HOSTS_LEASE_MS,
                                        .first_term = (uint64_t)w->now -
                                                      (hosts_random(w, 4) == 0 ? 500000 : 0)};
    hs_free(h->witness);
    h->witness =
        hs_lease_grantor_init(hs_alloc(hs_lease_grantor_size(HOSTS_SERVERS_MAX)), HOSTS_SERVERS_MAX,
                              hs_prng_next(&w->prng), hosts_clock(w, host));
    for (int i = 0; i < w->servers_n; i++) {
        struct redis *s = &w->servers[i];
        if (s->host != host)
            continue;
        hs_free(s->holder);
        s->holder =
            hs_lease_holder_init(hs_alloc(hs_lease_holder_size()), &conf, hosts_clock(w, host));
        s->told = (struct hs_lease_server){0};
        s->port = (struct port){.fenced_until = s->port.fenced_until, .term_tag = s->port.term_tag};
        s->saved.is_fenced &= s->port.fenced_until == 0; /* otherwise the table is still there */
        if (w->now < s->port.fenced_until)
            step(w, i,
                 &(struct hs_lease_event){
                     .type = HS_LEASE_EV_RESTORE,
                     .term_tag = s->port.term_tag,
                     .saved = s->has_saved ? &s->saved : NULL,
                     .left_ms = (uint32_t)((s->port.fenced_until - w->now) * h->rate / 1000)});
        else if (s->has_saved && s->is_unsettled)
            step(w, i, &(struct hs_lease_event){.type = HS_LEASE_EV_ORPHAN, .saved = &s->saved});
    }
}

/* ---- disks ---- */

static struct hs_lease_grantor *grantor(struct host *h, int disk)
{
    if (disk == 0)
        return h->has_guard ? hs_guard_grantor(h->guard) : NULL;
    return h->has_agent ? h->witness : NULL;
}

void hosts_save(struct hosts *w, int host)
{
    for (int i = 0; i < 2; i++) {
        struct disk *d = &w->hosts[host].disks[i];
        const struct hs_lease_grantor *g = grantor(&w->hosts[host], i);
        if (g == NULL || d->version != 0 || hs_lease_grantor_unsaved(g) == 0)
            continue;
        d->version = hs_lease_grantor_unsaved(g);
        d->writing_n = hs_lease_grantor_promises(g, d->writing);
        hosts_push(w, WRITTEN, host, i, 1 + hosts_random(w, (uint32_t)w->disk_ms));
    }
}

void hosts_written(struct hosts *w, int host, int disk)
{
    struct disk *d = &w->hosts[host].disks[disk];
    memcpy(d->promises, d->writing, sizeof(d->promises));
    d->promises_n = d->writing_n;
    hs_lease_grantor_saved(grantor(&w->hosts[host], disk), d->version);
    d->version = 0;
}

void hosts_restore(struct hosts *w, int host)
{
    for (int i = 0; i < 2; i++) {
        struct disk *d = &w->hosts[host].disks[i];
        d->version = 0;
        for (uint32_t k = 0; k < d->promises_n; k++)
            hs_lease_grantor_restore(grantor(&w->hosts[host], i), &d->promises[k],
                                     hosts_clock(w, host));
    }
}

/* holder.c - runs the lease state machine of one local server, and carries out its actions.
 *
 * A save is the only action that takes time. It comes while no fence is enforced, so the machine
 * can wait until the file is written.
 */
#include "agent_int.h"
#include "terms_file.h"

#include <errno.h>

enum {
    SAVE_MS = 2000,        /* then the disk counts as broken */
    SAVE_AGAIN_MS = 10000, /* after a failure */
    ENDED_MS = 5000,       /* then the file is updated, unless the next lease has replaced it */
    TICK_MAX_MS = 10,      /* by which the kernel rounds a timeout up */
};

struct holder {
    struct server *server;
    struct hs_lease_holder *machine;
    struct hs_lease_actions actions;
    uint32_t done_n; /* of the actions; fewer than all only during a save */

    struct facts facts;
    struct ports ports;         /* all that may be enforced */
    struct hs_node_id id;       /* as the machine was last told, */
    struct hs_lease_server fed; /* with this state */
    uint32_t rules_epoch, installs_n, listener;
    uint64_t ticket, opened; /* the last of each */
    bool is_stopping;
    bool is_alias; /* an earlier port of agent-for belongs to the same process */

    char path[TERMS_PATH_LEN];
    struct hs_save *save;
    int64_t save_until, unsavable_until;
    struct hs_lease_saved saved; /* in the file */
    int64_t active_at;           /* when the machine was last seen outside IDLE */
};

enum hs_lease_state holder_state(const struct holder *h)
{
    return hs_lease_holder_state(h->machine);
}

static bool is_waiting(const struct holder *h)
{
    return h->done_n < h->actions.n;
}

/* ---- actions ---- */

static void give_up_saving(struct holder *h, int err)
{
    hs_log(HS_LOG_WARNING,
           "Agent: cannot write '%s': %s. The master on port %u gets no lease until that works.",
           h->path, strerror(-err), h->server->port);
    h->unsavable_until = hs_clock().mono.ms + SAVE_AGAIN_MS;
    h->done_n = h->actions.n;
}

static void save(struct holder *h, bool is_fenced)
{
    struct hs_agent *a = h->server->agent;
    HS_ASSERT(h->save == NULL); /* the machine gets no advice until a save has ended */
    h->saved.is_fenced = is_fenced;
    h->saved.is_open = is_fenced || hs_lease_holder_is_in_doubt(h->machine);
    int err = terms_file_write(&h->save, h->path, &a->conf.self, &h->saved, a->leases.wake.fd);
    h->save_until = hs_clock().mono.ms + SAVE_MS;
    if (err != 0)
        give_up_saving(h, err);
}

static void send_request(struct holder *h, const struct hs_lease_action *action)
{
    struct peers *peers = h->server->agent->peers;
    struct hs_lease_request q;
    hs_lease_holder_request(h->machine, action, &q);
    if (action->type == HS_LEASE_ACT_SEND)
        peers_send(peers, h->server->ix, &action->grantor, &q);
    else if (!h->is_alias)
        peers_report(peers, h->server->ix, &q);
}

/* False: a command failed, so no grantor may be told that the fence is enforced. */
static bool perform(struct holder *h, const struct hs_lease_action *action, bool is_sound)
{
    struct hs_agent *a = h->server->agent;
    uint32_t ix = h->server->ix;
    switch (action->type) {
    case HS_LEASE_ACT_NOTE:
        lease_status_note(h->server, action);
        return is_sound;
    case HS_LEASE_ACT_LIFT:
        return (h->is_alias || fence_lift(a->fence, ix, action->term_tag, &h->ports)) && is_sound;
    case HS_LEASE_ACT_TICKET:
        h->ticket = action->ticket;
        return is_sound && fence_ticket(a->fence, ix, action->ticket);
    case HS_LEASE_ACT_OPEN:
        AGENT_COUNT(a, RENEWALS);
        h->opened = action->ticket;
        return is_sound && fence_open(a->fence, ix, action->ticket, &h->ports);
    case HS_LEASE_ACT_EXTEND:
        return is_sound && fence_extend(a->fence, ix, action->ms, action->term_tag, &h->ports);
    case HS_LEASE_ACT_SAVE:
        h->saved = *hs_lease_holder_saved(h->machine);
        save(h, true);
        return is_sound;
    default:
        if (is_sound)
            send_request(h, action);
        return is_sound;
    }
}

static void perform_all(struct holder *h)
{
    bool is_sound = true;
    while (is_waiting(h)) {
        const struct hs_lease_action *action = &h->actions.v[h->done_n++];
        is_sound = perform(h, action, is_sound);
        if (action->type == HS_LEASE_ACT_SAVE)
            break;
    }
    if (!is_sound)
        agent_lose_rules(h->server->agent);
}

/* ---- events ---- */

static void step(struct holder *h, const struct hs_lease_event *e)
{
    HS_ASSERT(!is_waiting(h));
    hs_lease_holder_step(h->machine, e, hs_clock().mono, &h->actions);
    h->done_n = 0;
    perform_all(h);
    atomic_store(&h->server->closes_at, hs_lease_holder_closes_at(h->machine).ms);
    lease_status_port(h->server, hs_lease_holder_is_closed(h->machine));
}

/* False while the machine waits for the disk. */
static bool finish_save(struct holder *h, int64_t now)
{
    int err = 0;
    if (h->save == NULL)
        return true;
    if (!hs_save_collect(&h->save, &err)) {
        if (!is_waiting(h) || now < h->save_until)
            return !is_waiting(h);
        err = -ETIMEDOUT;
    }
    if (err != 0)
        give_up_saving(h, err);
    perform_all(h);
    return true;
}

/* The machine learns of every loss of the rules, even if they are restored already. */
static void judge_fence(struct holder *h, struct hs_lease_server *s, int64_t now)
{
    const struct hs_agent *a = h->server->agent;
    uint32_t epoch = atomic_load(&a->rules_epoch);
    if (epoch != h->rules_epoch || (epoch & 1) != 0)
        s->flaw = HS_LEASE_FLAW_RULES;
    else if ((h->save != NULL && now >= h->save_until) || now < h->unsavable_until ||
             a->ledger_error != 0)
        s->flaw = HS_LEASE_FLAW_DISK;
    h->rules_epoch = epoch;
    if (!a->wants_leases)
        s->fence = HS_LEASE_FENCE_NO;
    else
        s->fence = s->flaw == HS_LEASE_FLAW_NONE ? HS_LEASE_FENCE_READY : HS_LEASE_FENCE_BROKEN;
}

/* 0 if the server does not say: such a process counts as new. */
static int64_t process_age_ms(const struct holder *h, int64_t now)
{
    return h->facts.is_connected ? now - h->facts.started_at : 0;
}

/* Whether the file says more than is true of an idle holder. An orphan is not judged yet. */
static bool is_file_outdated(const struct holder *h)
{
    if (hs_lease_holder_is_in_doubt(h->machine))
        return h->saved.is_fenced && h->saved.term != hs_lease_holder_saved(h->machine)->term;
    return h->saved.is_open;
}

static void close_file(struct holder *h, int64_t now)
{
    if (holder_state(h) != HS_LEASE_IDLE)
        h->active_at = now;
    else if (is_file_outdated(h) && h->save == NULL &&
             (h->is_stopping || now - h->active_at >= ENDED_MS))
        save(h, false);
}

static void feed_server(struct holder *h, int64_t now)
{
    if (is_waiting(h) || h->facts.id.hex[0] == '\0')
        return;
    struct hs_lease_server s = h->facts.state;
    judge_fence(h, &s, now);
    if (h->is_alias && hs_lease_holder_saved(h->machine)->term == 0)
        s.role = HS_LEASE_REPLICA; /* ends this fence, which belongs to the first port's lease */
    if (agent_is_same(&h->id, &h->facts.id) && s.role == h->fed.role && s.run == h->fed.run &&
        s.process == h->fed.process && s.fence == h->fed.fence && s.flaw == h->fed.flaw &&
        s.has_unix_socket == h->fed.has_unix_socket && s.has_no_slots == h->fed.has_no_slots)
        return;
    h->id = h->facts.id;
    h->fed = s;
    hs_lock_take(h->server->agent->lock);
    h->server->fence = s.fence;
    hs_lock_release(h->server->agent->lock);
    step(h, &(struct hs_lease_event){.type = HS_LEASE_EV_SERVER,
                                     .id = &h->id,
                                     .server = &s,
                                     .age_ms = process_age_ms(h, now)});
}

static void feed_process(struct holder *h, int64_t now)
{
    if (h->listener == h->facts.listener || h->is_alias || !h->server->agent->wants_leases)
        return;
    h->listener = h->facts.listener;
    step(h,
         &(struct hs_lease_event){.type = HS_LEASE_EV_PROCESS, .age_ms = process_age_ms(h, now)});
}

static void feed_rules(struct holder *h)
{
    uint32_t installs_n = atomic_load(&h->server->agent->installs_n);
    if (installs_n == h->installs_n)
        return;
    h->installs_n = installs_n;
    step(h, &(struct hs_lease_event){.type = HS_LEASE_EV_RULES});
}

static void start_machine(struct holder *h)
{
    const struct hs_agent_conf *c = &h->server->agent->conf;
    struct hs_now now = hs_clock();
    struct hs_lease_holder_conf conf = {c->self, c->conf->agent_lease_ms, (uint64_t)now.wall.ms};
    h->machine = hs_lease_holder_init(h->machine, &conf, now.mono);
    h->id = (struct hs_node_id){0};
    h->is_stopping = h->is_alias = false;
}

/* agent-for may list both ports of one server. The first of them then holds the lease for both. */
static void read_facts(struct holder *h)
{
    struct hs_agent *a = h->server->agent;
    struct ports before = h->ports;
    bool is_alias = false, is_leased = holder_state(h) != HS_LEASE_IDLE;
    h->facts = agent_facts(h->server);
    if (holder_state(h) == HS_LEASE_IDLE)
        h->ports = (struct ports){{h->server->port}, 1};
    for (uint32_t i = 0; i < a->servers_n && h->facts.state.run != 0; i++) {
        struct facts other = agent_facts(&a->servers[i]);
        if (other.state.run != h->facts.state.run)
            continue;
        is_alias = is_alias || i < h->server->ix;
        is_leased = is_leased || holder_state(a->holders[i]) != HS_LEASE_IDLE;
        for (uint32_t k = 0; k < other.ports.n; k++)
            ports_add(&h->ports, other.ports.v[k]);
    }
    if (h->is_alias && !is_alias && h->facts.state.run != 0 && holder_state(h) == HS_LEASE_IDLE)
        start_machine(h);
    h->is_alias = h->is_alias || is_alias;
    /* An earlier process may have enforced a port that has only now become known. */
    if (a->fence != NULL && !is_leased && h->ports.n > before.n)
        fence_lift(a->fence, h->server->ix, 0, &h->ports);
}

int64_t holder_advance(struct holder *h, bool has_news)
{
    int64_t now = hs_clock().mono.ms;
    if (has_news)
        read_facts(h);
    if (!finish_save(h, now))
        return h->save_until;
    if (h->is_alias && holder_state(h) == HS_LEASE_IDLE)
        return INT64_MAX;
    feed_server(h, now);
    feed_process(h, now);
    feed_rules(h);
    if (!h->is_stopping && (h->is_alias || atomic_load(&h->server->agent->is_leaving))) {
        h->is_stopping = true;
        step(h, &(struct hs_lease_event){.type = HS_LEASE_EV_STOP});
    }
    if (hs_lease_holder_due(h->machine).ms <= now)
        step(h, &(struct hs_lease_event){.type = HS_LEASE_EV_TICK});
    close_file(h, now);
    return hs_lease_holder_due(h->machine).ms;
}

void holder_reply(struct holder *h, const struct hs_lease_reply *r)
{
    if (!agent_is_same(&r->server, &hs_lease_holder_saved(h->machine)->server) ||
        (h->is_alias && holder_state(h) == HS_LEASE_IDLE))
        return;
    feed_server(h, hs_clock().mono.ms); /* a grant must not arm a fence that was lost */
    if (!is_waiting(h) && (h->save == NULL || r->verb != HS_LEASE_REPORT))
        step(h, &(struct hs_lease_event){.type = HS_LEASE_EV_REPLY, .reply = r});
}

bool holder_is_done(const struct holder *h)
{
    return holder_state(h) == HS_LEASE_IDLE &&
           (h->is_alias || (!is_file_outdated(h) && h->save == NULL));
}

bool holder_is_renewed(const struct holder *h)
{
    return holder_state(h) == HS_LEASE_HELD && h->opened == h->ticket;
}

/* ---- start and end ---- */

static void restore(struct holder *h)
{
    struct fence *fence = h->server->agent->fence;
    uint16_t port = h->server->port;
    bool has_terms = terms_file_read(h->path, &h->saved);
    uint32_t left_ms = fence != NULL ? fence_enforced_ms(fence, port) : 0;
    h->server->saved_id = h->saved.server;
    if (has_terms && fence == NULL)
        h->server->connect_at = hs_clock().mono.ms + h->saved.terms.lease_ms + TICK_MAX_MS;
    h->server->saved_until = hs_clock().mono.ms + left_ms;
    if (left_ms == 0 && h->saved.is_open && h->server->agent->wants_leases) {
        struct hs_lease_saved orphan = h->saved;
        orphan.is_fenced &= !h->server->agent->has_found_table; /* then the fence has timed out */
        step(h, &(struct hs_lease_event){.type = HS_LEASE_EV_ORPHAN, .saved = &orphan});
    }
    if (left_ms == 0)
        return;
    if (!has_terms)
        hs_log(HS_LOG_WARNING,
               "Agent: an earlier agent left port %u fenced, and '%s' is missing or damaged. The "
               "port opens when the guards or the replicas' agents confirm that the master was not "
               "replaced, or when the server is a replica.",
               port, h->path);
    step(h, &(struct hs_lease_event){.type = HS_LEASE_EV_RESTORE,
                                     .saved = has_terms ? &h->saved : NULL,
                                     .left_ms = left_ms,
                                     .term_tag = fence_term_tag(fence, h->server->ix)});
}

struct holder *holder_create(struct server *s)
{
    struct holder *h = hs_alloc(sizeof(*h));
    if (h != NULL)
        h->machine = hs_alloc(hs_lease_holder_size());
    if (h == NULL || h->machine == NULL) {
        hs_free(h);
        return NULL;
    }
    h->server = s;
    h->ports = (struct ports){{s->port}, 1};
    terms_file_path(s->agent->conf.conf, s->port, h->path);
    start_machine(h);
    restore(h);
    return h;
}

void holder_destroy(struct holder *h)
{
    if (h == NULL)
        return;
    hs_save_release(h->save);
    hs_free(h->machine);
    hs_free(h);
}

/* world.c - a node: the shipped core, its clocks, and what the daemon's owner
 * does around it.
 *
 * An event becomes one hs_core_step(); the actions become events of others.
 * Nothing else moves a node.
 */
#include "sim_int.h"

#include "hearsay/prefilter.h"

enum { TICKS_MAX = 100000 }; /* of a node at one moment */

/* ---- ticks ---- */

/* Asks for the core's next tick. A moment that is asked for already, or an
 * earlier one, will do: the core is asked again then. */
void world_schedule_tick(struct hs_sim *s, uint32_t i)
{
    struct node *n = &s->nodes[i];
    int64_t at = hs_min(clocks_when(s, i, hs_core_next_tick(n->core)), askers_due_at(s, i));
    uint32_t ev;

    if (n->news_n > 0 && clocks_when(s, i, hs_core_news_at(n->core)) < at)
        at = clocks_when(s, i, hs_core_news_at(n->core));
    if (at >= n->tick_at)
        return;
    n->tick_at = at;
    ev = event_take(s, EV_TICK, i);
    event_at(s, ev)->number = ++n->tick_seq;
    event_push(s, ev, at);
}

/* Work that a bound puts off may be done at once, in steps, but has to end. */
static void check_progress(struct hs_sim *s, uint32_t i)
{
    struct node *n = &s->nodes[i];

    n->ticks_n = n->ticked_at == s->now ? n->ticks_n + 1 : 0;
    n->ticked_at = s->now;
    if (n->ticks_n > TICKS_MAX)
        violation(s, i, "asks for one tick after the other, and time stands still");
}

static void start_counts(struct hs_sim *s, uint32_t i)
{
    struct hs_cmd cmd;

    for (struct open_count *count; (count = counters_take_due(s, i, &cmd)) != NULL;) {
        world_command(s, i, &cmd);
        askers_start_count(s, i, &cmd, count);
    }
}

void world_tick(struct hs_sim *s, uint32_t i)
{
    struct node *n = &s->nodes[i];

    check_progress(s, i);
    n->tick_at = NEVER;
    start_counts(s, i);
    askers_turn(s, i);
    if (hs_core_next_tick(n->core).ms <= clocks_now(s, i).mono.ms)
        world_step(s, i, &(struct hs_event){.type = HS_EV_TICK});
    else
        world_schedule_tick(s, i);
}

/* ---- the step ---- */

/* As the daemon's owner does before its steps (src/gossip/owner/cache_copies.c). */
static void renew_cache(struct hs_sim *s, struct node *n)
{
    if (s->opts.frozen_min == 0 || !hs_core_cache_due(n->core))
        return;
    if (n->cache == NULL)
        n->cache = must(hs_reserve(hs_core_cache_max(&s->core_opts)));
    hs_core_cache_freeze(n->core, n->cache);
}

/* Broadcasts name the same bytes many times: they become one frame. */
static struct frame *frame_of(struct hs_sim *s, const struct hs_action *a, struct frame *last,
                              uint32_t last_off)
{
    struct frame *f;

    if (last != NULL && last_off == a->send.off && last->len == a->send.len) {
        last->refs++;
        return last;
    }
    f = frame_take(s, a->send.len);
    if (a->send.outline != NULL)
        hs_prefilter_assemble(a->send.outline->pieces, a->send.outline->pieces_n, f->bytes,
                              a->send.len);
    else
        memcpy(f->bytes, s->acts.bytes + a->send.off, a->send.len);
    return f;
}

bool world_check_frame(struct hs_sim *s, uint32_t from, struct frame *f)
{
    enum hs_wire_err err = hs_wire_check(f->bytes, f->len, &f->view);

    err = err == HS_WIRE_OK ? hs_view_ext_err(&f->view) : err;
    if (err != HS_WIRE_OK) {
        violation(s, from, "sent a frame that is not well-formed: %s", hs_wire_err_str(err));
        return false;
    }
    trace_sums(&f->view, f->sums);
    f->checked = true;
    return true;
}

static void act_send(struct hs_sim *s, uint32_t i, struct hs_link link, struct frame *f)
{
    const struct end *e = s->opts.reap_after_ms != 0 ? NULL : net_end(s, i, link);
    uint16_t type = (uint16_t)(hs_get16(f->bytes + HS_OFF_TYPE) & 0x7fff);

    s->r.messages++;
    s->r.bytes += f->len;
    if (type < HS_MSG_TYPES)
        s->r.sent[type]++;
    if (e != NULL && type == hs_get16(f->bytes + HS_OFF_TYPE))
        checks_sent(s, i, f->bytes, e->peer);
    else if (e != NULL && (f->checked || world_check_frame(s, i, f)))
        overlay_sent(s, i, &f->view, e->far_gone ? HS_NIL : e->peer);
    net_send(s, i, link, f);
}

static void act_relay(struct hs_sim *s, uint32_t i, const struct hs_action *a)
{
    struct frame *f = frame_take(s, a->relay.len);

    memcpy(f->bytes, hs_core_runs(s->nodes[i].core) + a->relay.off, a->relay.len);
    act_send(s, i, a->relay.link, f);
}

static void act_note(struct hs_sim *s, uint32_t i, const struct hs_action *a)
{
    trace_note(s, i, a);
    stats_note(s, i, a);
    if (s->opts.reap_after_ms != 0) {
        fleet_note(s, i, a);
        steadiness_note(s, i, a);
        recovery_note(s, i, a);
        return;
    }
    checks_note(s, i, a);
    overlay_note(s, i, a);
}

static void forget_frame(struct hs_sim *s, struct frame *f)
{
    if (f != NULL)
        frame_drop(s, f);
}

static void act_all(struct hs_sim *s, uint32_t i, const struct hs_event *ev)
{
    struct frame *last = NULL;
    uint32_t last_off = 0;

    for (uint32_t k = 0; k < s->acts.n; k++)
        if (s->acts.v[k].type == HS_ACT_SEND)
            __builtin_prefetch(&s->nodes[i].ends[s->acts.v[k].send.link.ix]);
    for (uint32_t k = 0; k < s->acts.n; k++) {
        const struct hs_action *a = &s->acts.v[k];
        switch ((enum hs_action_type)a->type) {
        case HS_ACT_CONNECT:
            net_connect(s, i, a);
            break;
        case HS_ACT_CLOSE:
            net_close(s, i, a->close, false);
            break;
        case HS_ACT_SEND: {
            struct frame *f = frame_of(s, a, last, last_off);
            f->refs++; /* kept here, in case the next action has the same bytes */
            act_send(s, i, a->send.link, f);
            forget_frame(s, last);
            last = f;
            last_off = a->send.off;
            break;
        }
        case HS_ACT_SAVE:
            (a->save.is_deferrable ? disk_save_deferrable : disk_save)(s, i, a->save.seq,
                                                                       a->save.sync);
            break;
        case HS_ACT_REPLY:
            s->nodes[i].last_err = a->reply.err;
            /* That of an order which was broken off may come late. */
            if (a->reply.token >= MOVE_TOKEN_MIN && a->reply.token > s->nodes[i].answer.token)
                s->nodes[i].answer = (struct answer){a->reply.token, a->reply.err};
            break;
        case HS_ACT_MISSED:
            pubsub_missed(s, i, &a->missed);
            break;
        case HS_ACT_OWN_GAP:
            s->nodes[i].listener.was_closed = true;
            break;
        case HS_ACT_LEFT:
            s->nodes[i].fleet.has_left = s->nodes[i].fleet.is_leaving; /* a reset runs on */
            break;
        case HS_ACT_NOTE:
            act_note(s, i, a);
            break;
        case HS_ACT_DELIVER:
            pubsub_delivered(s, i, ev, (uint32_t)a->deliver.skipped_n);
            break;
        case HS_ACT_RENEW_NONCE: /* the simulated network has no TLS */
        case HS_ACT_DEFINITIONS: /* world_step() does this last, because it runs further steps */
            break;
        case HS_ACT_ASK:
        case HS_ACT_ASK_COPY:
            askers_receive(s, i, ev, a);
            break;
        case HS_ACT_STORE:
            HS_ASSERT(ev->recv.msg != NULL);
            memcpy(hs_core_runs(s->nodes[i].core) + a->store_off, ev->recv.msg->frame,
                   ev->recv.msg->len);
            break;
        case HS_ACT_RELAY:
            act_relay(s, i, a);
            break;
        }
    }
    if (last != NULL)
        frame_drop(s, last);
}

/* A heartbeat passes through the parsing stage, as on a reactor. Small clusters never need a table,
 * so they get one now and then, which is stale more often than the daemon's. */
static void step_core(struct hs_sim *s, uint32_t i, const struct hs_event *ev)
{
    enum { SMALL_NODES = 64, STEPS_PER_TABLE = 8 };
    struct node *n = &s->nodes[i];
    struct hs_event with = *ev;
    struct hs_parsed parsed;

    if (ev->type == HS_EV_RECV) {
        hs_prefilter_gossip(n->table, ev->recv.msg, &parsed);
        with.recv.parsed = &parsed;
        with.recv.caller_stores = true;
    }
    hs_core_step(n->core, &with, clocks_now(s, i), &s->acts);
    bool has_gossip = ev->type == HS_EV_RECV && ev->recv.msg->gossip_n > 0;
    bool unasked = s->n <= SMALL_NODES && has_gossip && s->r.steps % STEPS_PER_TABLE == 0;
    if (unasked || (s->opts.frozen_min != 0 && hs_core_table_due(n->core))) {
        hs_free(n->table);
        n->table = must(hs_alloc(hs_core_table_size(n->core)));
        hs_core_table_write(n->core, n->table);
    }
}

static bool has_action(const struct hs_sim *s, enum hs_action_type type)
{
    for (uint32_t k = 0; k < s->acts.n; k++)
        if (s->acts.v[k].type == type)
            return true;
    return false;
}

void world_step(struct hs_sim *s, uint32_t i, const struct hs_event *ev)
{
    struct node *n = &s->nodes[i];
    uint32_t from = HS_NIL;

    if (ev->type == HS_EV_RECV)
        from = net_end(s, i, ev->recv.link)->peer;
    checks_before(s, i, ev);
    s->r.steps++;
    renew_cache(s, n);
    step_core(s, i, ev);
    cpu_charge_step(s, i, ev);
    if (s->r.steps % s->opts.check_every == 0)
        hs_core_check(n->core);
    checks_after(s, i, ev, from);
    patches_check(s, i);
    act_all(s, i, ev);
    askers_turn(s, i);
    world_schedule_tick(s, i);
    if (has_action(s, HS_ACT_DEFINITIONS))
        snapshots_receive(s, i, ev);
}

enum hs_cmd_err world_command(struct hs_sim *s, uint32_t i, struct hs_cmd *cmd)
{
    cmd->token = 1;
    s->nodes[i].last_err = HS_CMD_OK;
    world_step(s, i, &(struct hs_event){.type = HS_EV_COMMAND, .cmd = cmd});
    return (enum hs_cmd_err)s->nodes[i].last_err;
}

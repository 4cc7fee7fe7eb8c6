/* dispatch.c - turns the core's actions into entries for the reactors.
 *
 * Runs right after each step, while the step's output still starts at chunk->used. Each entry that
 * points into a chunk takes one reference.
 */
#include "owner_int.h"

#include "hearsay/core_diagnosis.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

static struct hs_conn_id conn_of(struct hs_link link)
{
    return (struct hs_conn_id){.ix = link.ix, .gen = link.gen};
}

static struct owner_port *port_of(struct hs_owner *o, struct hs_conn_id conn)
{
    uint32_t r = hs_net_reactor_of(o->net, conn);
    HS_ASSERT(r < o->ports_n);
    return &o->ports[r];
}

static bool was_closed(const struct hs_owner *o, struct hs_conn_id conn)
{
    return o->closed[conn.ix] == conn.gen + 1;
}

/* Sends at most one close per connection, because the reactor's queue has room for only one. */
void owner_close(struct hs_owner *o, struct hs_conn_id conn)
{
    if (was_closed(o, conn))
        return;
    o->closed[conn.ix] = conn.gen + 1;
    struct hs_out out = {.close = {.kind = HS_OUT_CLOSE, .conn = conn}};
    bool pushed = owner_port_push(port_of(o, conn), &out);
    HS_ASSERT(pushed);
}

void owner_review_link(struct hs_owner *o, uint32_t ix)
{
    struct hs_link link;
    struct hs_link_up ends;

    if (hs_core_link_at(o->core, ix, &link, &ends) && !owner_may_keep(o, &ends))
        owner_close(o, (struct hs_conn_id){.ix = link.ix, .gen = link.gen});
}

void owner_review_links(struct hs_owner *o)
{
    for (uint32_t ix = 0; ix < hs_core_links_max(o->core); ix++)
        owner_review_link(o, ix);
}

/* If the reactor's queue is full, a control message closes the link, and pub/sub is dropped. */
static void send(struct hs_owner *o, struct hs_chunk *chunk, const struct hs_action *a)
{
    struct hs_out_send out = {
        .kind = HS_OUT_SEND,
        .conn = conn_of(a->send.link),
        .chunk = chunk,
        .off = chunk->used + a->send.off,
        .len = a->send.len,
        .messages = a->send.control ? 0 : (uint16_t)a->send.messages_n,
        .control = a->send.control,
        .crosses_zones = hs_core_link_crosses_zones(o->core, a->send.link),
    };
    if (was_closed(o, out.conn))
        return;
    if (a->send.outline != NULL) {
        a->send.outline->lender = o->caches.current;
        out.off = (uint32_t)((uint8_t *)a->send.outline - chunk->bytes);
        out.is_outlined = true;
    }
    if (owner_port_push(port_of(o, out.conn), &(struct hs_out){.send = out})) {
        chunk->refs++;
        if (a->send.outline != NULL)
            o->caches.current->refs++;
    } else if (a->send.control) {
        o->counters[HS_OWNER_OVERFLOWS]++;
        owner_close(o, out.conn);
    } else {
        o->counters[HS_OWNER_PUBLISHES_LOST] += out.messages;
    }
}

static void dial(struct hs_owner *o, struct hs_chunk *chunk, const struct hs_action *a)
{
    const char *ip = (const char *)o->acts.bytes + a->connect.ip_off;
    HS_ASSERT(a->connect.ip_size > 0 && a->connect.ip_size <= HS_IP_LEN);
    HS_ASSERT(memchr(ip, 0, a->connect.ip_size) != NULL);

    struct hs_out_dial out = {
        .kind = HS_OUT_DIAL,
        .is_excluded = !owner_may_dial(o, ip),
        .chunk = chunk,
        .ip_off = chunk->used + a->connect.ip_off,
        .id = a->connect.dial.node | (uint32_t)a->connect.dial.gen << 16,
        .port = a->connect.port,
    };
    uint32_t r = hs_net_reactor_for(o->net, ip);
    HS_ASSERT(r < o->ports_n);
    owner_meet_dialed(o, ip, a->connect.port, a->connect.dial.node);
    if (owner_port_push(&o->ports[r], &(struct hs_out){.dial = out})) {
        chunk->refs++;
        return;
    }
    o->counters[HS_OWNER_REFUSALS]++;
    HS_ASSERT(o->undialed_n < o->undialed_max);
    o->undialed[o->undialed_n++] = a->connect.dial;
}

static void reply(struct hs_owner *o, const struct hs_action *a)
{
    /* Internal commands have no request to answer. */
    if (a->reply.token == 0)
        return;
    struct hs_request *req = (struct hs_request *)(uintptr_t)a->reply.token;
    req->err = a->reply.err;
    req->number = a->reply.number;
    owner_command_answered(o, req);
}

static void act(struct hs_owner *o, struct hs_chunk *chunk, const struct hs_action *a,
                struct step_result *r)
{
    switch ((enum hs_action_type)a->type) {
    case HS_ACT_CONNECT:
        dial(o, chunk, a);
        break;
    case HS_ACT_CLOSE:
        owner_close(o, conn_of(a->close));
        break;
    case HS_ACT_SEND:
        send(o, chunk, a);
        break;
    case HS_ACT_SAVE:
        owner_save_wanted(o, a);
        break;
    case HS_ACT_REPLY:
        reply(o, a);
        break;
    case HS_ACT_DELIVER:
        r->deliver = a;
        break;
    case HS_ACT_DEFINITIONS:
        r->has_definitions = true;
        break;
    case HS_ACT_ASK:
    case HS_ACT_ASK_COPY:
        r->ask = a;
        break;
    case HS_ACT_STORE:
        r->store = a;
        break;
    case HS_ACT_RELAY:
        r->relays_n++;
        break;
    case HS_ACT_MISSED:
        if (a->missed.messages_n > 0 || owner_has_subscribers(o))
            owner_missed(o, &a->missed.publisher, a->missed.messages_n);
        break;
    case HS_ACT_OWN_GAP:
        owner_deliver_gap(o);
        break;
    case HS_ACT_LEFT:
        atomic_fetch_add(&o->leaves_n, 1);
        break;
    case HS_ACT_RENEW_NONCE:
        hs_net_renew_keyring(o->net, a->new_id.hex, HS_ID_LEN);
        break;
    case HS_ACT_NOTE:
        if (!owner_meet_told(o, a))
            owner_note(o, a);
        break;
    }
}

struct step_result owner_dispatch(struct hs_owner *o, struct hs_chunk *chunk)
{
    struct step_result r = {0};

    for (uint32_t i = 0; i < o->acts.n; i++)
        act(o, chunk, &o->acts.v[i], &r);
    return r;
}

/* A relay may be skipped if there is no room: the receiver detects the gap and requests a
 * repair. */
void owner_relay(struct hs_owner *o, const struct step_result *r)
{
    uint32_t left_n = r->relays_n;

    for (const struct hs_action *a = o->acts.v; left_n > 0; a++) {
        if (a->type != HS_ACT_RELAY)
            continue;
        left_n--;
        struct hs_out_send out = {.kind = HS_OUT_SEND,
                                  .conn = conn_of(a->relay.link),
                                  .len = a->relay.len,
                                  .crosses_zones =
                                      hs_core_link_crosses_zones(o->core, a->relay.link),
                                  .is_backlog = a->relay.is_backlog};
        if (was_closed(o, out.conn) || !owner_runs_borrow(o, a->relay.off, &out))
            continue;
        if (owner_port_push(port_of(o, out.conn), &(struct hs_out){.send = out}))
            out.chunk->refs++;
        else
            owner_chunks_unused(&o->chunks, out.chunk);
    }
}

/* release.c - frees a closing connection.
 *
 * Closing is asynchronous. shutdown(2) makes pending operations complete. Only after the last
 * completion is the descriptor closed, the owner notified and the table entry freed. A completion
 * therefore never refers to a reused entry.
 */
#include "bus/bus.h"
#include "clients/clients.h"
#include "tls/secure.h"

#include "hearsay/link_facts.h"

#include <unistd.h>

static void leave_clock(struct hs_reactor *r, struct conn *c)
{
    if (!list_has(c, LINK_CLOCK))
        return;
    list_remove(r,
                c->setup == SETUP_HANDSHAKE ? &r->handshakes[c->secure->stage]
                : c->kind == CONN_DIALING   ? &r->dialing
                : c->kind == CONN_CLIENT    ? &r->idle
                                            : &r->partial,
                c);
}

static void leave_lists(struct hs_reactor *r, struct conn *c)
{
    conn_set_run(r, c, RUN_NONE);
    leave_clock(r, c);
    if (list_has(c, LINK_SEND))
        list_remove(r, &r->sends, c);
    if (c->kind == CONN_CLIENT && list_has(c, LINK_REQUEST))
        client_pass_request(r, c);
    else if (list_has(c, LINK_SILENT))
        list_remove(r, &r->silent, c);
    if (list_has(c, LINK_FLUSH))
        list_remove(r, c->kind == CONN_CLIENT ? &r->client_queues[c->queue] : &r->flush, c);
    if (conn_has_session(c))
        client_track_stall(r, c);
    else if (list_has(c, LINK_BULK))
        list_remove(r, &r->bulk, c);
}

/* Frees the incomplete frame. If the kernel may still write to it, drop_late_frame() does so
 * later. */
static void drop_frame(struct hs_reactor *r, struct conn *c)
{
    if (c->kind != CONN_BUS)
        return;
    if (c->recv != RECV_IDLE && c->recv_mode == MODE_DIRECT && c->framer.frame != NULL)
        r->frames_out++;
    else
        framer_reset(&c->framer, &r->slab);
}

static void drop_late_frame(struct hs_reactor *r, struct conn *c)
{
    if (c->kind != CONN_BUS || c->framer.frame == NULL)
        return;
    framer_reset(&c->framer, &r->slab);
    r->frames_out--;
}

void conn_release(struct hs_reactor *r, struct conn *c)
{
    HS_ASSERT(c->life == LIFE_CLOSING);
    leave_lists(r, c);
    r->io->end(r, c);
    input_discard(r, c);
    drop_frame(r, c);
    send_drop_all(r, c);
    backpressure_end(r, c);
    count_add(r->counts, COUNT_closed, 1);
    conn_settle(r, c);
}

static void free_secure(struct conn *c)
{
    if (c->secure == NULL)
        return;
    hs_tls_close(c->secure->tls);
    hs_free(c->secure->left);
    hs_free(c->secure->hello);
    hs_free(c->secure);
    c->secure = NULL;
}

static void tell_end(struct hs_reactor *r, struct conn *c)
{
    struct hs_in in = {.kind = HS_IN_DOWN, .down.conn = conn_id(r, c), .down.err = c->err};

    if (c->kind == CONN_CLIENT)
        client_closed(r, c);
    else if (c->setup == SETUP_ANNOUNCED)
        to_owner(r, &in);
    else if (c->outbound)
        to_owner_dial_failed(r, c->dial, c->outcome, c->err);
}

void conn_settle(struct hs_reactor *r, struct conn *c)
{
    if (c->life != LIFE_CLOSING || c->recv != RECV_IDLE || c->sending ||
        c->setup == SETUP_CONNECTING)
        return;
    HS_ASSERT(c->flight.head == HS_NIL && c->listed == 0 && c->input_n == 0);
    drop_late_frame(r, c);
    if (c->kind == CONN_BUS)
        hs_links_close(r->net->conf.links, conn_id(r, c).ix);
    if (c->kind != CONN_CLIENT || !client_is_left_to_exit(c))
        close(c->fd);
    free_secure(c);
    address_release(r->net, c->address);
    tell_end(r, c);
    conn_give_back(r, c);
}

/* close.c - starts to close connections. release.c completes the close. */
#include "clients/clients.h"
#include "conn/conn.h"

#include <errno.h>

static enum hs_dial_outcome outcome_of(const struct conn *c, int err)
{
    if (c->setup != SETUP_HANDSHAKE)
        return err == ECONNREFUSED ? HS_DIAL_REFUSED : HS_DIAL_ERROR;
    if (err == ECONNRESET || err == EPIPE)
        return HS_DIAL_SHED;
    return err == ETIMEDOUT ? HS_DIAL_HUNG : HS_DIAL_ERROR;
}

void conn_close(struct hs_reactor *r, struct conn *c, int err)
{
    conn_close_as(r, c, outcome_of(c, err), err);
}

void conn_close_as(struct hs_reactor *r, struct conn *c, enum hs_dial_outcome outcome, int err)
{
    HS_ASSERT(c->kind != CONN_FREE);
    if (c->life == LIFE_CLOSING)
        return;
    if (c->kind == CONN_CLIENT) {
        client_end(r, c, err == 0 ? END_SENT : END_FAULT);
        return;
    }
    c->life = LIFE_CLOSING;
    c->outcome = (uint8_t)outcome;
    c->err = err;
    shutdown(c->fd, SHUT_RDWR);
    conn_release(r, c);
}

void conn_drain_link(struct hs_reactor *r, struct conn *c)
{
    HS_ASSERT(c->kind == CONN_BUS);
    HS_ASSERT(c->life == LIFE_OPEN);
    c->life = LIFE_DRAINING;
    conn_want_flush(r, c);
}

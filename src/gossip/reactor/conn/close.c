/* close.c - starts to close connections. release.c completes the close. */
#include "clients/clients.h"
#include "conn/conn.h"

#include <errno.h>

/* See HS_IN_DIAL_FAILED. */
static int handshake_error(int err)
{
    if (err == ECONNRESET || err == EPIPE)
        return EAGAIN;
    return err == ETIMEDOUT ? ETIME : err;
}

void conn_close(struct hs_reactor *r, struct conn *c, int err)
{
    HS_ASSERT(c->kind != CONN_FREE);
    if (c->life == LIFE_CLOSING)
        return;
    if (c->kind == CONN_CLIENT) {
        client_end(r, c, err == 0 ? END_SENT : END_FAULT);
        return;
    }
    c->life = LIFE_CLOSING;
    c->err = c->setup == SETUP_HANDSHAKE ? handshake_error(err) : err;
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

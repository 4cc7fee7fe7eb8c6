/* receive.c - starts and stops receives, and reads a connection's plaintext.
 *
 * A receive operation fills only a few buffers before it must be rearmed, so no connection can
 * drain the pool.
 */
#include "tls/secure.h"

bool recv_begin(struct hs_reactor *r, struct conn *c)
{
    conn_set_run(r, c, RUN_NONE);
    HS_ASSERT(c->recv == RECV_IDLE);
    c->recv = RECV_ARMED;
    if (r->io->receive(r, c)) {
        count_add(r->counts, COUNT_rearmed, 1);
        return true;
    }
    c->recv = RECV_IDLE;
    conn_set_run(r, c, RUN_REARM);
    return false;
}

void recv_stop(struct hs_reactor *r, struct conn *c)
{
    if (c->recv != RECV_ARMED)
        return;
    c->recv = RECV_CANCELLING;
    r->io->stop_receive(r, c);
}

bool recv_lacks_buffers(const struct hs_reactor *r)
{
    return r->rearm[0].n > 0 && r->bufs[0].posted == 0;
}

/* Arms receives, oldest first, and at most one per free buffer. A receive without a buffer fails at
 * once, which would cause a busy loop. Returns true if more receives could be armed now. */
bool recv_arm_due(struct hs_reactor *r)
{
    bool more = false;

    for (int g = 0; g < 2; g++) {
        for (uint32_t n = r->bufs[g].posted; n > 0; n--) {
            struct conn *c = list_first(r, &r->rearm[g]);
            if (c == NULL || !recv_begin(r, c))
                break;
        }
        more = more || (r->rearm[g].n > 0 && r->bufs[g].posted > 0);
    }
    return more;
}

const uint8_t *recv_plain(struct hs_reactor *r, struct conn *c, size_t *n)
{
    return c->secure == NULL ? input_peek(r, c, n) : secure_input(r, c, n);
}

void recv_plain_used(struct hs_reactor *r, struct conn *c, size_t n)
{
    if (c->secure == NULL)
        input_consume(r, c, n);
    else
        secure_used(c, n);
}

bool recv_has_plain(const struct conn *c)
{
    return c->secure == NULL ? c->input_n > 0 : secure_has_input(c);
}

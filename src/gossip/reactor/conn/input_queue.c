/* input_queue.c - a connection's queue of unprocessed receive buffers.
 *
 * A buffer is freed once the connection has consumed it and the owner has returned all its frames.
 */
#include "conn/conn.h"

struct buf_group *recv_group(struct hs_reactor *r, const struct conn *c)
{
    return &r->bufs[c->kind == CONN_CLIENT];
}

void input_append(struct hs_reactor *r, struct conn *c, uint16_t buf, uint32_t len)
{
    struct buf_group *g = recv_group(r, c);

    HS_ASSERT(buf < g->n);
    g->refs[buf] = 1;
    g->next[buf] = BUF_NIL;
    g->len[buf] = len;
    if (c->input_n == 0)
        c->input_head = buf;
    else
        g->next[c->input_tail] = buf;
    c->input_tail = buf;
    c->input_n++;
}

void input_consume(struct hs_reactor *r, struct conn *c, size_t n)
{
    struct buf_group *g = recv_group(r, c);

    if (n == 0)
        return;
    uint16_t buf = c->input_head;
    c->input_off += (uint32_t)n;
    HS_ASSERT(c->input_off <= g->len[buf]);
    if (c->input_off < g->len[buf])
        return;
    c->input_head = g->next[buf];
    c->input_off = 0;
    c->input_n--;
    bufs_unref(g, buf);
}

const uint8_t *input_peek(struct hs_reactor *r, const struct conn *c, size_t *n)
{
    struct buf_group *g = recv_group(r, c);

    if (c->input_n == 0) {
        *n = 0;
        return NULL;
    }
    *n = g->len[c->input_head] - c->input_off;
    return bufs_frame(g, c->input_head)->bytes + c->input_off;
}

void input_discard(struct hs_reactor *r, struct conn *c)
{
    size_t n;

    while (input_peek(r, c, &n) != NULL)
        input_consume(r, c, n);
}

/* orders.c - which guard ordered the recent failovers, for status displays. */
#include "guard_io_int.h"

void guard_io_order_add(struct hs_guard_io *p, const struct hs_node_id *guard,
                        const struct hs_node_id *master, const struct hs_node_id *replica)
{
    const struct hs_guard_io_order order = {*guard, *master, *replica, hs_clock().wall.ms};
    hs_lock_take(p->lock);
    p->orders_n += p->orders_n < HS_GUARD_IO_ORDERS_MAX;
    memmove(&p->orders[1], &p->orders[0], (p->orders_n - 1) * sizeof(p->orders[0]));
    p->orders[0] = order;
    hs_lock_release(p->lock);
}

uint32_t hs_guard_io_orders(struct hs_guard_io *p,
                            struct hs_guard_io_order out[HS_GUARD_IO_ORDERS_MAX])
{
    hs_lock_take(p->lock);
    uint32_t n = p->orders_n;
    memcpy(out, p->orders, n * sizeof(out[0]));
    hs_lock_release(p->lock);
    return n;
}

/* crashes.c - recent crashes, and which guard ordered their failovers, for status displays.
 *
 * The servers need a node timeout to notice a crash. Until then only the guards know of it.
 */
#include "guard_io_int.h"

uint32_t hs_guard_io_crashes(struct hs_guard_io *p,
                             struct hs_guard_io_crash out[HS_GUARD_IO_CRASHES_MAX])
{
    hs_lock_take(p->lock);
    uint32_t n = p->crashes_n;
    memcpy(out, p->crashes, n * sizeof(out[0]));
    hs_lock_release(p->lock);
    return n;
}

static void remove_at(struct hs_guard_io *p, uint32_t i)
{
    hs_lock_take(p->lock);
    p->crashes_n--;
    memmove(&p->crashes[i], &p->crashes[i + 1], (p->crashes_n - i) * sizeof(p->crashes[0]));
    hs_lock_release(p->lock);
}

/* crashes_n if the node is not listed. */
static uint32_t find(const struct hs_guard_io *p, hs_ix node)
{
    const struct hs_node_id *id = &hs_guard_node(p->guard, node)->id;
    uint32_t i = 0;
    while (i < p->crashes_n && memcmp(&p->crashes[i].id, id, sizeof(*id)) != 0)
        i++;
    return i;
}

void guard_io_crash_add(struct hs_guard_io *p, const struct hs_guard_action *dead)
{
    hs_ix node = dead->master;
    if (find(p, node) < p->crashes_n)
        return;
    if (p->crashes_n == HS_GUARD_IO_CRASHES_MAX)
        remove_at(p, 0);
    struct hs_guard_io_crash crash = {hs_guard_node(p->guard, node)->id,
                                      hs_clock().wall.ms - dead->after_ms, dead->evidence};
    hs_lock_take(p->lock);
    p->crashes[p->crashes_n++] = crash;
    hs_lock_release(p->lock);
}

void guard_io_crash_remove(struct hs_guard_io *p, hs_ix node)
{
    uint32_t i = find(p, node);
    if (i < p->crashes_n)
        remove_at(p, i);
}

void guard_io_crash_prune(struct hs_guard_io *p)
{
    for (uint32_t i = p->crashes_n; i-- > 0;)
        if (hs_guard_find(p->guard, &p->crashes[i].id) == HS_NIL)
            remove_at(p, i);
}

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

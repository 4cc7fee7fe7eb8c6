/* timer_wheel.c - one timer per node that awaits a PONG, a connection or a handshake.
 *
 * A timer is not moved when its deadline is extended: it fires early and is set again. Healthy
 * nodes have no timer: see run_pass() in tick.c.
 */
#include "table/table.h"

static void unlink_node(struct hs_core *c, uint16_t ix)
{
    struct wheel_place *n = &c->wheel.places[ix];
    uint16_t slot = n->slot;

    if (n->prev == NIL16)
        c->wheel.slots[slot] = n->next;
    else
        c->wheel.places[n->prev].next = n->next;
    if (n->next != NIL16)
        c->wheel.places[n->next].prev = n->prev;
    if (c->wheel.slots[slot] == NIL16)
        c->wheel.bits[slot / 64] &= ~(UINT64_C(1) << (slot % 64));
    if (c->wheel.put_off == ix)
        c->wheel.put_off = n->prev;
    n->slot = NIL16;
}

void core_wheel_remove(struct hs_core *c, uint16_t ix)
{
    if (c->wheel.places[ix].slot != NIL16)
        unlink_node(c, ix);
}

/* Pops the first node of a slot, or returns NIL16. Prefetches the next node's state. */
uint16_t core_wheel_take(struct hs_core *c, uint32_t slot)
{
    uint16_t ix = c->wheel.slots[slot], after;

    if (ix == NIL16)
        return NIL16;
    after = c->wheel.places[ix].next;
    if (after != NIL16) {
        __builtin_prefetch(&c->hot[after]);
        __builtin_prefetch(&cold_of(c, after)->link_state);
    }
    unlink_node(c, ix);
    return ix;
}

/* Sets the timer to the first future tick at or after `due`. A deadline beyond the wheel's range
 * fires early. */
void core_wheel_set(struct hs_core *c, uint16_t ix, int64_t due)
{
    struct wheel_place *n = &c->wheel.places[ix];
    int64_t tick = (due + TICK_MS - 1) / TICK_MS;
    int64_t next = c->wheel.at / TICK_MS + 1;

    tick = tick < next ? next : tick;
    tick = tick > next + WHEEL_SLOTS - 2 ? next + WHEEL_SLOTS - 2 : tick;
    uint16_t slot = (uint16_t)((uint64_t)tick % WHEEL_SLOTS);
    if (n->slot == slot)
        return;
    core_wheel_remove(c, ix);
    *n = (struct wheel_place){.next = c->wheel.slots[slot], .prev = NIL16, .slot = slot};
    if (n->next != NIL16)
        c->wheel.places[n->next].prev = ix;
    c->wheel.slots[slot] = ix;
    c->wheel.bits[slot / 64] |= UINT64_C(1) << (slot % 64);
}

/* Defers a rate-limited node to the next tick, in FIFO order and ahead of that tick's own timers.
 * Otherwise, some of thousands of dead nodes would never be dialled. */
void core_wheel_put_off(struct hs_core *c, uint16_t ix)
{
    struct wheel_place *n = &c->wheel.places[ix];
    uint16_t slot = (uint16_t)((uint64_t)(c->wheel.at / TICK_MS + 1) % WHEEL_SLOTS);
    uint16_t before;

    core_wheel_remove(c, ix);
    before = c->wheel.put_off != NIL16 && c->wheel.places[c->wheel.put_off].slot == slot
                 ? c->wheel.put_off
                 : NIL16;
    *n = (struct wheel_place){.next = before == NIL16 ? c->wheel.slots[slot]
                                                      : c->wheel.places[before].next,
                              .prev = before,
                              .slot = slot};
    if (n->next != NIL16)
        c->wheel.places[n->next].prev = ix;
    if (before == NIL16)
        c->wheel.slots[slot] = ix;
    else
        c->wheel.places[before].next = ix;
    c->wheel.bits[slot / 64] |= UINT64_C(1) << (slot % 64);
    c->wheel.put_off = ix;
}

/* The time of the next non-empty slot, or `limit` if that is earlier. */
int64_t core_wheel_next(const struct hs_core *c, int64_t limit)
{
    uint32_t first = (uint32_t)((uint64_t)(c->wheel.at / TICK_MS + 1) % WHEEL_SLOTS);
    uint64_t bits = c->wheel.bits[first / 64] & ~UINT64_C(0) << first % 64;

    /* The search wraps around to the first word, for the bits below `first`. */
    for (uint32_t k = 1; bits == 0 && k <= WHEEL_SLOTS / 64; k++) {
        bits = c->wheel.bits[(first / 64 + k) % (WHEEL_SLOTS / 64)];
        if (bits != 0)
            first += 64 * k - first % 64;
    }
    if (bits == 0)
        return limit;
    uint32_t slot = first / 64 * 64 + (uint32_t)__builtin_ctzll(bits);
    uint32_t ticks = (slot - (uint32_t)(c->wheel.at / TICK_MS)) % WHEEL_SLOTS;
    int64_t at = c->wheel.at + (int64_t)ticks * TICK_MS;
    return at < limit ? at : limit;
}

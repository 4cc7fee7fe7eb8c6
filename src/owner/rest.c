/* rest.c - how long the owner's thread sleeps, and who takes its turns meanwhile.
 *
 * A heartbeat is some microseconds of the owner's work. To wake its thread for that, and then
 * the reactor again for the answer, costs more. So a reactor that has handed over a few frames
 * takes the owner's turn itself if its thread sleeps. The state still has one owner at a time:
 * who holds its lock. That is the owner's thread whenever it is awake; a reactor only tries to
 * get it, and never waits.
 *
 * The first reactor also takes the turns that the clock asks for. The owner's thread then sleeps
 * longer, and sees to it should they not have been taken. But it wakes for each copy of the table
 * of a large cluster, which takes too long for a reactor.
 */
#include "owner_int.h"

enum {
    LONG_MS = 1000,          /* a rest before which unused memory is given back */
    RELIEF_MIN_MS = 250,     /* how late the owner's thread looks after the first reactor, */
    RELIEF_TIMEOUT_PART = 8, /* or this part of a node timeout: no pause that anybody notices; */
    RELIEF_ALONE_PART = 2,   /* if there is no other, and nothing to send without it, this part */
};

static bool has_work(struct hs_owner *o)
{
    if (atomic_load(&o->stop) || owner_rewrites_ready(o) || owner_publishes_ready(o) ||
        (!o->starved && (owner_order_waits(o) || hs_store_saved(o->store) != o->saved_seq)))
        return true;
    for (uint32_t r = 0; r < o->ports_n; r++) {
        struct owner_port *p = &o->ports[r];
        if (hs_chunk_ring_size(p->ends.chunks) > 0)
            return true;
        if (!o->starved && !owner_port_is_blocked(p) && hs_in_ring_size(p->ends.in) > 0)
            return true;
    }
    return false;
}

/* Nobody announces room in `out`, and a starved owner is to look often. */
static bool waits_for_room(const struct hs_owner *o)
{
    bool waits = o->starved || o->publishes != NULL;
    for (uint32_t r = 0; r < o->ports_n; r++)
        waits = waits || owner_port_is_blocked(&o->ports[r]);
    return waits;
}

/* When turns are due, in whole milliseconds: not before what they are for. */
struct due {
    int64_t next_ms;
    int64_t own_ms; /* the next that no reactor may take; INT64_MAX for none */
};

static int64_t sooner(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

static struct due next_due(const struct hs_owner *o, int64_t now_ms)
{
    if (waits_for_room(o))
        return (struct due){now_ms + OWNER_STARVED_MS, now_ms + OWNER_STARVED_MS};
    int64_t copy_ms = (owner_publish_next_ns(o) + OWNER_NS_PER_MS - 1) / OWNER_NS_PER_MS;
    int64_t ms = sooner(sooner(hs_core_next_tick(o->core).ms, copy_ms), now_ms + OWNER_REST_MS);
    return (struct due){.next_ms = ms < now_ms ? now_ms : ms,
                        .own_ms = owner_copies_are_short(o) ? INT64_MAX : copy_ms};
}

static int64_t relief_ms(const struct hs_owner *o)
{
    uint32_t part = o->ports_n > 1 ? RELIEF_TIMEOUT_PART : RELIEF_ALONE_PART;
    int64_t ms = o->conf.node_timeout_ms / part;
    return ms < RELIEF_MIN_MS ? RELIEF_MIN_MS : ms;
}

/* Tells the first reactor when a turn is due. True if it will be awake by then: it says so, and
 * has done lately what it said. */
static bool is_relieved(struct hs_owner *o, int64_t now_ms, struct due due)
{
    const struct hs_port *first = &o->ports[0].ends;
    bool may = due.next_ms < due.own_ms;
    atomic_store(first->due_ms, may ? due.next_ms : INT64_MAX);
    int64_t turns_ms = atomic_load(first->turns_ms);
    return may && turns_ms <= due.next_ms && now_ms - turns_ms < relief_ms(o);
}

/* The flag is up before the first reactor is relied on: if that may not take the turn after all,
 * it looks at the flag. */
void owner_rest(struct hs_owner *o)
{
    hs_doze_begin(&o->wake->doze);
    int64_t now_ms = hs_clock().mono.ms;
    struct due due = next_due(o, now_ms);
    bool relieved = due.next_ms > now_ms && is_relieved(o, now_ms, due);
    o->rests_until_ms = relieved ? sooner(due.next_ms + relief_ms(o), due.own_ms) : due.next_ms;
    int64_t ms = o->rests_until_ms - now_ms;
    if (ms > 0 && !has_work(o)) {
        hs_lock_release(o->state);
        if (ms >= LONG_MS)
            hs_forget_freed();
        hs_wake_wait(o->wake, (int)ms);
        hs_lock_take(o->state);
    }
    hs_doze_end(&o->wake->doze);
}

/* Once its thread was woken, or should be awake, it is not ours to go on without it: if it hangs,
 * this node has failed, and the others are to see that. */
static bool sleeps(const struct hs_owner *o)
{
    return !atomic_load(&o->stop) && hs_doze_lasts(&o->wake->doze) &&
           hs_clock().mono.ms < o->rests_until_ms;
}

bool hs_owner_turn(void *ctx, uint32_t reactor)
{
    struct hs_owner *o = ctx;
    if (!hs_lock_try(o->state))
        return false;
    bool taken = sleeps(o), wake = false;
    if (taken) {
        o->guest = reactor;
        owner_turn(o);
        o->guest = HS_NIL;
        int64_t now_ms = hs_clock().mono.ms;
        struct due due = next_due(o, now_ms);
        bool relieved = due.next_ms > now_ms && is_relieved(o, now_ms, due);
        wake = hs_in_ring_size(o->ports[reactor].ends.in) > 0 ||
               (relieved ? due.own_ms : due.next_ms) < o->rests_until_ms;
    }
    hs_lock_release(o->state);
    if (wake)
        hs_wake_post(o->wake);
    return taken;
}

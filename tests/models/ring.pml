/* ring.pml - one ring between two threads, on a machine that reorders what no fence orders.
 *
 * Searched whole, with an assertion that what is popped is what was pushed:
 *     spin -run -safety tests/models/ring.pml
 *     spin -DLATE_LOAD -run -safety tests/models/ring.pml
 * The second finds an error, as it should: there the slot may be read after it was given back,
 * which a fence between stores allows. HS_RING_STORES in hearsay/sync.h is why it cannot happen.
 */
#define SLOTS 2
#define ITEMS 4

byte slot[SLOTS], head, tail;

active proctype pusher()
{
    byte i = 1;

    do
    :: i > ITEMS -> break
    :: i <= ITEMS && tail - head < SLOTS -> /* a store cannot pass the branch it depends on */
        slot[tail % SLOTS] = i;
        tail = tail + 1; /* behind a fence between stores */
        i++
    od
}

active proctype popper()
{
    byte i = 1, v, at;

    do
    :: i > ITEMS -> break
    :: i <= ITEMS && tail != head -> /* a fence between loads follows */
        at = head % SLOTS;
        if
        :: v = slot[at]; head = head + 1
#ifdef LATE_LOAD
        :: head = head + 1; v = slot[at]
#endif
        fi;
        assert(v == i);
        i++
    od
}

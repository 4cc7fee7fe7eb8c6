/* random_gray.c - a randomized scenario for a fleet of 16 to 79 hosts, some of them half broken.
 *
 * The faults follow the experiments in the papers on Rapid and Lifeguard, and last two minutes.
 */
#include "random.h"

enum fault { LOSS_OUT, LOSS_IN, DEAF, STALL, ZONE, LOSS_EVERYWHERE, DEAD_LINKS, FAULTS };

/* The hosts from `first` on are faulty. Returns false if the fault should remove no member. */
static bool put_fault(struct writer *w, enum fault fault, uint32_t first)
{
    uint32_t last = w->nodes - 1;

    if (fault == LOSS_OUT)
        writer_put(w, "lossy %u-%u -> all by 80%%\n", first, last);
    else if (fault == LOSS_IN)
        writer_put(w, "lossy all -> %u-%u by 80%%\n", first, last);
    else if (fault == DEAF)
        writer_put(w, "every 20s until 149s cut all -> %u-%u\n", first, last);
    else if (fault == STALL)
        writer_put(w, "every 10s until 149s pause %u-%u for 8s\n", first, last);
    else if (fault == ZONE)
        writer_put(w, "every 20s until 149s partition %u-%u\n", first, last);
    else if (fault == LOSS_EVERYWHERE)
        writer_put(w, "lossy all by 10%%\n");
    else
        writer_put(w, "partition 3-4 | 5-7\n");
    if (fault == DEAF || fault == ZONE)
        writer_put(w, "at 40s every 20s until 149s heal network\n");
    return fault < LOSS_EVERYWHERE;
}

void random_gray_scenario(struct writer *w, uint64_t seed)
{
    enum fault fault = (enum fault)(seed % FAULTS);

    w->nodes = 16 + writer_below(w, 64);
    uint32_t faulty_n = fault == ZONE    ? w->nodes / 3
                        : fault == STALL ? w->nodes / 4
                                         : 1 + writer_below(w, 4);

    writer_put(w, "nodes %u\nfleet 1h\ntimeout 3s\nseed %llu\nat 30s expect listed\n", w->nodes,
               (unsigned long long)seed & INT64_MAX / 128);
    if (fault < LOSS_EVERYWHERE)
        writer_put(w, "blame %u-%u\n", w->nodes - faulty_n, w->nodes - 1);
    else
        writer_put(w, "blame nobody\n");
    bool removes = put_fault(w, fault, w->nodes - faulty_n);

    writer_put(w, "at 150s expect changes below 4\n%s", removes ? "expect listed below 25\n" : "");
    writer_put(w, "heal network\nexpect listed within 60s\nat 210s expect no accusations\n");
}

/* random_tree.c - a randomized scenario for the tree of changes, in a fleet of 8 to 70 hosts.
 *
 * Checks flip all the time, while faults hit the roots and other members. About half of the members
 * are relays. checks/answers.c checks every member's answers, and the tags must agree in the end.
 */
#include "random.h"

enum { FIRST_MS = 15000, VICTIMS_SIZE = 32 };

/* Returns the time of the repair. Hosts that are down stay so until the end. */
static uint32_t hit(struct writer *w, const char *victims)
{
    uint32_t ms = 200 + writer_below(w, writer_below(w, 2) == 0 ? 2000 : 12000);
    uint32_t end_ms = w->at_ms + ms;

    writer_put(w, "at %ums ", w->at_ms);
    switch (writer_below(w, 7)) {
    case 0:
        writer_put(w, "unplug %s\n", victims);
        break;
    case 1:
        writer_put(w, "kill %s\n", victims);
        break;
    case 2:
        writer_put(w, "pause %s for %ums\n", victims, ms);
        break;
    case 3:
        writer_put(w, "upgrade %s for %ums\n", victims, ms);
        break;
    case 4:
        writer_put(w, "restart %s\n", victims);
        break;
    case 5:
        writer_put(w, "slow %s by %ums\nat %ums heal network\n", victims, 10 + ms % 200, end_ms);
        break;
    default:
        writer_put(w, "partition %s\nat %ums heal network\n", victims, end_ms);
    }
    return end_ms;
}

static void flip_checks(struct writer *w, uint32_t end_ms)
{
    for (uint32_t n = 1 + writer_below(w, 4); n > 0; n--) {
        uint32_t host = writer_below(w, w->nodes), period_ms = 400 + writer_below(w, 8000);

        writer_put(w, "at %ums every %ums until %ums flunk %u\n", FIRST_MS, period_ms, end_ms,
                   host);
        writer_put(w, "at %ums every %ums until %ums pass %u\n", FIRST_MS + period_ms / 2,
                   period_ms, end_ms, host);
    }
}

static void change_tags(struct writer *w, uint32_t end_ms)
{
    uint32_t period_ms = 20 + writer_below(w, 1000);

    for (uint32_t k = 0; k < 2; k++)
        writer_put(w, "at %ums every %ums until %ums try %u%% tag turn %u\n",
                   FIRST_MS + k * period_ms / 2, period_ms, end_ms, 1 + 100 / w->nodes, k);
}

void random_tree_scenario(struct writer *w, uint64_t seed)
{
    uint32_t end_ms = 0;

    w->nodes = 8 + writer_below(w, writer_below(w, 4) == 0 ? 63 : 25);
    writer_put(w, "nodes %u\nfleet 1h\ntimeout 3s\nzones %u\nseed %llu\nat 0s pass all\n", w->nodes,
               1 + writer_below(w, 3), (unsigned long long)seed & INT64_MAX / 128);
    w->at_ms = FIRST_MS + 1000;
    for (uint32_t n = 2 + writer_below(w, 4); n > 0; n--) {
        char victims[VICTIMS_SIZE] = "roots";
        uint32_t first = writer_below(w, w->nodes);
        uint32_t last = first + writer_below(w, 1 + w->nodes / 4);

        if (writer_below(w, 2) == 0)
            snprintf(victims, sizeof(victims), "%u-%u", first,
                     (uint32_t)hs_min(last, w->nodes - 1));
        uint32_t repaired_ms = hit(w, victims);
        end_ms = (uint32_t)hs_max(end_ms, repaired_ms);
        w->at_ms += writer_below(w, 6000);
    }
    flip_checks(w, end_ms);
    change_tags(w, end_ms);
    writer_put(w, "at %ums heal\nexpect listed within 90s\nexpect tags agree within 30s\n",
               end_ms + 1000);
}

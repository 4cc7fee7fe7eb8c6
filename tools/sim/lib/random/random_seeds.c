/* random_seeds.c - a randomized scenario in which seeds do not admit the members of a fleet.
 *
 * A seed has a wrong key, belongs to a second fleet, closes connections, or is out of reach.
 * Meanwhile hosts restart and publish. admission.c checks all the time who may publish.
 */
#include "random.h"

enum { FORMED_MS = 12000, UPGRADED_MS = 7000, MERGED_MS = 45000 };

static void pass(struct writer *w, uint32_t spread_ms)
{
    w->at_ms += 1 + writer_below(w, spread_ms);
    writer_put(w, "at %ums ", w->at_ms);
}

/* Returns how many of the first hosts the second fleet has taken. */
static uint32_t put_fault(struct writer *w, uint32_t host)
{
    uint32_t last_seed = writer_below(w, FLEET_SEEDS);

    switch (writer_below(w, 6)) {
    case 0:
        writer_put(w, "usurp 0-%u\n", last_seed);
        return last_seed + 1;
    case 1:
        writer_put(w, "rekey 0-%u\n", last_seed);
        break;
    case 2:
        writer_put(w, "rekey %u\n", host);
        break;
    case 3:
        writer_put(w, "shed all -> 0-%u\n", last_seed);
        break;
    case 4:
        writer_put(w, "shed %u -> all; firewall all -> %u\n", host, host);
        break;
    default:
        writer_put(w, "partition %u\n", host);
        break;
    }
    return 0;
}

/* Only the first step wipes a host. A member that nobody hears loses messages without a report if
 * it then takes a new ID (docs/guides/broadcast.md). */
static void put_round(struct writer *w)
{
    static const char *const verbs[] = {"restart", "break", "upgrade", "wipe"};
    uint32_t host = writer_below(w, w->nodes);

    pass(w, 1000);
    uint32_t usurped_n = put_fault(w, host);

    for (uint32_t step = 0, n = 1 + writer_below(w, 4); step < n; step++) {
        uint32_t verb = step == 0 && writer_below(w, 2) == 0 ? 3 : writer_below(w, 3);
        if (host < usurped_n || writer_below(w, 3) == 0)
            host = usurped_n + writer_below(w, w->nodes - usurped_n);
        pass(w, 3000);
        writer_put(w, "%s %u%s\n", verbs[verb], host, verb == 2 ? " for 500ms" : "");
        w->at_ms += verb == 2 ? UPGRADED_MS : 0;
        for (uint32_t k = 0; k < 2; k++) {
            pass(w, 12000);
            writer_put(w, "publish 2 from %u\n", host);
        }
    }
    pass(w, 3000);
    writer_put(w, "heal network\n");
    if (usurped_n > 0)
        writer_put(w, "wipe 0-%u\n", usurped_n - 1);
    w->at_ms += MERGED_MS;
    writer_put(w, "at %ums expect listed; expect no cut-offs\n", w->at_ms);
}

void random_seeds_scenario(struct writer *w, uint64_t seed)
{
    w->nodes = FLEET_SEEDS + 1 + writer_below(w, 4);
    w->at_ms = FORMED_MS;
    writer_put(w, "nodes %u\nfleet 1h\ntimeout 3s\nseed %llu\n%s%s", w->nodes,
               (unsigned long long)seed & INT64_MAX / 128, seed % 2 == 0 ? "keep 15s\n" : "",
               seed % 3 == 0 ? "handshake 1ms\n" : "");
    put_round(w);
    writer_put(w, "expect informed to all\n");
}

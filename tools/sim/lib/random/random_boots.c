/* random_boots.c - a randomized scenario for a fleet whose hosts boot with wrong clocks, and lose
 * their files.
 *
 * A wrong clock is corrected a little later, or never. The faults follow each other, so that the
 * exceptions of the promises excuse little. answers.c checks every node's answer all the time.
 */
#include "random.h"

static void put_jump(struct writer *w, uint32_t host, uint32_t seconds, bool is_back)
{
    writer_put(w, "at %ums clock %u jumps %us%s\n", w->at_ms, host, seconds,
               is_back ? " back" : "");
}

static void boot_with_wrong_clock(struct writer *w, uint32_t host)
{
    static const uint32_t errors_s[] = {30, 7200, 86400, 365 * 86400};
    uint32_t seconds = errors_s[writer_below(w, 4)];
    bool is_behind = writer_below(w, 2) == 0;

    writer_put(w, "at %ums %s %u\n", w->at_ms, writer_below(w, 2) ? "unplug" : "leave", host);
    w->at_ms += 500 + writer_below(w, 20000);
    put_jump(w, host, seconds, is_behind);
    writer_put(w, "restart %u\n", host);
    w->at_ms += 100 + writer_below(w, 10000);
    if (writer_below(w, 4) != 0)
        put_jump(w, host, seconds, !is_behind);
}

static void delete_files(struct writer *w, uint32_t host)
{
    writer_put(w, "at %ums clean disk %u\n", w->at_ms, host);
    w->at_ms += writer_below(w, 10000);
    if (writer_below(w, 2) == 0)
        writer_put(w, "at %ums restart %u\n", w->at_ms, host);
    else
        writer_put(w, "at %ums upgrade %u for %ums\n", w->at_ms, host, writer_below(w, 3000));
}

static void step_during_restart(struct writer *w, uint32_t host)
{
    uint32_t seconds = 1 + writer_below(w, 86400);

    writer_put(w, "at %ums upgrade %u for 2s\n", w->at_ms, host);
    w->at_ms += writer_below(w, 2500);
    put_jump(w, host, seconds, writer_below(w, 2) == 0);
}

void random_boots_scenario(struct writer *w, uint64_t seed)
{
    static void (*const faults[])(struct writer *, uint32_t) = {
        boot_with_wrong_clock, boot_with_wrong_clock, delete_files, step_during_restart};

    w->nodes = FLEET_SEEDS + 1 + writer_below(w, 13);
    w->at_ms = 20000;
    writer_put(w, "nodes %u\nfleet 1h\ntimeout 3s\nseed %llu\nat 0s pass all\n", w->nodes,
               (unsigned long long)seed & INT64_MAX / 128);
    for (uint32_t n = 3 + writer_below(w, 6); n > 0; n--) {
        uint32_t host = writer_below(w, w->nodes);
        faults[writer_below(w, 4)](w, host);
        w->at_ms += 4000 + writer_below(w, 12000);
    }
    writer_put(w, "at %ums expect listed within 60s\n", w->at_ms + 15000);
}

/* memory.c - MEMORY, but for USAGE of a key: what the process uses. */
#include "commands_int.h"

/* MEMORY DOCTOR and MALLOC-STATS. */
void commands_memory_doctor(struct call *c)
{
    static const char text[] = "There is no data whose memory could be looked after. MEMORY STATS "
                               "and INFO memory have what the process uses.\n";
    hs_resp_verbatim(c->out, text, sizeof(text) - 1);
}

static void put_pair(struct hs_resp_sink *out, const char *name, uint64_t value)
{
    hs_resp_bulk_str(out, name);
    hs_resp_int(out, (int64_t)value);
}

void commands_memory_stats(struct call *c)
{
    uint64_t values[HS_COMMANDS_COUNTERS];
    hs_commands_counters(c->a, values);
    hs_resp_map(c->out, 4);
    put_pair(c->out, "peak.allocated", values[HS_COMMANDS_RSS_PEAK]);
    put_pair(c->out, "total.allocated", values[HS_COMMANDS_RSS]);
    put_pair(c->out, "keys.count", 0);
    put_pair(c->out, "dataset.bytes", 0);
}

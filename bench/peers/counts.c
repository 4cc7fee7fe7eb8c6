/* counts.c - the workers' counters of messages and of wrong replies. */
#include <stdarg.h>

#include "bench.h"

void count_add(struct worker *w, enum count c, uint64_t n)
{
    /* A counter has a single writer, so no locked instruction is needed. */
    atomic_store_explicit(&w->counts[c],
                          atomic_load_explicit(&w->counts[c], memory_order_relaxed) + n,
                          memory_order_relaxed);
}

uint64_t count_sum(const struct bench *b, enum count c)
{
    uint64_t sum = 0;

    for (uint32_t i = 0; i < b->workers_n; i++)
        sum += atomic_load_explicit(&b->workers[i].counts[c], memory_order_relaxed);
    return sum;
}

void fault(struct worker *w, enum fault f, const char *fmt, ...)
{
    uint64_t before = atomic_load_explicit(&w->faults[f], memory_order_relaxed);
    va_list ap;

    if (before == 0) {
        va_start(ap, fmt);
        vsnprintf(w->fault_text[f], sizeof(w->fault_text[f]), fmt, ap);
        va_end(ap);
    }
    atomic_store_explicit(&w->faults[f], before + 1, memory_order_relaxed);
}

const char *fault_name(enum fault f)
{
    static const char *const names[FAULTS] = {
        [BAD_FRAME] = "frame",
        [BAD_SENDER] = "sender",
        [BAD_SLOTS] = "slots",
        [BAD_EPOCH] = "epoch",
        [BAD_PORTS] = "ports",
        [BAD_FLAGS] = "flags",
        [BAD_COUNT] = "gossip-count",
        [BAD_ENTRY_ID] = "gossip-id",
        [BAD_ENTRY_ADDRESS] = "gossip-address",
        [BAD_ENTRY_FLAGS] = "gossip-flags",
        [BAD_ENTRY_TWICE] = "gossip-twice",
        [BAD_SUSPECT] = "false-suspicion",
        [BAD_PUBLISH] = "publish",
        [BAD_REPLY] = "reply",
        [BAD_END] = "end-state",
    };

    return names[f];
}

uint64_t faults_sum(const struct bench *b)
{
    uint64_t sum = 0;

    for (uint32_t i = 0; i < b->workers_n; i++)
        for (uint32_t f = 0; f < FAULTS; f++)
            sum += atomic_load_explicit(&b->workers[i].faults[f], memory_order_relaxed);
    return sum;
}

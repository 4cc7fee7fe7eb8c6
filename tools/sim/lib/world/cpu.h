/* cpu.h - a node's processor. */
#ifndef HEARSAY_SIM_CPU_H
#define HEARSAY_SIM_CPU_H

#include "hearsay/core.h"

struct hs_sim;
struct event;
struct words;

struct processor {
    int64_t limit_us;     /* CPU time per second; 0 for no limit */
    int64_t free_at;      /* when the work so far is paid for */
    int64_t worked_at;    /* the last event */
    int64_t used_us;      /* by all processes of the host */
    uint32_t first, last; /* of the events that wait for the processor */
    uint32_t waiting_n;
};

bool cpu_starve(struct hs_sim *s, const struct words *w, uint8_t *set);
bool cpu_limit(struct hs_sim *s, const struct words *w, uint8_t *set);
void cpu_charge(struct hs_sim *s, struct event *e);
void cpu_charge_step(struct hs_sim *s, uint32_t i, const struct hs_event *ev);
void cpu_spend(struct hs_sim *s, uint32_t i, int64_t us);
bool cpu_holds(struct hs_sim *s, uint32_t ev);
uint32_t cpu_release(struct hs_sim *s, uint32_t i);
void cpu_recover(struct hs_sim *s);
void cpu_stopped(struct hs_sim *s, uint32_t i);

#endif

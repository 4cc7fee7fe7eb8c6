/* counters.h - the clients that count subscribers, and the checker of their results (counters.c).
 */
#ifndef HEARSAY_SIM_COUNTERS_H
#define HEARSAY_SIM_COUNTERS_H

#include "hearsay/counts.h"
#include "hearsay/sim.h"

struct open_count;
struct words;

struct counter { /* one host */
    struct open_count *open;
    uint32_t replies_n, failures_n;
    int64_t longest_us; /* of the replies */
};

void counters_begin(struct hs_sim *s, uint32_t i);
/* hs_asks_conf.finish_count */
void counters_asked(struct hs_sim *s, struct open_count *count, const struct hs_count_cover *cover);
/* Returns a count whose next ask is due, and sets that ask; or NULL. */
struct open_count *counters_take_due(struct hs_sim *s, uint32_t i, struct hs_cmd *cmd);
int64_t counters_due_at(const struct hs_sim *s, uint32_t i);
void counters_stopped(struct counter *c);
uint32_t counters_subscribers(const struct hs_node_id *id);
bool counters_hold(struct hs_sim *s, const struct words *w, bool *known, char *why, size_t n);

#endif

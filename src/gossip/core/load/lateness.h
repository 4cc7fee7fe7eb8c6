/* lateness.h - how late this node runs. lateness.c explains the model. */
#ifndef HEARSAY_CORE_LATENESS_H
#define HEARSAY_CORE_LATENESS_H

#include "table/table.h"

#include <hearsay/core_load.h>

void core_delay_observe(struct hs_core *c, int64_t ms);
bool core_delay_recurs(const struct hs_core *c);
int64_t core_delay_margin_ms(const struct hs_core *c);
bool core_notice_pause(struct hs_core *c, int64_t late_ms);
int64_t core_notice_late_reads(struct hs_core *c, int64_t deaf_ms);
void core_notice_floods(struct hs_core *c, int64_t duration_ms);
bool core_is_contended(const struct hs_core *c);

static inline bool core_is_slow(const struct hs_core *c)
{
    return hs_core_load_state(c) >= HS_LOAD_SLOW;
}

#endif

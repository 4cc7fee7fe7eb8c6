/* lateness.h - how late this node runs. lateness.c explains the model. */
#ifndef HEARSAY_CORE_LATENESS_H
#define HEARSAY_CORE_LATENESS_H

#include "table/table.h"

void core_delay_observe(struct hs_core *c, int64_t ms);
bool core_delay_recurs(const struct hs_core *c);
int64_t core_delay_margin_ms(const struct hs_core *c);
bool core_notice_pause(struct hs_core *c, int64_t late_ms);
int64_t core_notice_late_reads(struct hs_core *c, int64_t deaf_ms);

#endif

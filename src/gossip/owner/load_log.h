/* load_log.h - logs the changes of the load state. */
#ifndef HEARSAY_OWNER_LOAD_LOG_H
#define HEARSAY_OWNER_LOAD_LOG_H

#include "hearsay/core_load.h"

#include <stdint.h>

struct load_log {
    enum hs_load_state logged;
    int64_t seen_at; /* when the node was last in that state */
};

void owner_load_log(struct load_log *log, enum hs_load_state state, int64_t now_ms);

#endif

/* read_pause.h - the state of read_pause.c. */
#ifndef REACTOR_READ_PAUSE_H
#define REACTOR_READ_PAUSE_H

#include "hearsay/reactor.h"

/* A node gets runs from at most 16 peers, over up to two links each. A further link is read at
 * once. */
enum { PAUSED_LINKS_MAX = 32 };

struct read_pause {
    enum {
        READS_FREE,   /* the member is idle, and `v` is empty */
        READS_PAUSED, /* the links in `v` do not wake the reactor before end_ms */
        READS_DUE,    /* the next iteration reads those links */
    } state;
    struct paused_link {
        struct hs_conn_id conn;
        int64_t run_ms; /* when the link's last run arrived */
    } v[PAUSED_LINKS_MAX];
    uint32_t n;
    int64_t end_ms;
};

#endif

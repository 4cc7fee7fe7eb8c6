/* explain_broadcast.h - the part of --explain that predicts a broadcast. */
#ifndef HEARSAY_CONF_EXPLAIN_BROADCAST_H
#define HEARSAY_CONF_EXPLAIN_BROADCAST_H

#include <stdbool.h>
#include <stdint.h>

struct conf_broadcast {
    uint32_t nodes, zones, payload;
    double rate; /* messages per second of one publisher */
    bool is_fleet;
};

/* Prints the hops, the time and the bandwidth to standard output. */
void conf_explain_broadcast(const struct conf_broadcast *given);

#endif

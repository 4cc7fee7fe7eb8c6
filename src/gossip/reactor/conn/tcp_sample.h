/* tcp_sample.h - what the kernel knows about a TCP connection. */
#ifndef REACTOR_TCP_SAMPLE_H
#define REACTOR_TCP_SAMPLE_H

#include <stdbool.h>
#include <stdint.h>

struct tcp_sample {
    uint64_t acked_bytes;
    uint32_t unsent_bytes;          /* written, but still waiting for TCP's windows */
    uint32_t segments_n, repeats_n; /* data segments sent, and the retransmitted part; both wrap */
    uint32_t rtt_us, rtt_min_us;
    uint32_t silent_ms; /* since data last arrived */
    bool is_valid;      /* if not, as for a Unix socket, all fields are 0 */
};

/* Costs one system call. */
struct tcp_sample tcp_sample_of(int fd);

#endif

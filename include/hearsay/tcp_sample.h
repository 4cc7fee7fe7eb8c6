/* tcp_sample.h - what the kernel knows about a TCP connection.
 *
 * Threads: any.
 */
#ifndef HEARSAY_TCP_SAMPLE_H
#define HEARSAY_TCP_SAMPLE_H

#include <stdbool.h>
#include <stdint.h>

struct hs_tcp_sample {
    uint64_t acked_bytes;
    uint32_t unsent_bytes;          /* written, but still waiting for TCP's windows */
    uint32_t segments_n, repeats_n; /* data segments sent, and the retransmitted part; both wrap */
    uint32_t needless_n;            /* retransmissions that the peer reported as duplicates */
    uint32_t rtt_us, rtt_min_us;
    uint32_t silent_ms;     /* since data last arrived */
    uint32_t acked_ms;      /* since an acknowledgement last arrived */
    uint32_t unacked_n;     /* segments */
    uint64_t written_bytes; /* sent or unsent */
    bool is_valid;          /* if not, as for a Unix socket, all fields are 0 */
};

/* Costs one system call. */
struct hs_tcp_sample hs_tcp_sample_of(int fd);

#endif

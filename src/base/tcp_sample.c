/* tcp_sample.c - reads TCP_INFO. */
#include "hearsay/tcp_sample.h"

#include <linux/tcp.h>
#include <netinet/in.h>
#include <sys/socket.h>

struct hs_tcp_sample hs_tcp_sample_of(int fd)
{
    struct tcp_info info = {0};

    if (getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &(socklen_t){sizeof(info)}) != 0)
        return (struct hs_tcp_sample){0};
    return (struct hs_tcp_sample){.acked_bytes = info.tcpi_bytes_acked,
                                  .unsent_bytes = info.tcpi_notsent_bytes,
                                  .segments_n = info.tcpi_data_segs_out,
                                  .repeats_n = info.tcpi_total_retrans,
                                  .needless_n = info.tcpi_dsack_dups,
                                  .rtt_us = info.tcpi_rtt,
                                  .rtt_min_us = info.tcpi_min_rtt,
                                  .silent_ms = info.tcpi_last_data_recv,
                                  .acked_ms = info.tcpi_last_ack_recv,
                                  .unacked_n = info.tcpi_unacked,
                                  .written_bytes = info.tcpi_bytes_sent - info.tcpi_bytes_retrans +
                                                   info.tcpi_notsent_bytes,
                                  .is_valid = true};
}

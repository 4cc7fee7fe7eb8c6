/* socket_buffers.c - bounds the kernel's memory for a TCP client.
 *
 * By default, a socket's buffers grow to several MiB, which count towards a cgroup's memory limit.
 * A client that stops reading has no bytes in flight, so a limit on the unsent bytes bounds its
 * output without limiting any rate. Input has no such limit. A fixed receive buffer would slow a
 * distant client, so only a near client gets that buffer.
 */
#include "hearsay/base.h"
#include "hearsay/tcp_sample.h"

#include <linux/socket.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

enum { DISTANT_US = 3000 }; /* the fixed buffer allows about 30 MB/s at this round trip */

bool hs_socket_set(int fd, int level, int option, int value)
{
    return setsockopt(fd, level, option, &value, sizeof(value)) == 0;
}

static int size_of(int fd, int buffer)
{
    int bytes = 0;

    getsockopt(fd, SOL_SOCKET, buffer, &bytes, &(socklen_t){sizeof(bytes)});
    return bytes;
}

/* The kernel doubles the value. */
static void set_size(int fd, int buffer, int bytes)
{
    hs_socket_set(fd, SOL_SOCKET, buffer, bytes / 2);
}

/* A smaller buffer would drop the packets of a window that TCP has offered. A larger buffer
 * therefore keeps its size, or can still grow before Linux 5.14. */
static void fix_receive_buffer(int fd)
{
    if (size_of(fd, SO_RCVBUF) <= HS_SOCKET_BUFFER_BYTES)
        set_size(fd, SO_RCVBUF, HS_SOCKET_BUFFER_BYTES);
    else
        hs_socket_set(fd, SOL_SOCKET, SO_BUF_LOCK, SOCK_RCVBUF_LOCK);
}

void hs_socket_limit_client(int fd)
{
    /* A slow TLS client raises the average. Without a sample, the minimum is UINT32_MAX. */
    struct hs_tcp_sample tcp = hs_tcp_sample_of(fd);

    if (!tcp.is_valid)
        return;
    hs_socket_set(fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, HS_SOCKET_BUFFER_BYTES);
    if (hs_min(tcp.rtt_us, tcp.rtt_min_us) < DISTANT_US)
        fix_receive_buffer(fd);
}

/* net.core.wmem_max silently caps the size, and a capped size could shrink a buffer permanently. */
static int send_buffer_allowed(int wanted)
{
    int probe = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

    if (probe < 0)
        return 0;
    set_size(probe, SO_SNDBUF, wanted);
    int allowed = size_of(probe, SO_SNDBUF);

    close(probe);
    return allowed;
}

void hs_socket_widen_output(int fd, int bytes)
{
    hs_socket_set(fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, bytes);
    if (size_of(fd, SO_SNDBUF) >= send_buffer_allowed(bytes))
        return;
    set_size(fd, SO_SNDBUF, bytes);
    hs_socket_set(fd, SOL_SOCKET, SO_BUF_LOCK,
                  0); /* from Linux 5.14, the kernel sizes the buffer again */
}

/* socket_buffers.c - bounds the kernel's memory for a client.
 *
 * By default, a socket's buffers grow to several MiB, which count towards a cgroup's memory limit.
 */
#include "hearsay/base.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

void hs_socket_limit_unsent(int fd)
{
    setsockopt(fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &(int){HS_SOCKET_BUFFER_BYTES}, sizeof(int));
}

void hs_socket_limit_buffers(int fd)
{
    const int half = HS_SOCKET_BUFFER_BYTES / 2; /* the kernel doubles the value */

    setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &half, sizeof(half));
    setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &half, sizeof(half));
}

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

static void fix_size(int fd, int buffer)
{
    const int half = HS_SOCKET_BUFFER_BYTES / 2; /* the kernel doubles the value */

    setsockopt(fd, SOL_SOCKET, buffer, &half, sizeof(half));
}

void hs_socket_limit_input(int fd)
{
    fix_size(fd, SO_RCVBUF);
}

void hs_socket_limit_buffers(int fd)
{
    fix_size(fd, SO_SNDBUF);
    fix_size(fd, SO_RCVBUF);
}

/* netlink.h - one request to the kernel and its replies, with libmnl. */
#ifndef HEARSAY_AGENT_NETLINK_H
#define HEARSAY_AGENT_NETLINK_H

#include <libmnl/libmnl.h>

/* NULL with errno. */
struct mnl_socket *netlink_open(int bus);
/* Sends the messages, and passes each reply other than an acknowledgement to `take`, which may be
 * NULL. Returns 0, or the first error as a negative errno. */
int netlink_call(struct mnl_socket *nl, const void *messages, size_t n,
                 void (*take)(const struct nlmsghdr *reply, void *ctx), void *ctx);

#endif

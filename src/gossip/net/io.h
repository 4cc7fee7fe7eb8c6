/* io.h - what a reactor asks of the kernel, and the two ways to have it done.
 *
 * It asks for seven things: accept, connect, receive, send, end what is under way, be woken,
 * and wait. io_uring.c hands them to the kernel and takes what has become of them;
 * io_epoll.c waits until they can be done and does them. Who asks does not know which.
 *
 * What was asked ends in a call of accept_done(), dial_done(), recv_done() or send_done():
 * from take(), or from within scratch(), send() and connect() if it is over at
 * once. A connection may be gone after any of them.
 */
#ifndef NET_IO_H
#define NET_IO_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/socket.h>
#include <sys/uio.h>

struct conn;
struct hs_reactor;

enum { IOV_MAX_N = 64 }; /* entries in one send */

/* The pieces of one send. */
struct scratch {
    struct msghdr msg;
    struct iovec iov[IOV_MAX_N];
};

struct io {
    /* On the reactor's own thread. 0 or a negative errno; close() in either case. */
    int (*open)(struct hs_reactor *r);
    void (*close)(struct hs_reactor *r);

    /* These begin something. False: there is no room for it in this turn. */
    bool (*accept)(struct hs_reactor *r, uint32_t listener); /* until accept_done() says no more */
    bool (*connect)(struct hs_reactor *r, struct conn *c, socklen_t len); /* to c->addr */
    bool (*receive)(struct hs_reactor *r, struct conn *c); /* until recv_done() says no more */
    /* Where the next send() has its pieces from, and leave for it; NULL: no room. */
    struct scratch *(*scratch)(struct hs_reactor *r);
    void (*send)(struct hs_reactor *r, struct conn *c, struct scratch *s, uint32_t n);

    /* It ends soon with ECANCELED, or does so now. */
    void (*stop_receive)(struct hs_reactor *r, struct conn *c);
    /* c was shut down: what is under way ends soon, or has ended. */
    void (*end)(struct hs_reactor *r, struct conn *c);

    void (*take)(struct hs_reactor *r);
    /* Until something is there to take, or hs_wake_post(), or for timeout_ms; 0: does not wait. */
    void (*wait)(struct hs_reactor *r, int64_t timeout_ms);
};

extern const struct io io_by_uring, io_by_epoll;

/* 0 if io_by_uring works here, or a negative errno. */
int io_try_uring(void);

#endif

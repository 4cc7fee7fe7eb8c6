/* io.h - the completion-based I/O interface that io_uring.c and io_epoll.c implement.
 *
 * Each operation completes with a call to accept_done(), dial_done(), recv_done() or send_done().
 * That call comes from take(), or synchronously from scratch(), send(), connect() or
 * stop_receive(). Any completion may free the connection.
 */
#ifndef REACTOR_IO_H
#define REACTOR_IO_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/socket.h>
#include <sys/uio.h>

struct conn;
struct hs_reactor;

enum { IOV_MAX_N = 64 }; /* iovecs per send */

/* Storage for the arguments of one sendmsg(). */
struct scratch {
    struct msghdr msg;
    struct iovec iov[IOV_MAX_N];
};

struct io {
    /* Call on the reactor's thread. Returns 0 or a negative errno; call close() in either case. */
    int (*open)(struct hs_reactor *r);
    void (*close)(struct hs_reactor *r);

    /* These three start an operation, or return false if resources are short. Accepts and receives
     * repeat until a completion has `more` unset. connect() uses c->addr. */
    bool (*accept)(struct hs_reactor *r, uint32_t listener);
    bool (*connect)(struct hs_reactor *r, struct conn *c, socklen_t len);
    bool (*receive)(struct hs_reactor *r, struct conn *c);
    /* Reserves storage and queue space for the next send(). Returns NULL if there is none. */
    struct scratch *(*scratch)(struct hs_reactor *r);
    void (*send)(struct hs_reactor *r, struct conn *c, struct scratch *s, uint32_t n);
    /* Starts the queued sends now, instead of in wait(). */
    void (*submit)(struct hs_reactor *r);

    /* Leaves further connections in the queue of the listener. A completion may still follow. */
    void (*stop_accept)(struct hs_reactor *r, uint32_t listener);
    /* Cancels the receive, which completes with ECANCELED now or later. */
    void (*stop_receive)(struct hs_reactor *r, struct conn *c);
    /* Ends the pending operations of a socket after shutdown(). They may complete later. */
    void (*end)(struct hs_reactor *r, struct conn *c);

    void (*take)(struct hs_reactor *r);
    /* Blocks until an I/O event, hs_wake_post() or the timeout. A timeout of 0 only polls. */
    void (*wait)(struct hs_reactor *r, int64_t timeout_ms);
};

extern const struct io io_by_uring, io_by_epoll;

/* Sets r->io, and returns the result of its open(). */
int io_open(struct hs_reactor *r);

/* 0 if io_by_uring works here, or a negative errno. `step` names the last step. */
int io_try_uring(const char **step);

#endif

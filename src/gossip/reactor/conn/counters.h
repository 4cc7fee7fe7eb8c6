/* counters.h - the reactors' counters.
 *
 * Each reactor writes only its own set, and hs_net_counters() sums the sets. Names that end in
 * "_now" are gauges; all other values only increase.
 */
#ifndef REACTOR_COUNTERS_H
#define REACTOR_COUNTERS_H

#include <stdatomic.h>
#include <stdint.h>

#define NET_COUNTERS(X) \
    X(accepted)          /* connections accepted, bus and client */ \
    X(accept_errors)     /* accept() failed, for example with EMFILE */ \
    X(dialed)            /* outbound links that came up */ \
    X(dial_failed)       /* failed outbound connection attempts */ \
    X(closed)            /* connections closed, for whatever reason */ \
    X(frames)            /* whole, well-formed frames handed to the owner */ \
    X(bytes_in)          /* bytes received on all connections */ \
    X(bytes_copied)      /* received bytes copied to reassemble frames */ \
    X(bytes_out)         /* bytes sent on all connections */ \
    X(parked)            /* a bus link had to wait for the owner or for memory */ \
    X(enobufs)           /* a receive found no free buffer */ \
    X(rearmed)           /* receive operations started */ \
    X(links_over_limit)  /* closed: the send queue exceeded a limit */ \
    X(links_stalled)     /* closed: a send made no progress */ \
    X(links_slow_frame)  /* closed: a frame took too long to arrive */ \
    X(links_evicted)     /* closed: unfinished frame, and its memory was needed */ \
    X(conns_refused)     /* closed after accept(): no capacity left */ \
    X(conns_gone)        /* reset by the peer right after accept() */ \
    X(conns_silent)      /* closed to make room: never sent a frame */ \
    X(clients_refused)   /* refused: too many clients */ \
    X(clients_per_ip)    /* clients refused by the per-address limit */ \
    X(links_per_ip)      /* links refused by the per-address limit */ \
    X(clients_queued)    /* a client used up its time slice */ \
    X(clients_idle)      /* closed after the idle timeout */ \
    X(clients_over)      /* closed: reply buffer past its limit */ \
    X(clients_slow)      /* closed: exceeded a hard or soft output limit */ \
    X(clients_evicted)   /* closed because of maxmemory-clients */ \
    X(clients_missed)    /* closed at a gap in the messages */ \
    X(client_bytes_now)  /* memory that counts towards maxmemory-clients */ \
    X(tls_handshakes)    /* completed handshakes */ \
    X(tls_failed)        /* closed: bad or missing certificate, or a TLS protocol error */ \
    X(tls_slow)          /* closed: the handshake took too long */ \
    X(tls_long)          /* closed: the handshake had too many bytes */ \
    X(tls_evicted)       /* handshakes closed to make room for a new connection */ \
    X(tls_not_sender)    /* closed: the certificate lacks the sender's node ID */ \
    X(tls_refused)       /* closed: too many handshakes, or no memory */ \
    X(pubsub_dropped)    /* pub/sub messages dropped because a queue was full */ \
    X(pubsub_behind)     /* a link built up a pub/sub backlog */ \
    X(pubsub_stuck)      /* publishers stopped waiting for a stalled link */ \
    X(sends_stale)       /* sends discarded because the connection had closed */ \
    X(sqe_full)          /* the submission queue was full, submitted early */ \
    X(cq_overflow)       /* iterations in which the completion queue overflowed */ \
    X(submit_errors)     /* unexpected errors from io_uring_enter() or epoll_wait() */ \
    X(frame_bytes_now)   /* slab memory in use, including frames lent to the owner */ \
    X(unsent_now)        /* bytes that wait to be sent on bus links */ \
    X(buses_now)         /* open bus links */ \
    X(clients_now)       /* open client connections */ \
    X(links_lossy)       /* reset: the path to another zone lost packets */ \
    X(links_without_bbr) /* links to other zones for which the kernel refused BBR */ \
    X(read_pauses)       /* periods in which links with runs stayed unread */ \
    X(runs_unpaused)     /* runs on links beyond PAUSED_LINKS_MAX, which were read at once */

enum net_counter {
#define NET_COUNTER_ID(name) COUNT_##name,
    NET_COUNTERS(NET_COUNTER_ID)
#undef NET_COUNTER_ID
        COUNTERS_N
};

typedef _Atomic uint64_t net_count;

/* The writer is one thread, so no read-modify-write is needed. */
static inline void count_add(net_count *counts, enum net_counter c, uint64_t n)
{
    uint64_t v = atomic_load_explicit(&counts[c], memory_order_relaxed);

    atomic_store_explicit(&counts[c], v + n, memory_order_relaxed);
}

static inline void count_set(net_count *counts, enum net_counter c, uint64_t v)
{
    atomic_store_explicit(&counts[c], v, memory_order_relaxed);
}

#endif

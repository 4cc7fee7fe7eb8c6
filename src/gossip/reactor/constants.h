/* constants.h - the limits and intervals that several files of the reactor use.
 *
 * Heartbeats go first in every iteration. Deliveries then get 0.5 ms, and their sends 0.4 ms.
 * Events, replies, closes and changes of subscriptions get about 1 ms each. A single command is not
 * interrupted.
 *
 * What happens at each limit:
 * - Connections, in total and per address: the new connection is closed. A quarter of the bus
 *   connections is reserved for outbound links.
 * - Receive buffers and frame memory: reading stops until the owner returns memory. If unfinished
 *   frames block each other for a second, the link with the oldest frame is closed.
 * - Control messages queued on a link, and cluster-link-sendbuf-limit: the link is closed.
 * - Pub/sub queued on one link: further messages are dropped and counted, and the broadcast trees
 *   repair the gap.
 * - One client's time slice: the client goes to the back of the queue.
 * - 64 MiB of outdated topology replies per reactor: the readers of the oldest reply are closed.
 */
#ifndef REACTOR_CONSTANTS_H
#define REACTOR_CONSTANTS_H

enum {
    BUS_BUF = 64 * 1024,        /* bytes per link receive buffer; most frames fit uncopied */
    CLIENT_BUF = 64 * 1024,     /* bytes per client receive buffer; fits a PUBLISH pipeline */
    BUS_BUFS = 64,              /* receive buffers for links; a power of two */
    CLIENT_BUFS = 64,           /* a separate pool, so paused links cannot starve clients */
    LENT_MAX = 2048,            /* frames that the owner may keep in receive buffers */
    LENT_PART = 4,              /* small frames are copied once under 1/4 of buffers is free */
    FLIGHT_MAX = 256 * 1024,    /* a send takes no more queue entries beyond this many bytes */
    FRAMES_PER_TURN = 64,       /* frames per connection and loop iteration, for fairness */
    CLIENT_NS = 1000000,        /* one client's time slice */
    CLIENTS_NS = 2000000,       /* time per iteration for new input, and again for queued clients */
    PUBSUB_FLIGHT = 64 * 1024,  /* pub/sub bytes per send; more would delay control messages */
    OUT_PER_TURN = 4096,        /* entries taken from the `out` ring per iteration */
    BURST_MIN = 4,              /* heartbeats per iteration that count as a burst */
    NEWS_MAX = 16,              /* queued mesh updates that wake the owner despite batching */
    BATCH_MAX = 128,            /* heartbeats that are collected before the owner is woken */
    PORTION_BYTES = 100 * 1024, /* pushes for one send; more would leave the CPU's cache */
    PORTION_REFS = 64,         /* references for one send; more would take memory and save little */
    GATHER_BYTES = 256 * 1024, /* short pieces of one send to a client */
    ARRIVAL_SLOTS = 1024,      /* new clients for a busy reactor; further clients go elsewhere */
    IN_SLOTS = 4096,
    IN_REQUESTS_MAX = 1024, /* requests wait while the ring has this many entries; frames do not */
    OUT_SLOTS_MIN = 1024,   /* the `out` ring also has at least one slot per connection */
    NODES_PER_SLOT = 4,     /* send queue nodes per slot of the `out` ring */
    INPUT_BUFS_MAX = 4,     /* unprocessed buffers at which a connection stops receiving */
    KEPT_MAX = 32 * 1024,   /* input buffered while a client waits for the owner */
    WATCHED_MAX = 2 << 20,  /* the same, if the session must see the end of the input behind it */
    PENDING_GATE = 256,     /* length of `pending` at which new connections are refused */
    LISTENERS_MAX = 64,
    ACCEPT_BACKOFF_MS = 1000, /* pause in accepting when descriptors or memory run out */
    WAIT_MIN_MS = 250,        /* lower bound of an idle reactor's sleep */
    WAIT_TIMEOUT_PART = 8,    /* an idle reactor wakes this many times per node timeout */
    BLOCK_WAIT_MS = 100,      /* how long a large frame waits for the owner to free memory */
    RESERVE_MS = 1000,        /* how long an incomplete frame may block the slab's reserve */
    LOOK_AGAIN_MS = 5,        /* poll interval while waiting for the owner to free space */
    SLOW_FRAME_STALLS = 4,    /* time limit for receiving a frame, in stall timeouts */
    HANDSHAKES_MAX = 256,     /* concurrent TLS handshakes, about 50 KiB each */
    HANDSHAKE_YIELDS = 3,     /* iterations that go first after an expensive handshake step */
    HANDSHAKE_BYTES_MAX = 64 * 1024, /* input per handshake; fits a long certificate chain */
    SECURE_FLIGHT = 64 * 1024,       /* ciphertext per send, plus a record; a run may have more */
    FORGET_MS = 10 * 1000,           /* interval for returning unused memory to the kernel */
    TELL_MS = 1000,                  /* minimum interval of log lines that peers can trigger */
    DROPPERS_MAX = 64,               /* peers tracked to avoid logging their bad frames twice */
};

#endif

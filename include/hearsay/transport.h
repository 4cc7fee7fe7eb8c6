/* transport.h - one non-blocking connection to a server, with or without TLS.
 *
 * Guards, the monitor, agents and the blocking client (client.h) all connect through a transport.
 * The caller polls the descriptor for hs_transport_events().
 *
 *   CLOSED --dial--> CONNECTING --complete--> HANDSHAKING --read--> OPEN
 *
 * A plain connection skips HANDSHAKING. Output may be queued in any state, and leaves in OPEN.
 *
 * Threads: a transport belongs to one thread.
 * Errors:  functions that return int return a negative errno when the connection has failed. The
 *          state then stays as it was, until the caller closes the transport. -EPROTO means that
 *          TLS failed, and hs_tls_why() has the reason. -ECONNRESET means that the server ended
 *          the connection, and has_fin tells a close from a reset.
 */
#ifndef HEARSAY_TRANSPORT_H
#define HEARSAY_TRANSPORT_H

#include "hearsay/resp.h"
#include "hearsay/tls.h"

enum { HS_TRANSPORT_OUT_MAX = 4096 }; /* fits AUTH and the first requests, or one bus frame */

enum hs_transport_state {
    HS_TRANSPORT_CLOSED,
    HS_TRANSPORT_CONNECTING,
    HS_TRANSPORT_HANDSHAKING,
    HS_TRANSPORT_OPEN,
};

struct hs_transport {
    enum hs_transport_state state;
    int fd;       /* -1 in CLOSED */
    bool has_fin; /* the server closed the connection with FIN, not RST */
    struct hs_tls_session *tls;
    struct hs_reply_reader replies;
    uint8_t *in; /* with TLS: received ciphertext that is not decrypted yet */
    size_t in_off, in_n, out_n;
    uint8_t out[HS_TRANSPORT_OUT_MAX];
};

/* Where and how to connect. Every field but the address may be zero. */
struct hs_transport_conf {
    const char *ip; /* numeric */
    uint16_t port;
    const char *socket_path;    /* a Unix socket, instead of ip and port */
    struct hs_tls *tls;         /* if set, use TLS with the daemon's keys */
    struct ssl_ctx_st *tls_ctx; /* alternative to `tls`, from hs_remote_tls_create() */
    const char *sni;            /* TLS server name; only used with tls_ctx */
    const char *peer_name;      /* as for hs_tls_open_client(); only used with tls_ctx */
    const char *source_ip;
    bool has_small_segments; /* of HS_SMALL_SEGMENT bytes */
    uint16_t source_port;    /* several connections may share it; implies resets_on_close */
    int priority;            /* SO_PRIORITY */
    bool resets_on_close;    /* leaves no TIME_WAIT socket behind */
    int unacknowledged_ms;   /* the connection fails if sent bytes stay unacknowledged that long */
};

void hs_transport_init(struct hs_transport *c, size_t reply_max);
/* After an error, close the transport. */
int hs_transport_dial(struct hs_transport *c, const struct hs_transport_conf *to);
/* Ends the connection, but keeps the last reply valid. hs_transport_close() must follow. */
void hs_transport_disconnect(struct hs_transport *c);
/* Ends the connection and frees its memory. The transport may then dial again. */
void hs_transport_close(struct hs_transport *c);
/* For poll(). POLLOUT is set only while a writable socket would allow progress. */
short hs_transport_events(const struct hs_transport *c);
/* Finishes a connect. Call in state CONNECTING, after poll() has reported the socket. */
int hs_transport_complete(struct hs_transport *c);
uint16_t hs_transport_source_port(const struct hs_transport *c);
/* Whether the server's kernel has received everything that was sent. */
bool hs_transport_is_acknowledged(const struct hs_transport *c);

/* These queue output for hs_transport_flush(). The first requires that the output fits. */
void hs_transport_put(struct hs_transport *c, const void *p, size_t n);
/* False if the command does not fit, and then nothing is queued. */
bool hs_transport_args(struct hs_transport *c, const struct hs_arg *args, size_t args_n);
int hs_transport_flush(struct hs_transport *c);

/* The number of bytes received; 0 if none are ready. Also advances the TLS handshake. */
int hs_transport_read(struct hs_transport *c, void *p, size_t n);
/* 1: *reply is valid until the next call. 0: no complete reply yet. -EBADMSG: not RESP. */
int hs_transport_reply(struct hs_transport *c, struct hs_reply *reply);

#endif

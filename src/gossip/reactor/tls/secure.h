/* secure.h - TLS on a connection. */
#ifndef REACTOR_SECURE_H
#define REACTOR_SECURE_H

#include "conn/conn.h"

#include "hearsay/handshake_order.h"
#include "hearsay/keyring.h"
#include "hearsay/tls.h"
#include "hearsay/wire.h"

/* A connection's TLS state. `plain` points to unprocessed plaintext, which is in the reactor's
 * scratch buffer, or in `left` while the connection is paused. */
struct secure {
    struct hs_tls_session *tls;
    char ip[HS_IP_LEN]; /* the peer's address, saved for logging after a disconnect */
    uint16_t port;
    const uint8_t *plain;
    uint8_t *left;       /* heap copy of unprocessed plaintext, or NULL */
    int64_t answered_ms; /* when this node last produced a handshake message */
    uint8_t *hello;      /* heap copy of the peer's first message, until its step */
    uint32_t plain_n, hello_n;
    uint32_t handshake_bytes;  /* bytes received during the handshake */
    uint8_t sender[HS_ID_LEN]; /* the node ID last verified against the certificate */
    bool verified;             /* `sender` has a verified node ID */
    bool has_answered;         /* this node has produced a handshake message */
    uint8_t stage;             /* enum hs_handshake_stage */
};

/* Creates the TLS state. Returns false if out of memory. */
bool secure_open(struct hs_reactor *r, struct conn *c, enum hs_tls_side side);
void secure_log_failure(struct hs_reactor *r, struct conn *c, const char *why);
void secure_fail(struct hs_reactor *r, struct conn *c);
/* Returns the next plaintext, or NULL if there is none. A TLS error closes c. */
const uint8_t *secure_input(struct hs_reactor *r, struct conn *c, size_t *n);
bool secure_has_input(const struct conn *c);
void secure_used(struct conn *c, size_t n);
/* Checks the frame's sender against the certificate. On a mismatch, closes c and returns false. */
bool secure_is_sender(struct hs_reactor *r, struct conn *c, const struct hs_view *v);
/* Saves unprocessed plaintext. Call before the reactor serves another connection. */
void secure_keep(struct hs_reactor *r, struct conn *c);
/* Sends the output of a link or of a handshake. */
void secure_flush(struct hs_reactor *r, struct conn *c);

/* handshakes.c */
/* Starts a handshake. At the handshake limit or if out of memory, closes c. */
void handshakes_open(struct hs_reactor *r, struct conn *c, enum hs_tls_side side);
/* The inbound handshake whose eviction wastes the least work, or NULL. */
struct conn *handshakes_cheapest_inbound(struct hs_reactor *r);
/* Queues a handshake that has received bytes, or has reached the end of its input. */
void handshakes_input(struct hs_reactor *r, struct conn *c);
/* Closes overdue handshakes, and takes steps for up to a millisecond. */
void handshakes_serve(struct hs_reactor *r);
int64_t handshakes_idle_ms(struct hs_reactor *r);

/* revocation.c */
/* Closes c and returns true if the trust that admitted its peer has been withdrawn. */
bool revoke_if_untrusted(struct hs_reactor *r, struct conn *c);
void revoke_links(struct hs_reactor *r);

#endif

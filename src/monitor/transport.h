/* transport.h - one non-blocking connection to a server, with or without TLS.
 *
 * Functions that return int return a negative errno when the connection has failed. -EPROTO means
 * that TLS failed, and hs_tls_why() has the reason.
 */
#ifndef HEARSAY_MONITOR_TRANSPORT_H
#define HEARSAY_MONITOR_TRANSPORT_H

#include "hearsay/resp.h"
#include "hearsay/tls.h"

enum { TRANSPORT_OUT_MAX = 4096 }; /* a login with all first requests, or one bus frame */

struct transport {
    int fd; /* -1: closed */
    bool is_connected, is_secured;
    struct hs_tls_session *tls;
    struct hs_reply_reader replies;
    size_t out_n, in_off, in_n;
    uint8_t out[TRANSPORT_OUT_MAX];
    uint8_t in[HS_TLS_RECORD_MAX]; /* ciphertext that is not decrypted yet */
};

void transport_init(struct transport *c, size_t reply_max);
/* tls may be NULL, and source_ip "". */
int transport_dial(struct transport *c, const char *ip, uint16_t port, struct hs_tls *tls,
                   const char *source_ip);
void transport_close(struct transport *c);
/* For poll(). */
short transport_events(const struct transport *c);
/* After poll() reported a connection that is not connected yet. */
int transport_complete(struct transport *c);
/* Queues a command for transport_flush(). */
void transport_command(struct transport *c, const char *const *words, size_t words_n);
int transport_flush(struct transport *c);
/* 1: *reply is valid until the next call. 0: no complete reply yet. -EBADMSG: not RESP. */
int transport_reply(struct transport *c, struct hs_reply *reply);

#endif

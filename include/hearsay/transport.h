/* transport.h - one non-blocking RESP connection, with or without TLS.
 *
 * Threads: a transport belongs to one thread.
 * Errors:  functions that return int return a negative errno when the connection has failed.
 *          -EPROTO means that TLS failed, and hs_tls_why() has the reason.
 */
#ifndef HEARSAY_TRANSPORT_H
#define HEARSAY_TRANSPORT_H

#include "hearsay/resp.h"
#include "hearsay/tls.h"

enum { HS_TRANSPORT_OUT_MAX = 4096 }; /* a login with all first requests, or one bus frame */

struct hs_transport {
    int fd; /* -1: closed */
    bool is_connected, is_secured;
    struct hs_tls_session *tls;
    struct hs_reply_reader replies;
    size_t out_n, in_off, in_n;
    uint8_t out[HS_TRANSPORT_OUT_MAX];
    uint8_t in[HS_TLS_RECORD_MAX]; /* ciphertext that is not decrypted yet */
};

void hs_transport_init(struct hs_transport *c, size_t reply_max);
/* tls may be NULL, source_ip "" and source_port 0. Several connections may share a source port. */
int hs_transport_dial(struct hs_transport *c, const char *ip, uint16_t port, struct hs_tls *tls,
                      const char *source_ip, uint16_t source_port);
void hs_transport_close(struct hs_transport *c);
/* For poll(). */
short hs_transport_events(const struct hs_transport *c);
/* After poll() reported a connection that is not connected yet. */
int hs_transport_complete(struct hs_transport *c);
/* Queues a command for hs_transport_flush(). */
void hs_transport_command(struct hs_transport *c, const char *const *words, size_t words_n);
/* The same. False if the command does not fit, and then nothing is queued. */
bool hs_transport_args(struct hs_transport *c, const struct hs_arg *args, size_t args_n);
int hs_transport_flush(struct hs_transport *c);
/* 1: *reply is valid until the next call. 0: no complete reply yet. -EBADMSG: not RESP. */
int hs_transport_reply(struct hs_transport *c, struct hs_reply *reply);

#endif

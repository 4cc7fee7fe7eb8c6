/* channel.h - authenticated requests between guards and agents, over the client port.
 *
 *     HEARSAY GUARD HELLO ASKER NONCE        ->  NONCE
 *     HEARSAY GUARD SIGNED SIGNATURE TEXT    ->  SIGNATURE and TEXT, as one string
 *
 * A signature is HMAC-SHA256, keyed with requirepass, over both node IDs, both nonces of the
 * connection, the direction, the sequence number and the text. A message is therefore valid once,
 * on one connection, in one direction, between one pair of nodes. No secret is sent.
 *
 * Without requirepass the key is "". There is no handshake then, and nothing is signed:
 *
 *     HEARSAY GUARD LEASE TEXT               ->  TEXT
 *
 * Threads: a channel belongs to the thread that holds its connection. This module does no I/O.
 */
#ifndef HEARSAY_CHANNEL_H
#define HEARSAY_CHANNEL_H

#include "hearsay/lease.h"
#include "hearsay/resp.h"
#include "hearsay/wire.h"

enum {
    HS_CHANNEL_NONCE_LEN = 32,
    HS_CHANNEL_SIGNATURE_LEN = 64,
    HS_CHANNEL_TEXT_LEN = 1280, /* the longest request or reply, with its terminator */
    HS_CHANNEL_COMMAND_ARGS = 5,
};

/* The state of one connection. Zero it when the connection is established. */
struct hs_channel {
    bool is_open; /* the handshake is complete */
    struct hs_node_id asker, answerer;
    char nonces[2][HS_CHANNEL_NONCE_LEN]; /* the asker's, the answerer's */
    uint64_t requests_n, replies_n;
};

/* OpenSSL reads its configuration file on first use. This makes it do so now. */
void hs_channel_prepare(void);

/* ---- the side that connects ---- */

/* A command to send. The arguments point into this struct, the channel and the text. */
struct hs_channel_command {
    struct hs_arg args[HS_CHANNEL_COMMAND_ARGS];
    size_t args_n;
    char signature[HS_CHANNEL_SIGNATURE_LEN];
};

/* Starts the handshake. Call it only with a key. False: the kernel has no entropy yet. */
bool hs_channel_hello(struct hs_channel *ch, const struct hs_node_id *self,
                      const struct hs_node_id *peer, struct hs_channel_command *out);
/* Completes the handshake with the reply to HELLO. False: the peer refused. The error NOKEY means
 * that the peer has no requirepass, and ERR that it is neither a guard nor an agent. */
bool hs_channel_open(struct hs_channel *ch, const struct hs_reply *reply);
/* Uses up a sequence number, so the caller must send the command or close the connection.
 * False: there is a key and the channel is not open, or the text is too long. */
bool hs_channel_request(struct hs_channel *ch, const char *key, struct hs_arg text,
                        struct hs_channel_command *out);

enum hs_channel_result {
    HS_CHANNEL_OK,
    HS_CHANNEL_UNSERVED, /* the error ERR: the peer does not serve this kind of request */
    HS_CHANNEL_REFUSED,  /* any other error, or an invalid signature: the keys differ */
};

/* Call it for the reply to every request, in order. *text points into the reply. */
enum hs_channel_result hs_channel_reply(struct hs_channel *ch, const char *key,
                                        const struct hs_reply *reply, struct hs_arg *text);

/* ---- the side that accepts ---- */

/* Answers HELLO; the reply is ch->nonces[1]. False: invalid arguments. */
bool hs_channel_accept(struct hs_channel *ch, const struct hs_node_id *self,
                       const struct hs_arg *asker, const struct hs_arg *nonce);
/* Checks the next signed request. The caller must check that the text names ch->asker. */
bool hs_channel_verify(struct hs_channel *ch, const char *key, const struct hs_arg *signature,
                       struct hs_arg text);
/* Signs the reply to the request that was verified last. False: the text is too long. */
bool hs_channel_sign(const struct hs_channel *ch, const char *key, struct hs_arg text,
                     char out[HS_CHANNEL_SIGNATURE_LEN]);

/* ---- lease messages ---- */

/* Passes a request to the agent in this process, from any thread. False: it is not served. */
typedef bool hs_channel_witness(void *ctx, const struct hs_lease_request *q,
                                struct hs_lease_reply *out);

/* These encode a message as NUL-terminated text in `out`, and return that text. */
struct hs_arg hs_channel_put_request(const struct hs_lease_request *q,
                                     char out[HS_CHANNEL_TEXT_LEN]);
struct hs_arg hs_channel_put_reply(const struct hs_lease_reply *r, char out[HS_CHANNEL_TEXT_LEN]);
/* False: the text is not such a message, or a count or a name is out of range. The caller must
 * check that `from` is the peer. */
bool hs_channel_get_request(struct hs_arg text, struct hs_lease_request *out);
bool hs_channel_get_reply(struct hs_arg text, struct hs_lease_reply *out);

#endif

/* client.h - a small blocking RESP client with a deadline on every operation.
 *
 * For tools and for the daemon's start-up threads. Event loops use transport.h
 * directly. The prefix is hs_remote, because hs_client names the server's side in net.h.
 *
 * Threads: a struct hs_remote belongs to one thread. A TLS context may be shared.
 * Errors:  0 or a negative errno, and a description in r->error. After an error, close the
 *          connection. An error reply from the server is a reply, not an error.
 * Memory:  one reply buffer per connection, of at most reply_max bytes.
 */
#ifndef HEARSAY_CLIENT_H
#define HEARSAY_CLIENT_H

#include "hearsay/base.h"
#include "hearsay/transport.h"

#include <stdatomic.h>

struct hs_remote_tls_conf {
    const char *ca_file, *ca_dir; /* both NULL: the system's authorities */
    const char *cert_file, *key_file;
    const char *key_password; /* NULL or "" for none; the terminal is never prompted */
    const char *peer_names;   /* NULL, or as in tls-expected-peer-name */
    bool is_insecure;         /* do not verify the server's certificate */
};

/* The context verifies the certificate chain. NULL on failure, with the reason in why. */
struct ssl_ctx_st *hs_remote_tls_create(const struct hs_remote_tls_conf *conf, char *why,
                                        size_t why_n);
void hs_remote_tls_destroy(struct ssl_ctx_st *tls);
/* The name that the certificate of the server at `host` must have, or NULL. The system's
 * authorities sign for anybody, so with them a chain proves nothing without a name. A CA that the
 * user has named needs no name, as in redis-cli. */
const char *hs_remote_tls_peer_name(const struct hs_remote_tls_conf *conf, const char *host,
                                    const char *sni);

struct hs_remote_conf {
    const char *host; /* a name or a numeric address; each resolved address is tried in turn */
    uint16_t port;
    const char *socket_path; /* a Unix socket, instead of host and port */
    struct ssl_ctx_st *tls;  /* NULL: plain text */
    const char *source_ip;   /* NULL or "": any */
    bool has_small_segments; /* of HS_SMALL_SEGMENT bytes */
    const char *sni;         /* may be NULL */
    const char *peer_name;   /* from hs_remote_tls_peer_name(), or NULL */
    int64_t connect_ms;      /* connect timeout per address; also the TLS handshake timeout */
    int64_t handshake_ms;    /* TLS handshake timeout, if longer than connect_ms */
    int64_t reply_ms;        /* timeout of each call, read or write */
    size_t reply_max;        /* a longer reply is returned with is_cut */
    const atomic_bool *stop; /* ends any wait within 50 ms, with -ECANCELED; may be NULL */
};

struct hs_remote {
    bool was_accepted; /* the TCP connection came up, even if TLS failed */
    struct hs_transport conn;
    int64_t reply_ms; /* may be changed between operations */
    int64_t until_ms; /* deadline of the current operation, on the monotonic clock */
    const atomic_bool *stop;
    char error[200];
};

/* Name resolution is limited by the resolver's own timeouts; its failure is -ENXIO. A failed
 * connection is left closed. */
int hs_remote_open(struct hs_remote *r, const struct hs_remote_conf *conf);
/* May be called again, and after a failed open. Keeps r->error. */
void hs_remote_close(struct hs_remote *r);

/* Sends a command and waits for the next reply, which is valid until the next operation.
 * -ETIMEDOUT, -ECONNRESET if the server closed the connection, -EPROTO if it does not speak RESP
 * or TLS failed. */
int hs_remote_call(struct hs_remote *r, const char *const *words, size_t words_n,
                   struct hs_reply *reply);
#define HS_REMOTE_CALL(r, reply, ...) \
    hs_remote_call(r, (const char *const[]){__VA_ARGS__}, \
                   sizeof((const char *const[]){__VA_ARGS__}) / sizeof(const char *), reply)
/* Waits for a further reply, such as a subscriber's message. -ETIMEDOUT leaves the connection
 * usable. */
int hs_remote_receive(struct hs_remote *r, struct hs_reply *reply);
/* AUTH; user may be NULL or "". The caller inspects the reply. */
int hs_remote_auth(struct hs_remote *r, const char *user, const char *password,
                   struct hs_reply *reply);

/* Exactly n raw bytes. Do not mix hs_remote_read() with replies on one connection. */
int hs_remote_write(struct hs_remote *r, const void *p, size_t n);
int hs_remote_read(struct hs_remote *r, void *p, size_t n);

#endif

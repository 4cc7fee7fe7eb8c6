/* tls.h - non-blocking TLS over memory buffers. The caller does the socket I/O.
 *
 * New keys are loaded and validated as a set, and then swapped in. Open sessions keep their keys,
 * and hs_tls_is_revoked() finds those whose peer the new keys no longer trust.
 * A certificate's dates never fail a load, because the clock may be wrong or may catch up.
 *
 * Threads: any thread may use a struct hs_tls. A session, or keys that are not adopted yet, belong
 *          to one thread at a time.
 * Memory:  a session buffers one input record and HS_TLS_OUT_MAX output bytes, freed when idle.
 * Errors:  sentences that name the file or the peer's fault.
 */
#ifndef HEARSAY_TLS_H
#define HEARSAY_TLS_H

#include "hearsay/base.h"

struct hs_conf;
struct ssl_ctx_st;
struct ssl_st;
struct hs_tls;         /* the active keys */
struct hs_tls_keys;    /* validated keys that are not active yet */
struct hs_tls_session; /* one connection */

enum {
    HS_TLS_RECORD_MAX = 16384,    /* plaintext of one record */
    HS_TLS_OUT_MAX = 1024 * 1024, /* buffered ciphertext; more fails the session */
    HS_TLS_WHY_LEN = 256,
    HS_TLS_IP_LEN = 64,
    HS_TLS_REFUSALS_MAX = 32, /* the oldest entry is evicted */
};

/* ---- keys ---- */

/* Reads all files that the tls-* directives name, and checks the certificates as peers would. On
 * failure, returns NULL and sets `why`. */
struct hs_tls_keys *hs_tls_load(const struct hs_conf *conf, char *why, size_t why_n);
/* The same, but also returns keys that peers would refuse. hs_tls_review() replaces those. */
struct hs_tls_keys *hs_tls_load_any(const struct hs_conf *conf, char *why, size_t why_n);
void hs_tls_keys_free(struct hs_tls_keys *k);
/* Why peers would refuse the certificates at any time, or "". */
const char *hs_tls_keys_role_fault(const struct hs_tls_keys *k);
/* Why the certificates were not valid at the time of the load, or "". */
const char *hs_tls_keys_date_fault(const struct hs_tls_keys *k);
/* Whether that fault is an expiry, which waiting does not cure. */
bool hs_tls_keys_have_expired(const struct hs_tls_keys *k);
/* A non-fatal problem, such as a world-readable key, or "". */
const char *hs_tls_keys_warning(const struct hs_tls_keys *k);

/* Makes the context's sessions accept only peers with one of these space-separated DNS names or IP
 * addresses; "" accepts any. Call it once. Returns false if out of memory. */
bool hs_tls_expect_names(struct ssl_ctx_st *ctx, const char *names);

/* Creates a context without keys. Returns NULL if out of memory. */
struct hs_tls *hs_tls_create(void);
void hs_tls_destroy(struct hs_tls *t);
/* Takes ownership of the keys, and uses them for new sessions. Keys that are outside their dates do
 * not replace valid keys: they wait for hs_tls_review(), and the result is false. */
bool hs_tls_adopt(struct hs_tls *t, struct hs_tls_keys *k);
/* While the active keys are unfit or outside their dates, or others wait, reads the files on a
 * background thread. Returns true when it has adopted valid keys. One thread calls it regularly,
 * and again by *next_at. */
bool hs_tls_review(struct hs_tls *t, hs_mono now, hs_mono *next_at);
/* Rereads the files of the newest keys. hs_tls_adopt() discards the result if other keys were
 * adopted meanwhile. */
struct hs_tls_keys *hs_tls_load_again(struct hs_tls *t, char *why, size_t why_n);

/* How often the active keys have been replaced. Takes no lock. */
uint32_t hs_tls_replacements(const struct hs_tls *t);

/* When all certificates of the active keys are valid, in Unix seconds. Both 0 without keys. */
struct hs_tls_dates {
    int64_t start_s, end_s;
    bool has_waiting; /* see hs_tls_adopt() */
    bool is_unfit;    /* see hs_tls_keys_role_fault() */
};
struct hs_tls_dates hs_tls_active_dates(struct hs_tls *t);

/* The CPU time that a handshake on the bus costs each end, measured on this thread: with the active
 * certificates, or with a shared key if `t` is NULL. Returns 0 if the handshake fails. */
int64_t hs_tls_handshake_us(struct hs_tls *t);

/* ---- loading keys on a background thread ---- */

enum { HS_TLS_LOAD_WHY_LEN = 512 };

struct hs_tls_loader;
struct hs_tls_loader *hs_tls_loader_create(void); /* NULL: no memory */
/* Does not wait for a read that hangs. */
void hs_tls_loader_destroy(struct hs_tls_loader *l);
/* Starts a load. The loader thread then calls done(ctx), which may only wake another thread.
 * Returns 0, -EBUSY if a load is running or uncollected, or the error from creating the thread. */
int hs_tls_loader_begin(struct hs_tls_loader *l, const struct hs_conf *conf,
                        void (*done)(void *ctx), void *ctx);
/* Returns true once per finished load, with *keys set, or with *keys NULL and `why` set. */
bool hs_tls_loader_take(struct hs_tls_loader *l, struct hs_tls_keys **keys, char *why,
                        size_t why_n);
/* Abandons the load. On return, done() has either finished or will never be called. */
void hs_tls_loader_forget(struct hs_tls_loader *l);

/* ---- failed handshakes ---- */

/* A bus peer whose handshake failed: a certificate was rejected, or the peer has no TLS. */
struct hs_tls_refusal {
    char ip[HS_TLS_IP_LEN];
    uint16_t port;   /* the peer's port if outbound; 0 if inbound */
    uint32_t times;  /* consecutive failures without a long gap */
    int64_t last_ms; /* monotonic */
    char why[HS_TLS_WHY_LEN];
};

/* Records a failed handshake. Thread-safe. */
void hs_tls_refused(struct hs_tls *t, const char *ip, uint16_t port, const char *why, hs_mono now);
uint32_t hs_tls_refusals(struct hs_tls *t, struct hs_tls_refusal out[HS_TLS_REFUSALS_MAX]);

/* ---- sessions ---- */

enum hs_tls_side {
    HS_TLS_CLIENT_PORT, /* server; tls-auth-clients controls client certificates */
    HS_TLS_BUS_IN,      /* server; requires a client certificate */
    HS_TLS_BUS_OUT,     /* client */
};

enum hs_tls_result {
    HS_TLS_OK,     /* the handshake is over, or there is plaintext */
    HS_TLS_MORE,   /* more ciphertext is needed */
    HS_TLS_CLOSED, /* the peer sent close_notify */
    HS_TLS_FAILED, /* see hs_tls_why(); send the pending alert, then close */
};

/* NULL: no keys, or no memory. */
struct hs_tls_session *hs_tls_open(struct hs_tls *t, enum hs_tls_side side);
/* A session with the caller's client context. The server's certificate must have peer_name, which
 * must stay valid during the handshake. sni and peer_name may be NULL. NULL: no memory. */
struct hs_tls_session *hs_tls_open_client(struct ssl_ctx_st *ctx, const char *sni,
                                          const char *peer_name);
/* Gives OpenSSL's session to the caller, bound to the socket. NULL: no memory. Close s either way.
 */
struct ssl_st *hs_tls_release(struct hs_tls_session *s, int fd);
void hs_tls_close(struct hs_tls_session *s);
/* Advances the handshake, and sets *used to the bytes consumed. n may be 0 in the first call. */
enum hs_tls_result hs_tls_handshake(struct hs_tls_session *s, const uint8_t *in, size_t n,
                                    size_t *used);
/* Decrypts after the handshake. Consumes *used input bytes and writes *got plaintext bytes. */
enum hs_tls_result hs_tls_read(struct hs_tls_session *s, const uint8_t *in, size_t n, size_t *used,
                               uint8_t *out, size_t out_n, size_t *got);
/* Prepares for about n bytes of output, which then need no copy as they grow. */
void hs_tls_reserve(struct hs_tls_session *s, size_t n);
/* Encrypts all n <= HS_TLS_RECORD_MAX bytes. Returns false if the session has failed. */
bool hs_tls_write(struct hs_tls_session *s, const uint8_t *p, size_t n);
/* Queues close_notify, at most once. */
void hs_tls_goodbye(struct hs_tls_session *s);
/* The number of ciphertext bytes that are queued or being sent. */
size_t hs_tls_pending(const struct hs_tls_session *s);
/* The next bytes to send, valid until hs_tls_sent() or hs_tls_close(). */
const uint8_t *hs_tls_flight(struct hs_tls_session *s, size_t *n);
void hs_tls_sent(struct hs_tls_session *s, size_t n);
const char *hs_tls_why(const struct hs_tls_session *s);
/* Whether the active keys have dropped the CA or the name by which the peer was accepted. The
 * session has then failed. Always false during the handshake. Costs one comparison unless the keys
 * were replaced since the last call. */
bool hs_tls_is_revoked(struct hs_tls_session *s);
/* After HS_TLS_FAILED with a shared key: whether both ends were this process. */
bool hs_tls_reached_self(const struct hs_tls_session *s);
/* Whether the peer's certificate holds this name: as its CN or as a DNS name. */
bool hs_tls_peer_is(const struct hs_tls_session *s, const char *name, size_t n);

#endif

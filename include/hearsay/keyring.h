/* keyring.h - the shared keys of the bus, as TLS 1.3 external pre-shared keys.
 *
 * Threads: any thread may use a keyring. One thread at a time loads it.
 * Errors:  a sentence that names the file and the line, and never quotes a key.
 * Memory:  the keyring outlives its sessions.
 */
#ifndef HEARSAY_KEYRING_H
#define HEARSAY_KEYRING_H

#include "hearsay/tls.h"
#include "hearsay/wire.h"

struct hs_keyring;

enum { HS_KEY_TEXT_LEN = 96 };

/* Writes a new random key as text, without a newline. False if OpenSSL has no entropy. */
bool hs_key_generate(char text[HS_KEY_TEXT_LEN]);

/* NULL: no memory. The keyring is empty until it is loaded. */
struct hs_keyring *hs_keyring_create(void);
void hs_keyring_destroy(struct hs_keyring *k);
/* Replaces all keys by those in the file. On failure the old keys stay. */
bool hs_keyring_load(struct hs_keyring *k, const char *path, char *why, size_t why_n);
struct hs_key_ids hs_keyring_ids(struct hs_keyring *k);
/* Draws a new nonce, so that a clone of this process no longer looks like a reflection. The bytes
 * must differ between clones. The caller abandons its unfinished outbound handshakes. */
void hs_keyring_renew(struct hs_keyring *k, const void *unique, size_t n);

/* Opens a TLS session for a bus link. Returns NULL if out of memory. */
struct hs_tls_session *hs_keyring_open(struct hs_keyring *k, bool is_outbound);
/* A client context for anonymous PINGs. Unlike a link, such a probe may reach this process. */
struct ssl_ctx_st *hs_keyring_probe(struct hs_keyring *k);

/* How many loads have removed a key. Takes no lock. */
uint32_t hs_keyring_removals(const struct hs_keyring *k);
/* Whether the session uses a key that has been removed. */
bool hs_keyring_is_revoked(struct hs_keyring *k, const struct hs_tls_session *s);

#endif

/* session.h - the state of one connection's TLS, which session.c and outcome.c share. */
#ifndef HEARSAY_TLS_SESSION_H
#define HEARSAY_TLS_SESSION_H

#include "tls_int.h"

struct buffer {
    uint8_t *bytes;
    size_t len, cap;
};

struct hs_tls_session {
    SSL *ssl;
    struct hs_tls *opened_by; /* NULL unless hs_tls_open() has opened the session */
    enum hs_tls_side side;
    uint32_t checked_n;    /* hs_tls_replacements() when the peer was last trusted */
    const char *peer_name; /* see hs_tls_open_client() */
    const uint8_t *in;     /* of the call that is under way */
    size_t in_n;
    struct buffer out, fly;
    size_t fly_off;
    bool failed, said_goodbye;
    enum tls_key_outcome key_outcome;
    const _Atomic uint64_t *reflected; /* see tls_session_set_reflected() */
    uint32_t key_id;
    char subject[96]; /* of a certificate that was refused */
    char why[HS_TLS_WHY_LEN];
};

bool tls_needs_key(const struct hs_tls_session *s);
/* Writes the reason for OpenSSL's last error to s->why. */
void tls_explain(struct hs_tls_session *s);

#endif

/* tls_ends.h - keys in a directory of their own, and two ends with a wire between them that
 * carries as many bytes at a time as a test wants. */
#ifndef TLS_ENDS_H
#define TLS_ENDS_H

#include "hs_certs.h"
#include "hs_test.h"

#include "tls_int.h"

#include <openssl/err.h>
#include <stdlib.h>
#include <unistd.h>

static char dir[64];
static struct hs_conf conf;
static struct hs_tls *tls;
static char why[512];

static inline void path_to(char *to, const char *file)
{
    snprintf(to, HS_PATH_MAX, "%s/%s", dir, file);
}

static inline void use(struct hs_conf *c, const char *name)
{
    char file[64];
    snprintf(file, sizeof(file), "%s.crt", name);
    path_to(c->tls_cert_file, file);
    snprintf(file, sizeof(file), "%s.key", name);
    path_to(c->tls_key_file, file);
}

static inline struct hs_tls *with_keys(const struct hs_conf *c)
{
    struct hs_tls *t = hs_tls_create();
    struct hs_tls_keys *k = hs_tls_load(c, why, sizeof(why));
    ck_assert_msg(k != NULL, "%s", why);
    hs_tls_adopt(t, k);
    return t;
}

static inline void setup(void)
{
    snprintf(dir, sizeof(dir), "/tmp/check_tls.XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(dir));
    certs_write(dir);
    conf =
        (struct hs_conf){.tls_cluster = true, .tls_port = 1, .tls_auth_clients = HS_TLS_AUTH_YES};
    use(&conf, "node");
    path_to(conf.tls_ca_cert_file, "ca.crt");
    tls = with_keys(&conf);
}

static inline void teardown(void)
{
    char command[128];
    hs_tls_destroy(tls);
    snprintf(command, sizeof(command), "rm -r %s", dir);
    ck_assert_int_eq(system(command), 0);
}

/* ---- two ends, and a wire that carries `step` bytes at a time ---- */

struct end {
    struct hs_tls_session *s;
    enum hs_tls_result state; /* of the handshake */
    uint8_t got[200000];
    size_t got_n;
};

static struct end a, b; /* a dials */

static inline void open_ends(struct hs_tls *ta, struct hs_tls *tb)
{
    a = (struct end){.s = hs_tls_open(ta, HS_TLS_BUS_OUT), .state = HS_TLS_MORE};
    b = (struct end){.s = hs_tls_open(tb, HS_TLS_BUS_IN), .state = HS_TLS_MORE};
    ck_assert(a.s != NULL && b.s != NULL);
}

static inline void close_ends(void)
{
    hs_tls_close(a.s);
    hs_tls_close(b.s);
}

static inline void take(struct end *to, const uint8_t *p, size_t n)
{
    size_t used = 0, got;
    while (to->state == HS_TLS_MORE) {
        to->state = hs_tls_handshake(to->s, p, n, &used);
        p = used > 0 ? p + used : p; /* NULL for none */
        n -= used;
        if (n == 0)
            break;
    }
    while (n > 0 && to->state == HS_TLS_OK) {
        enum hs_tls_result r =
            hs_tls_read(to->s, p, n, &used, to->got + to->got_n, sizeof(to->got) - to->got_n, &got);
        to->got_n += got;
        p += used;
        n -= used;
        if (r == HS_TLS_CLOSED || r == HS_TLS_FAILED)
            to->state = r;
    }
}

/* True if something moved. */
static inline bool carry(struct end *from, struct end *to, size_t step)
{
    size_t n;
    const uint8_t *p = hs_tls_flight(from->s, &n);
    if (p == NULL)
        return false;
    uint8_t piece[4096];
    n = n < step ? n : step;
    n = n < sizeof(piece) ? n : sizeof(piece);
    memcpy(piece, p, n);
    hs_tls_sent(from->s, n);
    take(to, piece, n);
    return true;
}

static inline void run(size_t step)
{
    while (carry(&a, &b, step) || carry(&b, &a, step))
        ;
}

static inline void shake(size_t step)
{
    take(&a, NULL, 0);
    run(step);
}

static inline void shake_well(void)
{
    shake(4096);
    ck_assert_msg(a.state == HS_TLS_OK, "%s", hs_tls_why(a.s));
    ck_assert_msg(b.state == HS_TLS_OK, "%s", hs_tls_why(b.s));
}

#endif

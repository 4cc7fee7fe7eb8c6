/* cost.c - handshakes in memory, and their CPU time with this host's OpenSSL configuration. */
#include "tls_int.h"

enum { ROUNDS = 5, FLIGHTS_MAX = 4 };

/* Hands the output of `from` to `to`. */
static enum hs_tls_result pass(struct hs_tls_session *from, struct hs_tls_session *to)
{
    size_t n = 0, used;
    const uint8_t *flight = hs_tls_flight(from, &n);
    enum hs_tls_result result = hs_tls_handshake(to, flight, flight == NULL ? 0 : n, &used);

    if (flight != NULL)
        hs_tls_sent(from, n);
    return result;
}

bool tls_shake(struct hs_tls_session *client, struct hs_tls_session *server)
{
    enum hs_tls_result result = client != NULL && server != NULL ? HS_TLS_MORE : HS_TLS_FAILED;

    for (int k = 0; k < FLIGHTS_MAX && result == HS_TLS_MORE; k++)
        result = pass(server, client) == HS_TLS_FAILED ? HS_TLS_FAILED : pass(client, server);
    return result == HS_TLS_OK;
}

/* Closes both sessions. Returns the time per end, or 0 if the handshake fails. */
static int64_t shake_us(struct hs_tls_session *client, struct hs_tls_session *server)
{
    int64_t began_ns = hs_clock_cpu_ns();
    bool ok = tls_shake(client, server);

    hs_tls_close(client);
    hs_tls_close(server);
    return ok ? hs_max((hs_clock_cpu_ns() - began_ns) / 2000, 1) : 0;
}

int64_t hs_tls_handshake_us(struct hs_tls *t)
{
    struct hs_keyring *k = t == NULL ? tls_keyring_of_one() : NULL;
    int64_t least_us = INT64_MAX;

    if (t == NULL && k == NULL)
        return 0;
    for (int round = 0; round < ROUNDS; round++) {
        struct hs_tls_session *client = k != NULL
                                            ? tls_session_open(SSL_new(hs_keyring_probe(k)), true)
                                            : hs_tls_open(t, HS_TLS_BUS_OUT);
        struct hs_tls_session *server =
            k != NULL ? hs_keyring_open(k, false) : hs_tls_open(t, HS_TLS_BUS_IN);

        least_us = hs_min(least_us, shake_us(client, server));
    }
    hs_keyring_destroy(k);
    return least_us;
}

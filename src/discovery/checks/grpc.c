/* grpc.c - the two messages of gRPC's health check, grpc.health.v1.Health/Check.
 *
 * A message follows a byte that flags compression and four bytes of length. The request has the
 * service's name as field 1, and the reply has the status as field 1.
 */
#include "checks_int.h"

enum {
    PREFIX_N = 5,
    TAG_SERVICE = 0x0a, /* field 1, with a length */
    TAG_STATUS = 0x08,  /* field 1, a number */
    VARINT_MORE = 0x80,
    VARINT_BITS = 7,
    SERVING = 1,
    STATUS_UNIMPLEMENTED = 12,
};

size_t grpc_request(const char *service, uint8_t out[GRPC_REQUEST_MAX])
{
    size_t name_n = strlen(service), n = PREFIX_N;
    HS_ASSERT(name_n <= HS_GRPC_SERVICE_MAX);
    if (name_n > 0) {
        out[n++] = TAG_SERVICE;
        if (name_n >= VARINT_MORE)
            out[n++] = (uint8_t)(name_n | VARINT_MORE);
        out[n++] = (uint8_t)(name_n >= VARINT_MORE ? name_n >> VARINT_BITS : name_n);
    }
    for (size_t i = 0; i < name_n; i++)
        out[n++] = (uint8_t)service[i];
    memcpy(out, (uint8_t[]){0, 0, 0, (uint8_t)((n - PREFIX_N) >> 8), (uint8_t)(n - PREFIX_N)},
           PREFIX_N);
    return n;
}

/* Encoders write fields in the order of their numbers, and omit a status of 0, which is UNKNOWN. */
uint16_t grpc_result(long status, const uint8_t *body, size_t n)
{
    if (status > 0 && status != STATUS_UNIMPLEMENTED)
        return HS_CHECK_NOT_SERVING;
    if (status != 0 || n < PREFIX_N || body[0] != 0)
        return HS_CHECK_NOT_GRPC;
    bool serves =
        n >= PREFIX_N + 2 && body[PREFIX_N] == TAG_STATUS && body[PREFIX_N + 1] == SERVING;
    return serves ? HS_CHECK_PASSED : HS_CHECK_NOT_SERVING;
}

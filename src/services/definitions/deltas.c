/* deltas.c - writes definitions as their difference from a base, which the receiver already has.
 *
 * A delta has a NUL, which no whole definitions begin with, and the hash of the base. Pieces
 * follow. A piece copies a range of the base, and then adds its own bytes. The receiver checks the
 * result like whole definitions, so a delta cannot say anything that they could not.
 *
 * The three numbers of a piece have two bytes each, or four if the base needs that.
 */
#include "hearsay/deltas.h"

#include "hearsay/base.h"
#include "hearsay/wire.h"

enum { BASE_OFF = 1, HEAD_LEN = 9 };
enum { COPY_FROM, COPY_N, OWN_N, PIECE_NUMBERS };

struct piece {
    struct hs_fields copy, own;
};

static size_t length_of(struct hs_fields f)
{
    return (size_t)(f.end - f.p);
}

static size_t number_len(struct hs_fields base)
{
    return length_of(base) > UINT16_MAX ? sizeof(uint32_t) : sizeof(uint16_t);
}

static void put_bytes(struct hs_field_buffer *out, const uint8_t *p, size_t n)
{
    hs_fields_append(out, (struct hs_fields){(const char *)p, (const char *)p + n});
}

static void put_piece(struct hs_field_buffer *out, struct hs_fields base, struct piece p)
{
    const size_t numbers[PIECE_NUMBERS] = {[COPY_FROM] = (size_t)(p.copy.p - base.p),
                                           [COPY_N] = length_of(p.copy),
                                           [OWN_N] = length_of(p.own)};
    uint8_t bytes[sizeof(uint32_t)];
    if (length_of(p.copy) + length_of(p.own) == 0)
        return;
    for (size_t i = 0; i < PIECE_NUMBERS; i++) {
        hs_put32(bytes, (uint32_t)numbers[i]);
        put_bytes(out, bytes + sizeof(bytes) - number_len(base), number_len(base));
    }
    hs_fields_append(out, p.own);
}

static const struct hs_definition *find_equal(const struct hs_definitions *base,
                                              const struct hs_definition *d)
{
    for (const struct hs_definition *e = base->v; e < base->v + base->n; e++)
        if (hs_fields_equal(e->fields, d->fields))
            return e;
    return NULL;
}

bool hs_deltas_write(struct hs_field_buffer *out, const struct hs_definitions *base,
                     const struct hs_definitions *all)
{
    struct piece p = {{base->fields.p, base->fields.p}, {all->fields.p, all->fields.p}};
    uint8_t head[HEAD_LEN] = {0};
    hs_put64(head + BASE_OFF, base->hash);
    hs_fields_clear(out);
    put_bytes(out, head, sizeof(head));
    for (const struct hs_definition *d = all->v; d < all->v + all->n; d++) {
        const struct hs_definition *e = find_equal(base, d);
        if (e == NULL) {
            p.own.end = d->fields.end;
            continue;
        }
        if (length_of(p.own) > 0 || e->fields.p != p.copy.end) {
            put_piece(out, base->fields, p);
            p.copy.p = e->fields.p;
        }
        p.copy.end = e->fields.end;
        p.own = (struct hs_fields){d->fields.end, d->fields.end};
    }
    put_piece(out, base->fields, p);
    return out->n < length_of(all->fields) && out->n <= HS_DEFINITIONS_PART_MAX;
}

uint64_t hs_deltas_base(struct hs_fields f)
{
    return length_of(f) >= HEAD_LEN && f.p[0] == '\0' ? hs_get64((const uint8_t *)f.p + BASE_OFF)
                                                      : 0;
}

bool hs_deltas_apply(struct hs_field_buffer *out, struct hs_fields base, struct hs_fields delta)
{
    HS_ASSERT(length_of(delta) >= HEAD_LEN);
    hs_fields_clear(out);
    size_t len = number_len(base);
    for (delta.p += HEAD_LEN; length_of(delta) >= PIECE_NUMBERS * len;) {
        size_t v[PIECE_NUMBERS];
        for (size_t i = 0; i < PIECE_NUMBERS; i++, delta.p += len)
            v[i] = len == sizeof(uint16_t) ? hs_get16((const uint8_t *)delta.p)
                                           : hs_get32((const uint8_t *)delta.p);
        if (v[COPY_FROM] + v[COPY_N] > length_of(base) || v[OWN_N] > length_of(delta) ||
            out->n + v[COPY_N] + v[OWN_N] > HS_DEFINITIONS_PUBLIC_MAX)
            return false;
        put_bytes(out, (const uint8_t *)base.p + v[COPY_FROM], v[COPY_N]);
        put_bytes(out, (const uint8_t *)delta.p, v[OWN_N]);
        delta.p += v[OWN_N];
    }
    return length_of(delta) == 0;
}

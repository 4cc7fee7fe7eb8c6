/* deltas.c - writes definitions as their difference from a base, which the receiver already has.
 *
 * A delta has a NUL, which no whole definitions begin with, and the hash of the base. Pieces
 * follow. A piece copies a range of the base, and then adds its own bytes. The receiver checks the
 * result like whole definitions, so a delta cannot say anything that they could not.
 */
#include "hearsay/deltas.h"

#include "hearsay/base.h"
#include "hearsay/wire.h"

enum { BASE_OFF = 1, HEAD_LEN = 9 };
enum { COPY_FROM_OFF = 0, COPY_N_OFF = 2, OWN_N_OFF = 4, PIECE_LEN = 6 };

struct piece {
    struct hs_fields copy, own;
};

static size_t length_of(struct hs_fields f)
{
    return (size_t)(f.end - f.p);
}

static void put_bytes(struct hs_field_buffer *out, const uint8_t *p, size_t n)
{
    hs_fields_append(out, (struct hs_fields){(const char *)p, (const char *)p + n});
}

static void put_piece(struct hs_field_buffer *out, struct hs_fields base, struct piece p)
{
    uint8_t head[PIECE_LEN];
    if (length_of(p.copy) + length_of(p.own) == 0)
        return;
    hs_put16(head + COPY_FROM_OFF, (uint16_t)(p.copy.p - base.p));
    hs_put16(head + COPY_N_OFF, (uint16_t)length_of(p.copy));
    hs_put16(head + OWN_N_OFF, (uint16_t)length_of(p.own));
    put_bytes(out, head, sizeof(head));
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
    HS_ASSERT(length_of(base->fields) <= UINT16_MAX);
    HS_ASSERT(length_of(all->fields) <= UINT16_MAX);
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
    return out->n < length_of(all->fields);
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
    for (delta.p += HEAD_LEN; length_of(delta) >= PIECE_LEN;) {
        const uint8_t *head = (const uint8_t *)delta.p;
        size_t from = hs_get16(head + COPY_FROM_OFF), copy_n = hs_get16(head + COPY_N_OFF);
        size_t own_n = hs_get16(head + OWN_N_OFF);
        if (from + copy_n > length_of(base) || PIECE_LEN + own_n > length_of(delta) ||
            out->n + copy_n + own_n > HS_DEFINITIONS_PUBLIC_MAX)
            return false;
        hs_fields_append(out, (struct hs_fields){base.p + from, base.p + from + copy_n});
        put_bytes(out, head + PIECE_LEN, own_n);
        delta.p += PIECE_LEN + own_n;
    }
    return length_of(delta) == 0;
}

/* check_definitions_deltas.c - a delta restores its definitions, and a damaged delta stays in
 * bounds. */
/* test: group=compute jobs=quick,asan */
#include "hearsay/deltas.h"
#include "hearsay/wire.h"
#include "hs_test.h"

#include <stdlib.h>
#include <string.h>

enum { HEAD = 9, PIECE = 6, INSTANCE = 128 };

static struct hs_field_buffer delta, restored;

/* Each letter stands for an instance of INSTANCE bytes. */
static struct hs_definitions *definitions_of(const char *letters)
{
    static struct hs_field_buffer b;
    hs_fields_clear(&b);
    for (; *letters != '\0'; letters++) {
        hs_fields_put(&b, "service=web");
        hs_fields_put(&b, "id=%c", *letters);
        hs_fields_put(&b, "port=80");
        hs_fields_put(&b, "tag=%098d", 0);
    }
    struct hs_definitions *d = hs_definitions_create(hs_fields_of(&b));
    ck_assert_ptr_nonnull(d);
    return d;
}

static const struct {
    const char *base, *now;
    uint32_t pieces_n, new_n;
    bool is_shorter;
} changes[] = {
    {"abcd", "abXd", 2, 1, true},  {"abcd", "bcd", 1, 0, true},   {"abcd", "abc", 1, 0, true},
    {"abcd", "bcda", 2, 0, true},  {"abcd", "Xabcd", 2, 1, true}, {"abcd", "abcdXY", 1, 2, true},
    {"abcd", "aXbcd", 2, 1, true}, {"abcd", "dcba", 4, 0, true},  {"abcd", "XY", 1, 2, false},
    {"", "ab", 1, 2, false},       {"abcd", "", 0, 0, false},
};

TEST(a_delta_has_only_the_new_instances_and_restores_all, .loops = ROWS(changes))
{
    struct hs_definitions *base = definitions_of(changes[_i].base);
    struct hs_definitions *now = definitions_of(changes[_i].now);
    ck_assert(hs_deltas_write(&delta, base, now) == changes[_i].is_shorter);
    ck_assert_uint_eq(delta.n, HEAD + PIECE * changes[_i].pieces_n + INSTANCE * changes[_i].new_n);
    ck_assert_uint_eq(hs_deltas_base(hs_fields_of(&delta)), base->hash);
    ck_assert_uint_eq(hs_deltas_base(now->fields), 0);
    ck_assert(hs_deltas_apply(&restored, base->fields, hs_fields_of(&delta)));
    ck_assert(hs_fields_equal(hs_fields_of(&restored), now->fields));
    hs_definitions_drop(base);
    hs_definitions_drop(now);
}

/* Applies a delta of pieces with these three numbers, and `extra` further bytes. The delta and the
 * base have blocks of their exact sizes, for the sanitizer. */
static bool applies(const uint16_t numbers[3], size_t pieces_n, size_t extra)
{
    size_t n = HEAD + pieces_n * PIECE + extra;
    char *bytes = calloc(1, n), *base = calloc(1, INSTANCE);
    ck_assert_ptr_nonnull(bytes);
    ck_assert_ptr_nonnull(base);
    for (size_t i = 0; i < 3 * pieces_n; i++)
        hs_put16((uint8_t *)bytes + HEAD + 2 * i, numbers[i % 3]);
    bool ok = hs_deltas_apply(&restored, (struct hs_fields){base, base + INSTANCE},
                              (struct hs_fields){bytes, bytes + n});
    free(bytes);
    free(base);
    return ok;
}

TEST(a_piece_must_lie_within_the_base_and_the_delta)
{
    static const uint16_t edges[] = {0, 1, 2, INSTANCE - 1, INSTANCE, INSTANCE + 1, UINT16_MAX};
    const size_t n = sizeof(edges) / sizeof(edges[0]);
    for (size_t i = 0; i < n * n * n; i++) {
        const uint16_t v[] = {edges[i % n], edges[i / n % n], edges[i / n / n]};
        for (size_t extra = 0; extra < PIECE; extra++)
            ck_assert(applies(v, 1, extra) == (v[0] + v[1] <= INSTANCE && v[2] == extra));
    }
}

TEST(a_delta_cannot_exceed_the_limit_of_definitions)
{
    const uint16_t whole_base[] = {0, INSTANCE, 0};
    ck_assert(applies(whole_base, HS_DEFINITIONS_PUBLIC_MAX / INSTANCE, 0));
    ck_assert(!applies(whole_base, HS_DEFINITIONS_PUBLIC_MAX / INSTANCE + 1, 0));
}

TEST(a_delta_begins_with_a_nul_and_the_whole_hash_of_its_base)
{
    static const char head[] = "\0\1\2\3\4\5\6\7\x08";
    ck_assert_uint_eq(hs_deltas_base((struct hs_fields){head, head + HEAD}), 0x0102030405060708);
    ck_assert_uint_eq(hs_deltas_base((struct hs_fields){head, head + HEAD - 1}), 0);
}

/* Each instance has about 1 KiB. The instance `changed` has another tag. */
static struct hs_definitions *long_definitions(uint32_t changed)
{
    static struct hs_field_buffer b;
    hs_fields_clear(&b);
    for (uint32_t i = 0; i < 200; i++)
        hs_fields_put(&b, "service=web%cid=%u%cport=80%ctag=%01000d", 0, i, 0, 0, i == changed);
    return hs_definitions_create(hs_fields_of(&b));
}

TEST(a_delta_of_a_long_base_is_short_and_no_delta_exceeds_a_part)
{
    struct hs_definitions *base = long_definitions(0), *now = long_definitions(150);
    struct hs_definitions *small = definitions_of("a");
    ck_assert(hs_deltas_write(&delta, base, now) && delta.n < 2200);
    ck_assert(hs_deltas_apply(&restored, base->fields, hs_fields_of(&delta)));
    ck_assert(hs_fields_equal(hs_fields_of(&restored), now->fields));
    ck_assert(!hs_deltas_write(&delta, small, now));
    hs_definitions_drop(base);
    hs_definitions_drop(now);
    hs_definitions_drop(small);
}

TEST(parts_join_in_order_despite_repeated_and_early_parts)
{
    struct hs_definitions *all = long_definitions(0);
    struct hs_buffer got = {0};
    ck_assert_int_eq(hs_parts_take(&got, all->fields), HS_PARTS_NONE);
    for (int i = 0; i < 4; i++) {
        if (hs_parts_write(&delta, all->fields, got.n + HS_DEFINITIONS_PART_MAX))
            ck_assert_int_eq(hs_parts_take(&got, hs_fields_of(&delta)), HS_PARTS_IGNORED);
        ck_assert(hs_parts_write(&delta, all->fields, got.n));
        ck_assert_int_eq(hs_parts_take(&got, hs_fields_of(&delta)),
                         i < 3 ? HS_PARTS_MORE : HS_PARTS_DONE);
        ck_assert_int_eq(hs_parts_take(&got, hs_fields_of(&delta)), HS_PARTS_IGNORED);
    }
    ck_assert(hs_fields_equal((struct hs_fields){got.p, got.p + got.n}, all->fields));
    ck_assert(!hs_parts_write(&delta, all->fields, got.n));
    hs_buffer_free(&got);
    hs_definitions_drop(all);
}

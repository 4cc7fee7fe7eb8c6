/* summary.c - the text with the hash of a member's definitions, and the result of each check.
 *
 *     narrow   #HASH RESULT...
 *     packed   #HASH ~ CHECKS KINDS RESULT... TRIPLE...
 *
 * Each number has two digits from '0' on, with five bits each. So many results would not fit into a
 * member's record, so the packed form lists each kind of result once. A triple has two digits of
 * six bits, and gives the places of three checks' results in that list.
 */
#include "hearsay/services.h"

#include "hearsay/base.h"

#include <inttypes.h>
#include <string.h>

#define PACKED '~'

enum { HASH_LEN = 16, NUMBER_BITS = 5, TRIPLE_BITS = 6, PLACE_BITS = 4, TRIPLE = 3 };
/* Seven results are not critical, and HS_CHECK_UNNAMED stands for all further critical results. */
enum { KINDS_MAX = 1 << PLACE_BITS, NAMED_MAX = KINDS_MAX - 7 - 1 };

_Static_assert(sizeof("#~") + HASH_LEN + 2 * (size_t)(2 + KINDS_MAX + HS_CHECKS_MAX / TRIPLE + 1) <
                   HS_SERVICES_SIZE,
               "a packed summary fits");

struct kinds {
    uint16_t n, named_n;
    uint16_t v[KINDS_MAX];
};

static bool read_pair(const char **text, unsigned bits, uint16_t *value)
{
    unsigned high = (unsigned)((*text)[0] - '0');
    if (high >> bits != 0)
        return false;
    unsigned low = (unsigned)((*text)[1] - '0');
    if (low >> bits != 0)
        return false;
    *value = (uint16_t)(high << bits | low);
    *text += 2;
    return true;
}

static char *put_pair(char *text, unsigned bits, unsigned value)
{
    text[0] = (char)('0' + (value >> bits));
    text[1] = (char)('0' + value % (1U << bits));
    return text + 2;
}

static bool read_packed(const char *text, struct hs_services_summary *s)
{
    struct kinds k;
    uint16_t n, triple = 0;
    if (!read_pair(&text, NUMBER_BITS, &n) || n <= HS_NARROW_CHECKS_MAX || n > HS_CHECKS_MAX ||
        !read_pair(&text, NUMBER_BITS, &k.n) || k.n > KINDS_MAX)
        return false;
    for (uint32_t i = 0; i < k.n; i++)
        if (!read_pair(&text, NUMBER_BITS, &k.v[i]))
            return false;
    for (s->n = 0; s->n < n; triple >>= PLACE_BITS) {
        if ((s->n % TRIPLE == 0 && !read_pair(&text, TRIPLE_BITS, &triple)) ||
            triple % KINDS_MAX >= k.n)
            return false;
        s->results[s->n++] = k.v[triple % KINDS_MAX];
    }
    return *text == '\0';
}

bool hs_services_read_summary(const char *text, struct hs_services_summary *s)
{
    if (!hs_services_is_summary(text++) || strspn(text, "0123456789abcdef") < HASH_LEN)
        return false;
    s->hash = 0;
    for (int i = 0; i < HASH_LEN; i++, text++)
        s->hash = s->hash << 4 | (uint64_t)(*text <= '9' ? *text - '0' : *text - 'a' + 10);
    if (*text == PACKED)
        return read_packed(text + 1, s);
    for (s->n = 0; *text != '\0'; s->n++)
        if (s->n == HS_NARROW_CHECKS_MAX || !read_pair(&text, NUMBER_BITS, &s->results[s->n]))
            return false;
    return true;
}

static unsigned find_kind(const struct kinds *k, uint16_t result)
{
    unsigned place = 0;
    while (place < k->n && k->v[place] != result)
        place++;
    return place;
}

/* Adds the result if it is new. */
static unsigned place_of(struct kinds *k, uint16_t result)
{
    if (k->named_n == NAMED_MAX && hs_services_is_critical(result) && find_kind(k, result) == k->n)
        result = HS_CHECK_UNNAMED;
    unsigned place = find_kind(k, result);
    if (place == k->n) {
        HS_ASSERT(k->n < KINDS_MAX);
        k->v[k->n++] = result;
        if (hs_services_is_critical(result) && result != HS_CHECK_UNNAMED)
            k->named_n++;
    }
    return place;
}

static char *put_packed(char *text, const struct hs_services_summary *s)
{
    struct kinds k = {0};
    uint16_t triples[HS_CHECKS_MAX / TRIPLE + 1] = {0};
    for (uint32_t i = 0; i < s->n; i++)
        triples[i / TRIPLE] |= (uint16_t)(place_of(&k, s->results[i]) << i % TRIPLE * PLACE_BITS);
    *text++ = PACKED;
    text = put_pair(put_pair(text, NUMBER_BITS, s->n), NUMBER_BITS, k.n);
    for (uint32_t i = 0; i < k.n; i++)
        text = put_pair(text, NUMBER_BITS, k.v[i]);
    for (uint32_t i = 0; i < s->n; i += TRIPLE)
        text = put_pair(text, TRIPLE_BITS, triples[i / TRIPLE]);
    return text;
}

void hs_services_put_summary(char text[HS_SERVICES_SIZE], const struct hs_services_summary *s)
{
    text += snprintf(text, HS_SERVICES_SIZE, "#%016" PRIx64, s->hash);
    if (s->n > HS_NARROW_CHECKS_MAX)
        text = put_packed(text, s);
    else
        for (uint32_t i = 0; i < s->n; i++)
            text = put_pair(text, NUMBER_BITS, s->results[i]);
    *text = '\0';
}

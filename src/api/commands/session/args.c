/* args.c - what an argument says: a word, a number, a slot, a node, a pattern.
 *
 * Arguments are bytes with a length and may hold anything. */
#include "commands_int.h"

#include <ctype.h>

bool commands_arg_is(const struct hs_arg *a, const char *word)
{
    return strlen(word) == a->n && strncasecmp(a->p, word, a->n) == 0;
}

bool commands_arg_int(const struct hs_arg *a, int64_t *v)
{
    bool negative = a->n > 0 && a->p[0] == '-';
    size_t i = negative ? 1 : 0;
    if (i == a->n || (a->p[i] == '0' && a->n > 1))
        return false;
    uint64_t limit = negative ? (uint64_t)INT64_MAX + 1 : (uint64_t)INT64_MAX;
    uint64_t value;
    if (!hs_number_parse(a->p + i, a->n - i, limit, &value))
        return false;
    *v = negative ? (int64_t)(0 - value) : (int64_t)value;
    return true;
}

bool commands_arg_slot(const struct hs_arg *a, uint16_t *slot)
{
    int64_t v;
    if (!commands_arg_int(a, &v) || v < 0 || v >= HS_SLOTS)
        return false;
    *slot = (uint16_t)v;
    return true;
}

const char *commands_arg_text(const struct hs_arg *a, char *buf, size_t n)
{
    size_t len = a->n < n - 1 ? a->n : n - 1;
    memcpy(buf, a->p, len);
    buf[len] = '\0';
    return buf;
}

uint16_t commands_arg_node(const struct hs_topo *t, const struct hs_arg *a)
{
    struct hs_node_id id;
    if (a->n != HS_ID_LEN)
        return HS_TOPO_NONE;
    memcpy(id.hex, a->p, HS_ID_LEN);
    return hs_topo_find(t, &id);
}

/* Looks at as many bytes as the client sent, whatever the secret is. */
bool commands_arg_equal_secret(const struct hs_arg *a, const char *secret)
{
    size_t secret_n = strlen(secret);
    unsigned char different = secret_n == a->n ? 0 : 1;
    for (size_t i = 0; i < a->n; i++) {
        size_t at = secret_n > 0 ? i % secret_n : 0;
        different |= (unsigned char)(a->p[i] ^ secret[at]);
    }
    return different == 0;
}

static char fold(char c, bool any_case)
{
    return (char)(any_case ? tolower((unsigned char)c) : c);
}

/* Redis compares plain chars, so on x86 a high byte comes before ASCII. It orders the ends before
 * it folds their case. */
static bool is_between(char c, char a, char b, bool any_case)
{
    char low = (char)(a <= b ? a : b), high = (char)(a <= b ? b : a);
    return fold(c, any_case) >= fold(low, any_case) && fold(c, any_case) <= fold(high, any_case);
}

/* One [...] class at *p, which is left after it. As in Redis, an escaped letter keeps its case. */
static bool class_has(const char **p, const char *end, char c, bool any_case)
{
    const char *at = *p;
    bool negated = at < end && *at == '^';
    bool found = false;
    if (negated)
        at++;
    for (; at < end && *at != ']'; at++) {
        if (*at == '\\' && at + 1 < end) {
            at++;
            found = found || *at == c;
        } else if (at + 2 < end && at[1] == '-') {
            found = found || is_between(c, at[0], at[2], any_case);
            at += 2;
        } else {
            found = found || fold(*at, any_case) == fold(c, any_case);
        }
    }
    *p = at < end ? at + 1 : at;
    return found != negated;
}

/* One element of the pattern other than '*' against c. */
static bool element_matches(const char **p, const char *end, char c, bool any_case)
{
    const char *at = *p;
    if (*at == '[') {
        *p = at + 1;
        return class_has(p, end, c, any_case);
    }
    if (*at == '\\' && at + 1 < end)
        at++;
    else if (*at == '?') {
        *p = at + 1;
        return true;
    }
    *p = at + 1;
    return fold(*at, any_case) == fold(c, any_case);
}

/* Only the last '*' is ever gone back to, so the cost is bounded by the product
 * of the lengths, whatever the pattern. As in Redis, '*' does not match the empty text. */
bool commands_glob(const struct hs_arg *pattern, const struct hs_arg *subject, bool any_case)
{
    const char *text = subject->p;
    const char *text_end = text + subject->n;
    const char *p = pattern->p;
    const char *end = p + pattern->n;
    const char *star = NULL;
    const char *star_text = NULL;
    while (text < text_end) {
        if (p < end && *p == '*') {
            star = ++p;
            star_text = text;
        } else if (p < end && element_matches(&p, end, *text, any_case)) {
            text++;
        } else if (star != NULL) {
            p = star;
            text = ++star_text;
        } else {
            return false;
        }
    }
    while (subject->n > 0 && p < end && *p == '*')
        p++;
    return p == end;
}

int commands_glob_literal(const char **p, const char *end)
{
    bool is_literal = **p != '*' && **p != '?' && **p != '[';

    (void)element_matches(p, end, '\0', false);
    return is_literal ? (unsigned char)(*p)[-1] : -1;
}

bool commands_arg_glob(const struct hs_arg *pattern, const char *text)
{
    struct hs_arg subject = {.p = text, .n = strlen(text)};
    return commands_glob(pattern, &subject, true);
}

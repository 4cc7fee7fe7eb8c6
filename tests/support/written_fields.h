/* written_fields.h - definitions as a test writes them: a text in which '|' ends each field. */
#ifndef WRITTEN_FIELDS_H
#define WRITTEN_FIELDS_H

#include "hearsay/definitions.h"
#include "hs_test.h"

#include <string.h>

/* Valid until the next call. */
static inline struct hs_fields fields_of(const char *text)
{
    static char bytes[HS_DEFINITIONS_MAX];
    size_t n = strlen(text);
    ck_assert_uint_le(n, sizeof(bytes));
    memcpy(bytes, text, n);
    for (char *bar = bytes; (bar = memchr(bar, '|', n - (size_t)(bar - bytes))) != NULL;)
        *bar = '\0';
    return (struct hs_fields){bytes, bytes + n};
}

/* Valid until the next call. */
static inline const char *text_of(struct hs_fields f)
{
    static char text[1024];
    size_t n = (size_t)(f.end - f.p);
    ck_assert_uint_lt(n, sizeof(text));
    memcpy(text, f.p, n);
    for (size_t i = 0; i < n; i++)
        if (text[i] == '\0')
            text[i] = '|';
    text[n] = '\0';
    return text;
}

/* A run of n times the letter x. */
static inline const char *letters(size_t n)
{
    static char text[HS_DEFINITIONS_MAX + 1];
    ck_assert_uint_lt(n, sizeof(text));
    if (text[0] == '\0')
        memset(text, 'x', sizeof(text) - 1);
    return text + sizeof(text) - 1 - n;
}

static inline struct hs_definitions *definitions_of(const char *text)
{
    struct hs_definitions *d = hs_definitions_create(fields_of(text));
    ck_assert_ptr_nonnull(d);
    return d;
}

#endif

/* text_buffer.h - writes name=value fields into a bounded buffer, without using stdio. */
#ifndef HEARSAY_WIRE_TEXT_BUFFER_H
#define HEARSAY_WIRE_TEXT_BUFFER_H

#include "wire_int.h"

enum {
    QUOTED_MAX = 64, /* payload bytes shown before "..." */
    DECIMAL_MAX = 20 /* digits of 2^64 - 1 */
};

/* len never exceeds max; what does not fit is dropped. */
struct text {
    char *buf;
    size_t len, max;
};

static inline struct text text_begin(char *buf, size_t n)
{
    return (struct text){.buf = buf, .max = n > 0 ? n - 1 : 0};
}

static inline size_t text_end(struct text *t, size_t n)
{
    if (n > 0)
        t->buf[t->len] = '\0';
    return t->len;
}

static inline void put_char(struct text *t, char c)
{
    if (t->len < t->max)
        t->buf[t->len++] = c;
}

static inline void put_str(struct text *t, const char *s)
{
    while (*s != '\0')
        put_char(t, *s++);
}

static inline void put_num(struct text *t, uint64_t v)
{
    char digits[DECIMAL_MAX];
    size_t n = 0;

    do {
        digits[n++] = (char)('0' + v % 10);
        v /= 10;
    } while (v > 0);
    while (n > 0)
        put_char(t, digits[--n]);
}

static inline void put_hex(struct text *t, const uint8_t *p, size_t n)
{
    static const char digits[] = "0123456789abcdef";

    for (size_t i = 0; i < n; i++) {
        put_char(t, digits[p[i] >> 4]);
        put_char(t, digits[p[i] & 15]);
    }
}

/* Escapes quotes, backslashes and everything outside printable ASCII as \xNN. */
static inline void put_escaped(struct text *t, const uint8_t *p, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        if (p[i] >= ' ' && p[i] <= '~' && p[i] != '"' && p[i] != '\\') {
            put_char(t, (char)p[i]);
        } else {
            put_str(t, "\\x");
            put_hex(t, p + i, 1);
        }
    }
}

static inline void put_quoted(struct text *t, const uint8_t *p, size_t n)
{
    put_char(t, '"');
    put_escaped(t, p, n < QUOTED_MAX ? n : QUOTED_MAX);
    put_char(t, '"');
    if (n > QUOTED_MAX)
        put_str(t, "...");
}

static inline void put_id(struct text *t, const uint8_t *id)
{
    if (wire_id_is_zero(id))
        put_char(t, '-');
    else
        put_escaped(t, id, HS_ID_LEN);
}

static inline void field(struct text *t, const char *name)
{
    if (t->len > 0)
        put_char(t, ' ');
    put_str(t, name);
    put_char(t, '=');
}

static inline void field_num(struct text *t, const char *name, uint64_t v)
{
    field(t, name);
    put_num(t, v);
}

static inline void field_id(struct text *t, const char *name, const uint8_t *id)
{
    field(t, name);
    put_id(t, id);
}

static inline void field_ip(struct text *t, const char *name, const uint8_t *ip)
{
    size_t n = wire_text_len(ip, HS_IP_LEN);

    field(t, name);
    if (n == 0)
        put_char(t, '-');
    else
        put_escaped(t, ip, n);
}

/* Writes known flags by name, and the remaining bits as a number: "master,myself,4096". */
static inline void field_bits(struct text *t, const char *name, uint32_t bits,
                              const char *const *names, size_t names_n)
{
    uint32_t rest = bits;
    bool first = true;

    field(t, name);
    for (size_t i = 0; i < names_n; i++) {
        if (!(bits & 1u << i))
            continue;
        if (!first)
            put_char(t, ',');
        put_str(t, names[i]);
        rest &= ~(1u << i);
        first = false;
    }
    if (rest != 0 || first) {
        if (!first)
            put_char(t, ',');
        if (rest != 0)
            put_num(t, rest);
        else
            put_char(t, '-');
    }
}

#endif

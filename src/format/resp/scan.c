/* scan.c - finds where a RESP2 reply ends, however its bytes are split.
 *
 * A byte-wise state machine, except that the body of a bulk string is skipped by its length.
 * Short bulk strings make up most replies, so one that has arrived whole takes a single step. */
#include "hearsay/resp.h"

#include <string.h>

enum state {
    IDLE,      /* between replies */
    TYPE,      /* before the first byte of a value */
    TEXT,      /* in a simple string or an error */
    SIGN,      /* before the first byte of a number */
    DIGIT,     /* before the first digit */
    DIGITS,    /* after a digit */
    HEADER_LF, /* after the CR of a number */
    BODY,      /* in a bulk string, or before its CR */
    VALUE_LF,  /* after the last CR of a value */
    INVALID,
};

static void begin_reply(struct hs_reply_scan *s)
{
    s->len = 0;
    s->values = 1;
}

static enum state begin_value(struct hs_reply_scan *s, char type)
{
    s->type = type;
    s->values--;
    s->number = 0;
    s->line_len = 0;
    s->is_negative = false;
    if (type == '+' || type == '-')
        return TEXT;
    return type == ':' || type == '$' || type == '*' ? SIGN : INVALID;
}

static enum state end_value(const struct hs_reply_scan *s)
{
    return s->values == 0 ? IDLE : TYPE;
}

static enum state add_digit(struct hs_reply_scan *s, char c)
{
    uint64_t limit = (uint64_t)INT64_MAX + s->is_negative;
    uint64_t digit = (uint64_t)(c - '0');
    if (c < '0' || c > '9' || s->number > (limit - digit) / 10 || ++s->line_len > 20)
        return INVALID;
    s->number = s->number * 10 + digit;
    return DIGITS;
}

static enum state end_header(struct hs_reply_scan *s)
{
    if (s->type == ':')
        return end_value(s);
    if (s->is_negative)
        return s->number == 1 ? end_value(s) : INVALID;
    if (s->type == '$')
        return s->number <= HS_RESP_BULK_MAX ? BODY : INVALID;
    s->values += s->number;
    return s->values <= INT32_MAX ? end_value(s) : INVALID;
}

static enum state step(struct hs_reply_scan *s, char c)
{
    switch ((enum state)s->state) {
    case IDLE:
        begin_reply(s);
        return begin_value(s, c);
    case TYPE:
        return begin_value(s, c);
    case TEXT:
        if (c == '\r')
            return VALUE_LF;
        return c == '\n' || ++s->line_len > HS_RESP_INLINE_MAX ? INVALID : TEXT;
    case SIGN:
        s->is_negative = c == '-';
        return s->is_negative ? DIGIT : add_digit(s, c);
    case DIGIT:
        return add_digit(s, c);
    case DIGITS:
        return c == '\r' ? HEADER_LF : add_digit(s, c);
    case HEADER_LF:
        return c == '\n' ? end_header(s) : INVALID;
    case BODY:
        return c == '\r' ? VALUE_LF : INVALID;
    case VALUE_LF:
        return c == '\n' ? end_value(s) : INVALID;
    case INVALID:
        break;
    }
    return INVALID;
}

/* The size of the valid bulk string of up to 99 bytes at p, or else 0. */
static size_t short_bulk_size(const char *p, size_t n)
{
    size_t at = 1, len = 0;
    if (n < sizeof("$0\r\n\r\n") - 1 || p[0] != '$')
        return 0;
    for (; at <= 2 && p[at] >= '0' && p[at] <= '9'; at++)
        len = 10 * len + (size_t)(p[at] - '0');
    size_t size = at + 2 + len + 2;
    bool is_valid = at > 1 && size <= n && memcmp(p + at, "\r\n", 2) == 0 &&
                    memcmp(p + size - 2, "\r\n", 2) == 0;
    return is_valid ? size : 0;
}

enum hs_reply_status hs_reply_scan(struct hs_reply_scan *s, const char *p, size_t n, size_t *used)
{
    *used = 0;
    while (*used < n && s->state != INVALID) {
        size_t taken = s->state <= TYPE ? short_bulk_size(p + *used, n - *used) : 0;
        if (taken > 0) {
            if (s->state == IDLE)
                begin_reply(s);
            s->values--;
            s->state = (uint8_t)end_value(s);
        } else if (s->state == BODY && s->number > 0) {
            taken = s->number < n - *used ? (size_t)s->number : n - *used;
            s->number -= taken;
        } else {
            taken = 1;
            s->state = (uint8_t)step(s, p[*used]);
        }
        *used += taken;
        s->len += taken;
        if (s->state == IDLE)
            return HS_REPLY_OK;
    }
    return s->state == INVALID ? HS_REPLY_INVALID : HS_REPLY_MORE;
}

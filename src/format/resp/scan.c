/* scan.c - finds where a RESP2 reply ends, however its bytes are split.
 *
 * A byte-wise state machine, except that the body of a bulk string is skipped by its length. */
#include "hearsay/resp.h"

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
        s->len = 0;
        s->values = 1;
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

enum hs_reply_status hs_reply_scan(struct hs_reply_scan *s, const char *p, size_t n, size_t *used)
{
    *used = 0;
    while (*used < n && s->state != INVALID) {
        size_t taken = 1;
        if (s->state == BODY && s->number > 0) {
            taken = s->number < n - *used ? (size_t)s->number : n - *used;
            s->number -= taken;
        } else {
            s->state = (uint8_t)step(s, p[*used]);
        }
        *used += taken;
        s->len += taken;
        if (s->state == IDLE)
            return HS_REPLY_OK;
    }
    return s->state == INVALID ? HS_REPLY_INVALID : HS_REPLY_MORE;
}

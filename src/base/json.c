/* json.c - the JSON writer. Most strings need no escape, and are copied in one piece. */
#include "hearsay/json.h"

static void put_char(struct hs_buffer *out, char c)
{
    hs_buffer_put(out, &c, 1);
}

static void separate(struct hs_buffer *out)
{
    if (hs_json_is_comma_due(out))
        put_char(out, ',');
}

/* Printable ASCII, except for " & < > and the backslash. One row has 32 codes. */
static const char is_plain[256] = "................................"
                                  "yy.yyy.yyyyyyyyyyyyyyyyyyyyy.y.y"
                                  "yyyyyyyyyyyyyyyyyyyyyyyyyyyy.yyy"
                                  "yyyyyyyyyyyyyyyyyyyyyyyyyyyyyyy.";

/* The length of the leading ASCII text that needs no escape. */
static size_t plain_len(const char *s, size_t n)
{
    size_t i = 0;
    while (i < n && is_plain[(uint8_t)s[i]] == 'y')
        i++;
    return i;
}

/* Writes a string that needs no escape and fits, or else returns false. */
static bool put_plain(struct hs_buffer *out, const char *s, size_t n)
{
    if (out->failed || out->max - out->n <= n + strlen(",\"\""))
        return false;
    char *start = out->p + out->n, *to = start;
    bool all_plain = true;
    *to = ',';
    to += hs_json_is_comma_due(out);
    *to++ = '"';
    for (size_t i = 0; i < n; i++)
        all_plain &= is_plain[(uint8_t)(*to++ = s[i])] == 'y';
    *to++ = '"';
    hs_buffer_advance(out, all_plain ? (size_t)(to - start) : 0);
    return all_plain;
}

static void put_string(struct hs_buffer *out, const char *s, size_t n, bool in_html)
{
    char escaped[HS_JSON_CHAR_MAX];
    if (put_plain(out, s, n))
        return;
    separate(out);
    put_char(out, '"');
    for (size_t i = 0, taken; i < n; i += taken)
        if ((taken = plain_len(s + i, n - i)) > 0)
            hs_buffer_put(out, s + i, taken);
        else
            hs_buffer_put(out, escaped, hs_json_char(s + i, n - i, in_html, escaped, &taken));
    put_char(out, '"');
}

void hs_json_key(struct hs_buffer *out, const char *key)
{
    if (key == NULL) {
        separate(out);
        return;
    }
    put_string(out, key, strlen(key), true);
    put_char(out, ':');
}

void hs_json_open(struct hs_buffer *out, const char *key, char bracket)
{
    hs_json_key(out, key);
    put_char(out, bracket);
}

void hs_json_close(struct hs_buffer *out, char bracket)
{
    put_char(out, bracket);
}

void hs_json_text(struct hs_buffer *out, const char *key, const char *s, size_t n)
{
    hs_json_key(out, key);
    put_string(out, s, n, true);
}

void hs_json_plain_text(struct hs_buffer *out, const char *s, size_t n)
{
    put_string(out, s, n, false);
}

void hs_json_string(struct hs_buffer *out, const char *key, const char *s)
{
    hs_json_key(out, key);
    if (s != NULL)
        put_string(out, s, strlen(s), true);
    else
        hs_buffer_puts(out, "null");
}

void hs_json_int(struct hs_buffer *out, const char *key, int64_t number)
{
    hs_json_key(out, key);
    hs_buffer_put_int(out, number);
}

void hs_json_uint(struct hs_buffer *out, const char *key, uint64_t number)
{
    hs_json_key(out, key);
    hs_buffer_put_uint(out, number);
}

void hs_json_bool(struct hs_buffer *out, const char *key, bool value)
{
    hs_json_key(out, key);
    hs_buffer_puts(out, value ? "true" : "false");
}

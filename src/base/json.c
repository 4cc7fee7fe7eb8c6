/* json.c - the JSON writer. Most strings need no escape, and are copied in one piece. */
#include "hearsay/json.h"

static void put_char(struct hs_buffer *out, char c)
{
    hs_buffer_put(out, &c, 1);
}

static void separate(struct hs_buffer *out)
{
    if (out->n == 0)
        return;
    char last = out->p[out->n - 1];
    if (last != ':' && last != '{' && last != '[' && last != ',' && last != '\n' && last != ' ')
        put_char(out, ',');
}

/* The length of the leading ASCII text that needs no escape. */
static size_t plain_len(const char *s, size_t n)
{
    static const bool is_special[128] = {
        ['"'] = true, ['\\'] = true, ['<'] = true, ['>'] = true, ['&'] = true};
    size_t i = 0;
    while (i < n && s[i] >= ' ' && s[i] <= '~' && !is_special[(uint8_t)s[i]])
        i++;
    return i;
}

static void put_string(struct hs_buffer *out, const char *s, size_t n, bool in_html)
{
    char escaped[HS_JSON_CHAR_MAX];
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

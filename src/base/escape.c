/* escape.c - text that a user or a server chose, made safe for a terminal, JSON or an event. */
#include "hearsay/base.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

enum { REPLACEMENT = 0xfffd };

/* Of the valid UTF-8 character of len bytes at s. */
static uint32_t code_point(const char *s, size_t len)
{
    uint32_t code = (uint8_t)s[0] & (len == 1 ? 0x7fU : 0x7fU >> len);
    for (size_t i = 1; i < len; i++)
        code = code << 6 | ((uint8_t)s[i] & 0x3fU);
    return code;
}

size_t hs_printable_len(const char *s, size_t n)
{
    if (n > 0 && s[0] >= ' ' && s[0] <= '~')
        return 1;
    size_t len = hs_utf8_len(s, n);
    if (len == 0)
        return 0;
    uint32_t code = code_point(s, len);
    bool is_control = code < 0x20 || (code >= 0x7f && code < 0xa0);
    /* The line and paragraph separators, and the controls that reorder the text after them. */
    bool is_layout = (code >= 0x2028 && code <= 0x202e) || (code >= 0x2066 && code <= 0x2069);
    return is_control || is_layout ? 0 : len;
}

bool hs_is_printable(const char *s, size_t n)
{
    for (size_t i = 0, len; i < n; i += len)
        if ((len = hs_printable_len(s + i, n - i)) == 0)
            return false;
    return true;
}

void hs_make_printable(char *text)
{
    for (size_t i = 0, n = strlen(text); i < n;) {
        size_t len = hs_printable_len(text + i, n - i);
        if (len == 0)
            text[i++] = '?';
        i += len;
    }
}

size_t hs_json_char(const char *s, size_t n, bool in_html, char out[HS_JSON_CHAR_MAX],
                    size_t *taken)
{
    HS_ASSERT(n > 0);
    size_t len = hs_printable_len(s, n);
    if (len > 0 && !(in_html && strchr("<>&", s[0]) != NULL)) {
        size_t backslash = s[0] == '"' || s[0] == '\\';
        out[0] = '\\';
        memcpy(out + backslash, s, len);
        *taken = len;
        return backslash + len;
    }
    len = hs_utf8_len(s, n);
    uint32_t code = len > 0 ? code_point(s, len) : REPLACEMENT;
    HS_ASSERT(code <= 0xffff);
    out[0] = '\\';
    out[1] = 'u';
    for (int i = 0; i < 4; i++)
        out[2 + i] = "0123456789abcdef"[code >> (12 - 4 * i) & 0xf];
    *taken = len > 0 ? len : 1;
    return HS_JSON_CHAR_MAX;
}

void hs_json_print(FILE *f, const char *s, size_t n)
{
    char escaped[HS_JSON_CHAR_MAX];
    fputc('"', f);
    for (size_t i = 0, taken; i < n; i += taken)
        fwrite(escaped, 1, hs_json_char(s + i, n - i, false, escaped, &taken), f);
    fputc('"', f);
}

static bool is_plain(char c)
{
    return hs_is_made_of(&c, 1, "-._:@/+,[]");
}

size_t hs_percent_encode(const char *text, char *out, size_t size)
{
    static const char digits[] = "0123456789ABCDEF";
    size_t n = 0;
    HS_ASSERT(size > 0);
    for (; *text != '\0' && n + (is_plain(*text) ? 1 : 3) < size; text++) {
        if (is_plain(*text)) {
            out[n++] = *text;
            continue;
        }
        out[n++] = '%';
        out[n++] = digits[(uint8_t)*text >> 4];
        out[n++] = digits[(uint8_t)*text & 0xf];
    }
    out[n] = '\0';
    return n;
}

size_t hs_percent_decode(const char *s, size_t n, char *out, size_t size)
{
    size_t used = 0;
    HS_ASSERT(size > 0);
    for (size_t i = 0; i < n && used + 1 < size; i++, used++) {
        out[used] = s[i];
        if (s[i] == '%' && i + 2 < n && isxdigit((uint8_t)s[i + 1]) &&
            isxdigit((uint8_t)s[i + 2])) {
            out[used] = (char)strtol((char[]){s[i + 1], s[i + 2], '\0'}, NULL, 16);
            i += 2;
        }
    }
    out[used] = '\0';
    return used;
}

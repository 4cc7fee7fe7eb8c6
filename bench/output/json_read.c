/* json_read.c - see json_read.h. json_parse() checks the whole text, so the others need not. */
#include "json_read.h"

#include "hearsay/base.h"

#include <ctype.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

enum { DEPTH_MAX = 32, ESCAPE_DIGITS = 4 };

static const char *skip_blanks(const char *p)
{
    return p + strspn(p, " \t\r\n");
}

/* The functions below return the end of the value at p, or NULL if that value is malformed. */

static const char *skip_string(const char *p)
{
    if (*p != '"')
        return NULL;
    for (p++; *p != '"'; p++) {
        if (p[0] == '\\' && p[1] == 'u' && strspn(p + 2, "0123456789abcdefABCDEF") < ESCAPE_DIGITS)
            return NULL;
        p += *p == '\\';
        if ((unsigned char)*p < ' ')
            return NULL;
    }
    return p + 1;
}

static const char *skip_scalar(const char *p)
{
    static const char *const words[] = {"true", "false", "null"};
    char *end;

    for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++)
        if (strncmp(p, words[i], strlen(words[i])) == 0)
            return p + strlen(words[i]);
    if (!isdigit((unsigned char)p[*p == '-']))
        return skip_string(p);
    (void)strtod(p, &end);
    return end;
}

static const char *skip_key(const char *p)
{
    const char *end = skip_string(p);

    return end != NULL && *skip_blanks(end) == ':' ? skip_blanks(skip_blanks(end) + 1) : NULL;
}

static const char *skip_value(const char *p)
{
    char closers[DEPTH_MAX];
    size_t depth = 0;

    while (p != NULL) {
        bool is_opened = *p == '{' || *p == '[';
        if (is_opened && depth == DEPTH_MAX)
            return NULL;
        if (is_opened)
            closers[depth++] = *p == '{' ? '}' : ']';
        p = is_opened ? p + 1 : skip_scalar(p);
        for (; p != NULL && depth > 0 && *skip_blanks(p) == closers[depth - 1]; depth--) {
            p = skip_blanks(p) + 1;
            is_opened = false;
        }
        if (p == NULL || depth == 0)
            return p;
        p = skip_blanks(p);
        if (!is_opened && *p != ',')
            return NULL;
        p = is_opened ? p : skip_blanks(p + 1);
        p = closers[depth - 1] == '}' ? skip_key(p) : p;
    }
    return NULL;
}

struct json json_parse(const char *text)
{
    const char *p = skip_blanks(text != NULL ? text : ""), *end = skip_value(p);

    if (end == NULL || *skip_blanks(end) != '\0')
        return (struct json){0};
    return (struct json){p, (size_t)(end - p)};
}

/* The rest begins with the opening bracket, and later with a comma. */
bool json_shift(struct json *rest, struct json *key, struct json *value)
{
    if (rest->n == 0 || strchr("{[,", *rest->p) == NULL)
        return false;
    const char *p = skip_blanks(rest->p + 1), *end = rest->p + rest->n;

    if (p == end - 1)
        return false;
    *key = (struct json){0};
    if (end[-1] == '}') {
        *key = (struct json){p, (size_t)(skip_string(p) - p)};
        p = skip_key(p);
    }
    *value = (struct json){p, (size_t)(skip_value(p) - p)};
    p = skip_blanks(p + value->n);
    *rest = (struct json){p, (size_t)(end - p)};
    return true;
}

struct json json_member(struct json object, const char *key)
{
    for (struct json name, value; json_shift(&object, &name, &value);)
        if (name.n == strlen(key) + 2 && memcmp(name.p + 1, key, name.n - 2) == 0)
            return value;
    return (struct json){0};
}

bool json_equals(struct json a, struct json b)
{
    return a.n == b.n && (a.n == 0 || memcmp(a.p, b.p, a.n) == 0);
}

double json_number(struct json object, const char *key)
{
    struct json v = json_member(object, key);

    return v.n > 0 && isdigit((unsigned char)v.p[*v.p == '-']) ? strtod(v.p, NULL) : (double)NAN;
}

/* Reads the escape at *p. Only printable ASCII keeps its value. */
static char unescape(const char **p)
{
    char digits[ESCAPE_DIGITS + 1] = "", kind = (*p)[1];

    *p += 2;
    if (kind != 'u')
        return (char)(isalpha((unsigned char)kind) ? ' ' : kind);
    memcpy(digits, *p, ESCAPE_DIGITS);
    *p += ESCAPE_DIGITS;
    long code = strtol(digits, NULL, 16);

    return (char)(code >= ' ' && code <= '~' ? code : '?');
}

const char *json_text(struct json value, char *to, size_t size)
{
    size_t n = 0;

    if (value.n > 0 && *value.p == '"')
        for (const char *p = value.p + 1; *p != '"' && n + 1 < size; n++)
            to[n] = (char)(*p == '\\' ? unescape(&p) : *p++);
    to[n] = '\0';
    hs_make_printable(to);
    return to;
}

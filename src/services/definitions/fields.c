/* fields.c - reads and writes sequences of KEY=VALUE fields. */
#include "hearsay/definitions.h"

#include "hearsay/base.h"

#include <stdarg.h>
#include <string.h>

/* Most fields differ from the prefix in the first byte, so a loop is faster than strncmp(). */
const char *hs_fields_next(struct hs_fields *f, const char *prefix)
{
    while (f->p < f->end) {
        const char *at = f->p, *wanted = prefix;
        for (; *wanted != '\0' && *at == *wanted; at++)
            wanted++;
        f->p = at + strlen(at) + 1;
        if (*wanted == '\0')
            return at;
    }
    return NULL;
}

const char *hs_fields_get(struct hs_fields f, const char *prefix, const char *otherwise)
{
    const char *value = hs_fields_next(&f, prefix);
    return value != NULL ? value : otherwise;
}

static int64_t read_number(struct hs_fields f, const char *prefix, int64_t otherwise, int64_t max)
{
    const char *text = hs_fields_next(&f, prefix);
    int64_t value;
    if (text == NULL)
        return otherwise;
    return hs_number_shift(&text, max, &value) && *text == '\0' ? value : -1;
}

int64_t hs_fields_number(struct hs_fields f, const char *prefix, int64_t otherwise)
{
    return read_number(f, prefix, otherwise, INT32_MAX);
}

int64_t hs_fields_ms(struct hs_fields f, const char *prefix, int64_t otherwise)
{
    return read_number(f, prefix, otherwise, INT64_C(10000000000000));
}

size_t hs_fields_count(struct hs_fields f, const char *prefix)
{
    size_t n = 0;
    while (hs_fields_next(&f, prefix) != NULL)
        n++;
    return n;
}

bool hs_fields_equal(struct hs_fields a, struct hs_fields b)
{
    return a.end - a.p == b.end - b.p &&
           (a.p == a.end || memcmp(a.p, b.p, (size_t)(a.end - a.p)) == 0);
}

bool hs_fields_shift(struct hs_fields *f, const char *prefix, struct hs_fields *section)
{
    const char *first = hs_fields_next(f, prefix);
    if (first == NULL)
        return false;
    const char *next = hs_fields_next(f, prefix);
    f->p = next != NULL ? next - strlen(prefix) : f->end;
    *section = (struct hs_fields){first - strlen(prefix), f->p};
    return true;
}

bool hs_fields_find(struct hs_fields f, const char *prefix, const char *key, const char *value,
                    struct hs_fields *section)
{
    while (hs_fields_shift(&f, prefix, section))
        if (strcmp(hs_fields_get(*section, key, ""), value) == 0)
            return true;
    return false;
}

void hs_fields_clear(struct hs_field_buffer *b)
{
    b->n = 0;
    b->is_full = false;
}

void hs_fields_put(struct hs_field_buffer *b, const char *fmt, ...)
{
    size_t room = sizeof(b->p) - b->n;
    va_list args;
    va_start(args, fmt);
    int n = vsnprintf(b->p + b->n, room, fmt, args);
    va_end(args);
    if (n >= 0 && (size_t)n < room)
        b->n += (uint32_t)n + 1;
    else
        b->is_full = true;
}

void hs_fields_append(struct hs_field_buffer *b, struct hs_fields f)
{
    size_t n = (size_t)(f.end - f.p);
    if (n > sizeof(b->p) - b->n) {
        b->is_full = true;
        return;
    }
    memcpy(b->p + b->n, f.p, n);
    b->n += (uint32_t)n;
}

/* json.h - writes compact JSON into a text buffer, one value at a time.
 *
 * The writer has no state of its own: the buffer's last byte shows whether a comma is due. A key is
 * NULL at the top level, in an array, and after hs_json_key().
 *
 * Keys and strings may hold any bytes. Each byte of invalid UTF-8 becomes U+FFFD. Unprintable
 * characters are escaped, and so are '<', '>' and '&', so that no text can end a <script> element.
 *
 * Threads, memory and errors: as in buffer.h.
 */
#ifndef HEARSAY_JSON_H
#define HEARSAY_JSON_H

#include "hearsay/buffer.h"

/* bracket is '{' or '[', and then '}' or ']'. */
void hs_json_open(struct hs_buffer *out, const char *key, char bracket);
void hs_json_close(struct hs_buffer *out, char bracket);

void hs_json_text(struct hs_buffer *out, const char *key, const char *s, size_t n);
/* NULL becomes null. */
void hs_json_string(struct hs_buffer *out, const char *key, const char *s);
void hs_json_int(struct hs_buffer *out, const char *key, int64_t number);
void hs_json_uint(struct hs_buffer *out, const char *key, uint64_t number);
void hs_json_bool(struct hs_buffer *out, const char *key, bool value);

/* Begins a value that the caller then writes into the buffer, such as a formatted number. */
void hs_json_key(struct hs_buffer *out, const char *key);

/* Whether the next value needs a comma before it. */
static inline bool hs_json_is_comma_due(const struct hs_buffer *out)
{
    static const bool begins_value[256] = {
        [':'] = true, ['{'] = true, ['['] = true, [','] = true, ['\n'] = true, [' '] = true};
    return out->n > 0 && !begins_value[(uint8_t)out->p[out->n - 1]];
}

/* hs_json_key() for a key that needs no escape. A constant key costs only a few stores. */
static inline void hs_json_plain_key(struct hs_buffer *out, const char *key)
{
    if (hs_json_is_comma_due(out))
        hs_buffer_puts(out, ",");
    hs_buffer_puts(out, "\"");
    hs_buffer_puts(out, key);
    hs_buffer_puts(out, "\":");
}

/* Like hs_json_text() without a key, but leaves '<', '>' and '&', for JSON outside HTML. */
void hs_json_plain_text(struct hs_buffer *out, const char *s, size_t n);

#endif

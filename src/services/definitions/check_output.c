/* check_output.c - keeps the last bytes of a check's output, and makes them safe to show. */
#include "hearsay/services.h"

#include "hearsay/base.h"

void hs_output_add(struct hs_output *o, const char *bytes, size_t n)
{
    for (size_t i = n > HS_OUTPUT_MAX ? n - HS_OUTPUT_MAX : 0; i < n; i++)
        o->ring[(o->n + i) % HS_OUTPUT_MAX] = bytes[i];
    o->n += n;
}

const char *hs_output_text(const struct hs_output *o, char text[HS_OUTPUT_SIZE])
{
    char bytes[HS_OUTPUT_MAX], *out = text;
    size_t n = o->n < HS_OUTPUT_MAX ? o->n : HS_OUTPUT_MAX;
    for (size_t i = 0; i < n; i++)
        bytes[i] = o->ring[(o->n - n + i) % HS_OUTPUT_MAX];
    for (size_t i = 0, left = 0; i < n; i++) { /* left: the bytes of a character that is shown */
        left = left > 0                               ? left
               : bytes[i] == '\n' || bytes[i] == '\t' ? 1
                                                      : hs_printable_len(bytes + i, n - i);
        if (left > 0) {
            *out++ = bytes[i];
            left--;
        } else if (bytes[i] != '\r' || i + 1 == n || bytes[i + 1] != '\n') {
            *out++ = '?';
        }
    }
    *out = '\0';
    return text;
}

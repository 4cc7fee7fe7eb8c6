/* text.c - where the lines of a file are, however an editor saved it. */
#include "hearsay/resp.h"

#include <string.h>

size_t hs_resp_text_mark(const char *text, size_t n)
{
    return n >= 3 && memcmp(text, "\xef\xbb\xbf", 3) == 0 ? 3 : 0;
}

/* Of ASCII each second byte is 0. One zero is not enough: a file that was not written to
 * its end can have a row of them anywhere. */
bool hs_resp_text_is_utf16(const char *text, size_t n)
{
    if (n >= 2 && (memcmp(text, "\xff\xfe", 2) == 0 || memcmp(text, "\xfe\xff", 2) == 0))
        return true;
    bool is_zero[4];
    for (size_t i = 0; i < 4; i++)
        is_zero[i] = n >= 4 && text[i] == '\0';
    return is_zero[0] != is_zero[1] && is_zero[0] == is_zero[2] && is_zero[1] == is_zero[3];
}

size_t hs_resp_text_line(const char *text, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        if (text[i] == '\n')
            return i + 1;
        if (text[i] == '\r' && (i + 1 == n || text[i + 1] != '\n'))
            return i + 1;
    }
    return n;
}

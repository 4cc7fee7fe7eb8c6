/* ask_token.c - gives each subscriber of a member its own ID for a question.
 *
 * The subscriber's number is added to the last hexadecimal digits of the asker's random ID. The ID
 * thus keeps the form that every version of `hearsayctl answer` expects.
 */
#include "wire_int.h"

#include <string.h>

enum { FIXED_LEN = HS_ASK_TOKEN_LEN - 2 * sizeof(uint32_t) };

static const char DIGITS[] = "0123456789abcdef";

static bool read_digits(const uint8_t *token, uint32_t *n)
{
    *n = 0;
    for (uint32_t i = FIXED_LEN; i < HS_ASK_TOKEN_LEN; i++) {
        uint32_t digit = (uint32_t)(token[i] <= '9' ? token[i] - '0' : token[i] - 'a' + 10) & 15;
        if (token[i] != (uint8_t)DIGITS[digit])
            return false;
        *n = *n << 4 | digit;
    }
    return true;
}

void hs_wire_ask_token_assign(uint8_t token[HS_ASK_TOKEN_LEN], uint32_t subscriber)
{
    uint32_t n;

    if (!read_digits(token, &n))
        return;
    n += subscriber;
    for (uint32_t i = HS_ASK_TOKEN_LEN; i-- > FIXED_LEN; n >>= 4)
        token[i] = (uint8_t)DIGITS[n & 15];
}

uint32_t hs_wire_ask_token_subscriber(const uint8_t asked[HS_ASK_TOKEN_LEN],
                                      const uint8_t token[HS_ASK_TOKEN_LEN])
{
    uint32_t first, n;

    if (memcmp(asked, token, FIXED_LEN) != 0 || !read_digits(asked, &first) ||
        !read_digits(token, &n))
        return UINT32_MAX;
    return n - first;
}

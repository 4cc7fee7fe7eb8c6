/* abridger.c - shortens the strings of a report while the report arrives.
 *
 * The Output of a report is whatever a probe printed: long, binary or cut within a character. A
 * refusal would leave a failed instance passing. So each string keeps only its first bytes, with
 * '?' for each escape and for each byte beyond printable ASCII. The end of the Output is decoded
 * apart.
 */
#include "abridger.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

enum { HIGH_SURROGATES = 0xd800, LOW_SURROGATES = 0xdc00, SURROGATES = 0x400, UNIT_DIGITS = 4 };

static void put_byte(struct abridger *a, uint32_t byte)
{
    if (a->is_output)
        hs_output_add(&a->output, &(char){(char)byte}, 1);
}

static void put_utf8(struct abridger *a, uint32_t point)
{
    static const uint8_t leads[] = {0, 0xc0, 0xe0, 0xf0};
    uint32_t more_n = point < 0x80 ? 0 : point < 0x800 ? 1 : point < 0x10000 ? 2 : 3;
    put_byte(a, leads[more_n] | point >> 6 * more_n);
    while (more_n-- > 0)
        put_byte(a, 0x80 | (point >> 6 * more_n & 0x3f));
}

/* Half a pair of surrogates is left out, or becomes invalid UTF-8. */
static void take_digit(struct abridger *a, uint8_t byte)
{
    a->unit =
        a->unit << 4 | ((uint32_t)(isdigit(byte) ? byte - '0' : tolower(byte) - 'a' + 10) & 0xf);
    if (++a->digits_n < UNIT_DIGITS)
        return;
    bool is_high = a->unit - HIGH_SURROGATES < SURROGATES;
    if (a->high_surrogate != 0 && a->unit - LOW_SURROGATES < SURROGATES)
        put_utf8(a, 0x10000 + (a->high_surrogate - HIGH_SURROGATES) * SURROGATES + a->unit -
                        LOW_SURROGATES);
    else if (!is_high)
        put_utf8(a, a->unit);
    a->high_surrogate = is_high ? a->unit : 0;
    a->state = ABRIDGER_STRING;
}

static void take_escape(struct abridger *a, uint8_t byte)
{
    static const char letters[] = "bfnrt", meanings[] = "\b\f\n\r\t";
    const char *letter = memchr(letters, byte, sizeof(letters) - 1);
    a->state = byte == 'u' ? ABRIDGER_DIGITS : ABRIDGER_STRING;
    a->digits_n = a->unit = 0;
    if (byte != 'u')
        put_byte(a, letter != NULL ? (uint8_t)meanings[letter - letters] : byte);
}

static void take_outside(struct abridger *a, uint8_t byte)
{
    if (byte == '"') {
        a->state = ABRIDGER_STRING;
        a->kept_n = 0;
    } else if (byte == ':') {
        a->is_output =
            a->kept_n == strlen("Output") && strncasecmp(a->kept, "Output", a->kept_n) == 0;
    } else if (!isspace(byte)) {
        a->is_output = false;
    }
}

int abridger_step(struct abridger *a, uint8_t byte)
{
    if (a->state == ABRIDGER_OUTSIDE) {
        take_outside(a, byte);
        return byte;
    }
    if (a->state == ABRIDGER_ESCAPE) {
        take_escape(a, byte);
        return -1;
    }
    if (a->state == ABRIDGER_DIGITS && isxdigit(byte)) {
        take_digit(a, byte);
        return -1;
    }
    a->state = byte == '"' ? ABRIDGER_OUTSIDE : byte == '\\' ? ABRIDGER_ESCAPE : ABRIDGER_STRING;
    if (byte == '"')
        return byte;
    if (byte != '\\')
        put_byte(a, byte);
    if (a->kept_n == ABRIDGER_KEPT_MAX)
        return -1;
    return a->kept[a->kept_n++] = (char)(byte >= ' ' && byte <= '~' && byte != '\\' ? byte : '?');
}

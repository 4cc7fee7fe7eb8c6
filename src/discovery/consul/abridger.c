/* abridger.c - shortens the strings of a report while the report arrives.
 *
 * The Output of a report is whatever a probe printed: long, binary or cut within a character. Only
 * the Status matters, and a refusal would leave a failed instance passing. So each string keeps
 * only its first bytes, with '?' for each escape and for each byte beyond printable ASCII.
 */
#include "consul_int.h"

enum { KEPT_MAX = 32 }; /* longer than the key and the values of Status */

int abridger_step(struct abridger *a, uint8_t byte)
{
    if (a->state == ABRIDGER_ESCAPE) {
        a->state = ABRIDGER_STRING;
        return -1;
    }
    if (byte == '"') {
        a->state = a->state == ABRIDGER_OUTSIDE ? ABRIDGER_STRING : ABRIDGER_OUTSIDE;
        a->kept_n = 0;
        return byte;
    }
    if (a->state == ABRIDGER_OUTSIDE)
        return byte;
    if (byte == '\\')
        a->state = ABRIDGER_ESCAPE;
    if (a->kept_n == KEPT_MAX)
        return -1;
    a->kept_n++;
    return byte >= ' ' && byte <= '~' && byte != '\\' ? byte : '?';
}

/* abridger.h - shortens the strings of a report while it arrives, and keeps its Output. Pure. */
#ifndef ABRIDGER_H
#define ABRIDGER_H

#include "hearsay/services.h"

enum { ABRIDGER_KEPT_MAX = 32 }; /* longer than the keys, and than the values of Status */

/* Starts zeroed. */
struct abridger {
    enum { ABRIDGER_OUTSIDE, ABRIDGER_STRING, ABRIDGER_ESCAPE, ABRIDGER_DIGITS } state;
    uint32_t kept_n; /* of the present or the last string */
    char kept[ABRIDGER_KEPT_MAX];
    bool is_output;          /* the present value has the key Output */
    uint32_t digits_n, unit; /* of an escape with four hexadecimal digits */
    uint32_t high_surrogate; /* that awaits its other half, or 0 */
    struct hs_output output;
};

/* Takes the next byte of a JSON text. Returns the byte to keep in its place, or -1. */
int abridger_step(struct abridger *a, uint8_t byte);

#endif

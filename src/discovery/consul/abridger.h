/* abridger.h - shortens the strings of a JSON text while the text arrives. Pure. */
#ifndef ABRIDGER_H
#define ABRIDGER_H

#include <stdint.h>

/* Starts zeroed. */
struct abridger {
    enum { ABRIDGER_OUTSIDE, ABRIDGER_STRING, ABRIDGER_ESCAPE } state;
    uint32_t kept_n; /* of the present string */
};

/* Takes the next byte of a JSON text. Returns the byte to keep in its place, or -1. */
int abridger_step(struct abridger *a, uint8_t byte);

#endif

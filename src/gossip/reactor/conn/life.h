/* life.h - the states of a connection's end. */
#ifndef REACTOR_LIFE_H
#define REACTOR_LIFE_H

/* A connection only moves forward, and may skip states. A link uses LIFE_OPEN, LIFE_DRAINING and
 * LIFE_CLOSING. clients/end_rules.c has the transitions of a client. */
enum life_state {
    LIFE_OPEN,
    LIFE_BROKEN,   /* commands that have arrived still run, and output is dropped */
    LIFE_DRAINING, /* input is discarded, and output is sent */
    LIFE_SHUT,     /* the FIN is queued behind the output, and input is still discarded */
    LIFE_DOOMED,   /* the next flush closes the client, without its output */
    LIFE_CLOSING,  /* shut down; freed once no I/O is pending */
};

#endif

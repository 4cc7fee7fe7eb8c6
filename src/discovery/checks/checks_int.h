/* checks_int.h - the parts of a check: the connection, the HTTP reply and the damping. */
#ifndef CHECKS_INT_H
#define CHECKS_INT_H

#include "hearsay/checks.h"

#define CHECK_RUNS UINT16_MAX /* in place of a result: the check has not ended yet */

/* ---- damping.c: pure ---- */

struct damping {
    uint16_t announced; /* HS_CHECK_PASSED, or why the service fails */
    uint32_t age;       /* checks since `announced` last changed */
    uint32_t streak;    /* consecutive checks that contradict passing or failing */
    uint32_t flaps;     /* failures without a stable period between them */
};

/* Applies the result of one check. Returns whether `announced` has changed. */
bool damping_step(struct damping *d, uint16_t result);

/* ---- http_reply.c: pure ---- */

enum { REPLY_BYTES_MAX = 4 << 20 };

enum reply_state {
    REPLY_STATUS,
    REPLY_HEADERS,
    REPLY_SIZED_BODY,
    REPLY_OPEN_BODY, /* ends when the server closes the connection */
    REPLY_CHUNK_SIZE,
    REPLY_CHUNK,
};

/* Starts zeroed. */
struct http_reply {
    enum reply_state state, body; /* body: the state that follows the headers */
    uint16_t status;
    size_t read_n, left_n; /* bytes in total; bytes to the end of the body or the chunk */
    size_t line_n;
    char line[64]; /* the start of the current line */
};

/* Reads the next n bytes; 0 means the end of the stream. Returns the result, or CHECK_RUNS. */
uint16_t http_reply_read(struct http_reply *r, const char *p, size_t n);

/* ---- probe.c ---- */

enum probe_state { PROBE_IDLE, PROBE_CONNECTING, PROBE_READING };

struct probe {
    enum probe_state state;
    int fd;
    char host[HS_ENDPOINT_TEXT_LEN];
    struct http_reply reply;
};

/* Both return the result, or CHECK_RUNS. Call probe_continue() when the socket is ready. */
uint16_t probe_start(struct probe *p, const struct hs_conf_service *s, const char *ip);
uint16_t probe_continue(struct probe *p, const struct hs_conf_service *s);
void probe_close(struct probe *p);

#endif

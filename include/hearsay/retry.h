/* retry.h - keeps a loop from spinning silently on a system call that keeps failing.
 *
 * A loop reports each failure. The first failure of a series is logged, and the health report shows
 * a series that has lasted for a second. A series ends 3 s after its last failure.
 *
 * Threads: any.
 * Bounds:  HS_RETRY_SERIES_MAX series at a time. A further series replaces the least recent one.
 */
#ifndef HEARSAY_RETRY_H
#define HEARSAY_RETRY_H

#include <poll.h>
#include <stdbool.h>

enum { HS_RETRY_SERIES_MAX = 16 };

struct hs_retry_failure {
    const char *task; /* a string literal that continues "Cannot", as in "accept connections" */
    int error;        /* an errno */
};

/* Reports a failure, for a caller that pauses by itself. Ignores EINTR. */
void hs_retry_note(const char *task, int error);
/* Reports a failure, and sleeps for 1 to 100 ms. The sleep keeps the caller's next deadline, which
 * is timeout_ms away; a negative value means none. Ignores EINTR. */
void hs_retry_pause(const char *task, int error, int timeout_ms);
/* Like poll(), but a failure is reported, pauses, and leaves no descriptor ready. */
int hs_retry_poll(struct pollfd *fds, nfds_t n, int timeout_ms);
/* Writes the series that have lasted, and a recent lack of memory. Returns their number. */
unsigned hs_retry_lasting(struct hs_retry_failure out[HS_RETRY_SERIES_MAX]);

#endif

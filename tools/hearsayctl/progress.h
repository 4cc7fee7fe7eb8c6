/* progress.h - the progress line on standard error. */
#ifndef HEARSAYCTL_PROGRESS_H
#define HEARSAYCTL_PROGRESS_H

#include <stdbool.h>

/* On a terminal the line is redrawn in place. Otherwise a line is printed every five seconds. */
void progress_init(bool is_terminal);
void progress(const char *fmt, ...) __attribute__((format(printf, 1, 2)));
/* Call this before any other output. */
void progress_clear(void);

#endif

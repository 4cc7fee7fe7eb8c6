/* program.h - runs a user's program, without a shell. */
#ifndef HEARSAYCTL_PROGRAM_H
#define HEARSAYCTL_PROGRAM_H

#include "hearsay/services.h"

#include <stddef.h>
#include <sys/types.h>

/* Call once, before any connection is opened. */
void program_prepare(void);
/* The program reads `input`, and writes to the descriptor `output`. Returns 0, or an errno. */
int program_start(pid_t *pid, char **argv, const char *input, size_t n, int output);
/* Runs a program to its end. Returns its exit status, or a negative errno if it did not start. */
int program_run(char **argv, const char *input);
/* The same without input, and with both of the program's streams in *out. At the mono ms `until_ms`
 * it kills the program with its children, and returns -ETIMEDOUT. */
int program_capture(char **argv, int64_t until_ms, struct hs_output *out);

#endif

/* program.h - runs a user's program, without a shell. */
#ifndef HEARSAYCTL_PROGRAM_H
#define HEARSAYCTL_PROGRAM_H

#include <stddef.h>
#include <sys/types.h>

/* Call once, before any connection is opened. */
void program_prepare(void);
/* The program reads `input`, and writes to the descriptor `output`. Returns 0, or an errno. */
int program_start(pid_t *pid, char **argv, const char *input, size_t n, int output);
/* Runs a program to its end. Returns its exit status, or a negative errno if it did not start. */
int program_run(char **argv, const char *input);

#endif

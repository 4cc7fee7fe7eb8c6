/* server.h - a server that the tool starts for one run, with its own ports and directory.
 *
 * Functions that return an int return 0, or the exit status 2 after printing the reason.
 */
#ifndef HEARSAY_BENCH_SERVER_H
#define HEARSAY_BENCH_SERVER_H

#include "cli/options.h"

#include <sys/types.h>

enum { SCRATCH_PATH_SIZE = 512, SERVER_WORDS_MAX = 24 };

/* Makes a private directory below TMPDIR. On failure, the path is empty. */
int scratch_create(char path[SCRATCH_PATH_SIZE]);
/* Removes the directory, unless it has subdirectories. An empty path is ignored. */
void scratch_remove(const char *path);

struct scratch_server {
    pid_t pid; /* 0 until it runs */
    char dir[SCRATCH_PATH_SIZE];
};

/* Runs the program words[0], waits until it answers, and makes it the target in *o. The words end
 * with NULL, and may contain {dir}, {port}, and {port+1} to {port+3}. Call server_stop() in either
 * case. */
int server_start(struct scratch_server *s, const char *const *words, struct options *o);
/* Ends the process with that signal, or else with SIGKILL. The directory stays. */
void server_stop(struct scratch_server *s, int signal);
/* Call in a new child process, so that it cannot outlive the tool. */
void child_follow(pid_t parent);

#endif

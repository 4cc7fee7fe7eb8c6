/* watch.c - --watch: repeats a command until it is interrupted.
 *
 * Each round is a child process. An error, such as a node that is restarting, therefore ends only
 * that round, and no command needs to unwind. */
#include "ctl.h"

#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

/* The round's output is buffered, so that the old screen stays until the new one is complete. */
static void begin_round(const struct options *o)
{
    static char buffer[1 << 16];
    char now[HS_WALL_TEXT_LEN];
    setvbuf(stdout, buffer, _IOFBF, sizeof(buffer));
    if (output_is_json())
        return;
    hs_wall_text(hs_clock().wall, now);
    say_new_screen();
    say_line(BOLD, "%s at %s, every %s", o->command->name, now, duration_text(o->interval_ms));
}

/* False as soon as nobody reads the output any more. */
static bool await_next_round(int64_t ms)
{
    struct pollfd out = {.fd = STDOUT_FILENO};
    return poll(&out, 1, ms < INT_MAX ? (int)ms : INT_MAX) <= 0;
}

void watch_repeat(const struct options *o)
{
    do {
        pid_t round = fork();
        if (round < 0)
            die(EXIT_CANNOT_ASK, "cannot start a process: %s", strerror(errno));
        if (round == 0) {
            begin_round(o);
            return;
        }
        waitpid(round, NULL, 0);
    } while (await_next_round(o->interval_ms));
    exit(EXIT_OK);
}

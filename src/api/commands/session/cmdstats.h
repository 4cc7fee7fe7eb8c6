/* cmdstats.h - what INFO commandstats and LATENCY HISTOGRAM tell, counted per reactor. Threads: a
 * reactor counts in its own array, any thread may read and reset it. Memory: made
 * once for all commands. Errors: none but at init, for memory. */
#ifndef HEARSAY_COMMANDS_CMDSTATS_H
#define HEARSAY_COMMANDS_CMDSTATS_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

struct commands_cmd;
struct call;
struct hs_commands;
struct reactor;
struct session;
struct hs_buffer;

/* Times are counted by powers of two from 1.024 us on, as stock servers show them;
 * the last place is for all that took half a second or more. */
enum { CMDSTAT_TIMES = 21 };

/* Of one command or subcommand. */
struct cmdstat {
    _Atomic uint64_t ns, rejected, failed;
    _Atomic uint64_t times[CMDSTAT_TIMES]; /* all together: its calls */
};

bool commands_cmdstats_init(struct reactor *r);
void commands_cmdstats_fini(struct reactor *r);
void commands_cmdstats_ran(struct call *c, uint64_t ns, bool failed);
/* The session's last command has run n more times, in one batch. */
void commands_cmdstats_repeated(struct session *s, uint32_t n, uint64_t total_ns);
void commands_cmdstats_rejected(struct call *c);
/* The owner's answer to the session's last command was an error. */
void commands_cmdstats_failed_late(struct session *s);
void commands_cmdstats_reset(struct hs_commands *a);
/* How often a command, or a subcommand if that is not NULL, took how long. */
void commands_cmdstats_times(const struct hs_commands *a, const struct commands_cmd *top,
                             const struct commands_cmd *sub, uint64_t times[CMDSTAT_TIMES]);
/* The longest time that place i counts. */
uint64_t commands_cmdstats_time_ns(uint32_t i);
void commands_info_commandstats(struct hs_buffer *out, struct call *c);

#endif

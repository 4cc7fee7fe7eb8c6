/* hearsay-sim.h - what the files of this program share.
 */
#ifndef HEARSAY_SIM_PROGRAM_H
#define HEARSAY_SIM_PROGRAM_H

#include "hearsay/dashboard.h"
#include "hearsay/resp.h"
#include "hearsay/sim.h"

#include <stdio.h>

enum { STORY_MAX = 64 * 1024, COMMAND_MAX = 16 * 1024, THEN_MAX = 16 };

struct tool {
    const char *program; /* as it was called */
    struct hs_sim_opts sim;
    char story[STORY_MAX];
    const char *scenario, *trace, *notes, *report, *json, *seeds;
    const char *kill, *kill_at, *heal_at;
    const char *then[THEN_MAX]; /* stories that go on from the end of this one */
    unsigned then_n;
    int64_t replicas_per_master;
    uint64_t many, seed_from;
    unsigned jobs;
    bool in_turn;      /* they follow each other; else each has a cluster of its own */
    bool quiet, whole; /* whole: do not reduce what fails */
    struct hs_dashboard_recording *film; /* for report: what this node has seen so far */
    uint32_t watcher;
};

/* Exits after --help, --version and what it does not understand. */
void options_read(struct tool *t, int argc, char **argv);

void help_print(void);

/* Both replace control characters other than line ends with '?'. */
void terminal_clean(char *text);
void terminal_printf(FILE *out, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

void print_result(FILE *out, const struct tool *t, const struct hs_sim_result *r, double wall_s);
void print_json(FILE *out, const struct tool *t, const struct hs_sim_result *r, double wall_s);
void print_report(FILE *out, const struct tool *t, const struct hs_sim_result *r, double wall_s);

/* The exit status. */
int many_run(struct tool *t);

#endif

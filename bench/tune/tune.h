/* tune.h - --tune: measures a configuration under a load, and then a few variants of it.
 *
 * The sections below are in call order. Functions that return an int return 0, or the exit status 2
 * after printing the reason.
 */
#ifndef HEARSAY_BENCH_TUNE_H
#define HEARSAY_BENCH_TUNE_H

#include "bench.h"
#include "choice.h"
#include "flags.h"
#include "run/side.h"

enum { COPY_PATH_SIZE = SCRATCH_PATH_SIZE + 16, VARIANT_NAME_SIZE = 64 };

struct variant {
    char name[VARIANT_NAME_SIZE];
    const struct flag *flags[FLAGS_MAX];
    uint32_t flags_n;
    struct side side;
};

struct tune {
    struct options o; /* with the whole load, and the copy's password and key */
    char hearsayd[HS_REAL_PATH_MAX];
    struct hs_conf_files file;
    bool has_dns, has_consul; /* in the file, or needed by the load */

    struct hs_buffer estimate_text;
    struct json estimate; /* of hearsayd --explain */
    uint32_t hops;        /* to the deepest member; 0 without messages */

    char dir[SCRATCH_PATH_SIZE], copy[COPY_PATH_SIZE], key[COPY_PATH_SIZE];
    char password[HS_KEY_TEXT_LEN];
    char left_out[2048]; /* the file's directives whose cost the copy lacks */

    struct variant variants[VARIANTS_MAX];
    uint32_t variants_n;
    uint32_t rounds_n; /* that every variant has completed */

    struct measured measured[VARIANTS_MAX];
    enum machine machine;
    double others_cores, waiting_threads; /* medians of all runs */
    struct choice choice;
};

/* ---- copy.c ---- */

/* Reads the user's file into t->file. */
int copy_read(struct tune *t);
/* Writes the configuration of the targets into t->dir. */
int copy_write(struct tune *t);

/* ---- estimate.c ---- */

/* Runs hearsayd --explain, which checks the file, and completes the load in t->o. */
int estimate_read(struct tune *t, int64_t deadline_ns);

/* ---- weigh.c ---- */

/* The p99 time of a message to the last member, or NAN without messages. */
struct spread weigh_last_member_us(const struct tune *t, const struct variant *v);
/* Sets t->machine and its figures from all runs so far. */
void weigh_machine(struct tune *t);
/* Sets t->measured and t->choice. */
void weigh_variants(struct tune *t);

struct provision {
    double millicores, limit_millicores, memory_mib, open_files;
};

/* For the chosen variant. */
struct provision weigh_provision(const struct tune *t);

/* ---- answer_text.c, answer_json.c ---- */

void answer_print_plan(FILE *f, const struct tune *t);
void answer_print(FILE *f, const struct tune *t);
bool answer_save(const struct tune *t);

#endif

/* side.h - one of the servers that --compare or --tune measures, with the results of its rounds.
 *
 * The sides take turns (A B A B), because a machine's speed drifts. Each run has a new server, and
 * a new process of the tool, which returns its result as JSON.
 */
#ifndef HEARSAY_BENCH_SIDE_H
#define HEARSAY_BENCH_SIDE_H

#include "hearsay/buffer.h"
#include "output/figures.h"
#include "output/spread.h"
#include "server.h"

struct side {
    const char *words[SERVER_WORDS_MAX]; /* see server_start() */
    struct options options;              /* of its runs */
    struct hs_buffer texts[ROUNDS_MAX];
    struct json runs[ROUNDS_MAX]; /* in those texts */
    uint32_t runs_n;
};

enum { SIDE_LATE = 3 };

/* Adds one run, and returns its exit status. Returns SIDE_LATE, and adds nothing, if the run has
 * not ended by deadline_ns. Only --compare gets the run's report, and a failed server's log. */
int side_run(struct side *s, int64_t deadline_ns);
/* Adds the saved result of one run. Returns 0, or 2 after printing the reason. */
int side_load(struct side *s, const char *path);
void side_free(struct side *s);
struct spread side_spread(const struct side *s, enum figure f);
/* Writes the fields that describe the side's target. */
void side_json(struct hs_buffer *out, const struct side *s);

enum { TEXT_BYTES_MAX = 1 << 20 }; /* over five times the largest result */

/* Reads to the end. Returns 0, or a negative errno: -ETIMEDOUT at deadline_ns, -EINTR after
 * Ctrl-C, and -EFBIG above TEXT_BYTES_MAX. */
int text_read(int fd, struct hs_buffer *text, int64_t deadline_ns);

#endif

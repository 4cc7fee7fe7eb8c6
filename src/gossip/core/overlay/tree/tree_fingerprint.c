/* tree_fingerprint.c - lets a publisher check that a peer's messages are those that it published.
 *
 * A process that was reverted to a snapshot numbers its new messages like those that it has
 * forgotten. If it has passed a peer's position before they meet, only the contents differ.
 *
 * A node therefore sends the publisher a fingerprint of its last 15 runs, with each announcement
 * but a child's progress report. The fingerprint covers each run's length, and 256 bytes at both
 * ends. After a wrong fingerprint, or a peer's position beyond its own, the publisher becomes a new
 * process (fleet/life/clones.c) whose record makes the members report a possible loss, as after a
 * crash.
 */
#include "tree.h"

enum {
    RUNS_MAX = 15,      /* the low bits of a fingerprint count its runs */
    HASHED_BYTES = 256, /* at each end of a run, which bounds the cost of long runs */
};

/* Hashes the run that was appended last. The repair buffer is no source for that, because another
 * thread may still be copying a received run into it. */
void tree_fingerprint_add(struct tree *t, const uint8_t *frame)
{
    struct stored_run *r = run_at(t, t->runs_end - 1);
    const uint8_t *bodies = frame + HS_RUN_HDR_LEN;
    size_t len = r->len - HS_RUN_HDR_LEN, n = len < HASHED_BYTES ? len : HASHED_BYTES;

    r->hash = hs_wire_mix(hs_wire_mix(hs_hash(bodies, n), hs_hash(bodies + len - n, n)), len);
}

/* Covers up to `max` consecutive runs. `end` is 1 + the sequence number of the last. */
static uint64_t fingerprint_of(const struct tree *t, uint64_t end, uint64_t max)
{
    uint64_t hash = 0, runs_n = 0, position = run_at(t, end - 1)->end;

    for (; runs_n < max && end > t->runs_from && run_at(t, end - 1)->end == position; runs_n++) {
        const struct stored_run *r = run_at(t, end - 1);
        hash = hs_wire_mix(hash, r->hash);
        position -= r->messages_n;
        end = r->previous;
    }
    return (hash & ~(uint64_t)RUNS_MAX) | runs_n;
}

/* False if this node holds no run. */
bool tree_fingerprint(const struct hs_core *c, const struct stream *s, struct hs_announcement *a)
{
    const struct tree *t = c->mesh.tree;
    uint64_t end = s->runs_end;

    if (end <= t->runs_from)
        return false;
    a->key = fingerprint_of(t, end, RUNS_MAX);
    a->next = run_at(t, end - 1)->end;
    return true;
}

/* `about` is the full announcement before the fingerprint. Runs that have left the repair buffer
 * prove nothing. */
void tree_fingerprint_read(struct hs_core *c, const struct hs_announcement *about,
                           const struct hs_announcement *a)
{
    const struct tree *t = c->mesh.tree;
    const struct stream *s = own_stream(t);

    if (!core_may_have_clones(c) || s == NULL || about->key != s->key ||
        about->incarnation != s->incarnation || a->next <= s->oldest || a->next > s->next)
        return;
    uint64_t seq = tree_buffer_find(t, s, a->next - 1), runs_n = a->key & RUNS_MAX;
    uint64_t own = fingerprint_of(t, seq + 1, runs_n);
    bool is_held = (own & RUNS_MAX) == runs_n || s->oldest == 0;

    if (run_at(t, seq)->end != a->next || (is_held && own != a->key))
        c->own.is_copied = true;
}

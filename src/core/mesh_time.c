/* mesh_time.c - the periods of the overlay.
 *
 * They stretch with the delays that this node measures. A starved machine therefore sends fewer and
 * larger frames, and suspects its neighbours later.
 */
#include "core_int.h"

enum {
    BEAT_PART = 10, /* of a node timeout */
    BEAT_MS_MAX = 1500,
    BATCH_MS_MIN = 20,
    BATCH_MS_MAX = 400,
    DELAY_PART = 4, /* of a node timeout: a longer delay is an outage */
};

int64_t core_mesh_beat_ms(const struct hs_core *c)
{
    return later(sooner(c->conf.node_timeout_ms / BEAT_PART, BEAT_MS_MAX), TICK_MS);
}

void core_mesh_delayed(struct hs_core *c, int64_t ms, bool is_own_timer)
{
    struct mesh *m = &c->mesh;

    ms = sooner(ms, c->conf.node_timeout_ms / DELAY_PART);
    m->delay_ms = later(m->delay_ms, ms);
    if (is_own_timer)
        m->late_ms = later(m->late_ms, ms);
}

/* How long a reply or a refutation may take (rule 18). */
int64_t core_mesh_patience_ms(const struct hs_core *c)
{
    return core_mesh_beat_ms(c) + 4 * c->mesh.delay_ms;
}

int64_t core_mesh_batch_ms(const struct hs_core *c)
{
    return sooner(BATCH_MS_MIN + 2 * c->mesh.late_ms, sooner(BATCH_MS_MAX, core_mesh_beat_ms(c)));
}

int64_t core_mesh_overdue_at(const struct hs_core *c, uint16_t ix)
{
    int64_t silent_since = later(c->hot[ix].ping_sent, last_data_received(c, ix));

    return later(silent_since + core_mesh_patience_ms(c), c->pause.pfail_after);
}

/* The timeline gives the states that the snapshots had at a moment, or says that it does not know.
 */
/* test: group=compute jobs=quick,asan */
#include "events_int.h"
#include "hs_test.h"

#include <string.h>

enum { NODES = 6, IDS = 12, STEPS = 6000, STEP_MS = 100, START_MS = 1000000, PAUSE_MS = 60000 };

static struct hs_events *w;
static struct hs_topo *views[2];
static struct hs_moment moment;

static void setup(void)
{
    w = hs_events_create(&(struct hs_events_conf){.nodes_max = NODES});
    for (int i = 0; i < 2; i++)
        views[i] = hs_topo_create(NODES, 0, 0);
    ck_assert(w != NULL && views[0] != NULL && views[1] != NULL);
}

static void teardown(void)
{
    hs_events_destroy(w);
    hs_topo_destroy(views[0]);
    hs_topo_destroy(views[1]);
}

static struct hs_topo_node member(uint32_t id, enum hs_down_state state)
{
    static const uint16_t flags[HS_DOWN_STATES] = {
        [HS_DOWN_SUSPECTED] = HS_NODE_PFAIL, [HS_DOWN_FAILED] = HS_NODE_FAIL};
    struct hs_topo_node n = {
        .flags = flags[state], .is_unstable = state == HS_DOWN_UNSTABLE, .nodename = ""};

    memset(n.id.hex, (int)('a' + id), HS_ID_LEN);
    return n;
}

/* Publishes views[0], and then makes views[1] its copy. */
static void publish(int64_t at_ms, bool has_list)
{
    struct hs_topo *t = views[0];

    t->taken_ms = at_ms;
    t->is_fleet = true;
    t->has_list = has_list;
    timeline_published(w->timeline, at_ms);
    timeline_look(w, &(struct look){.old = views[1], .new = t, .has_dashboard = true});
    views[1]->nodes_n = t->nodes_n;
    memcpy(views[1]->nodes, t->nodes, NODES * sizeof(t->nodes[0]));
}

struct step {
    int64_t at_ms;
    bool has_list;
    enum hs_down_state states[IDS];
};

/* Members come, go, change their places and change their states. */
static void change_members(struct hs_prng *random, struct step *s)
{
    struct hs_topo *t = views[0];
    uint32_t first = hs_prng_below(random, IDS);

    t->nodes_n = 1 + hs_prng_below(random, NODES);
    for (uint32_t ix = 0; ix < t->nodes_n; ix++) {
        uint32_t id = (first + ix) % IDS;
        s->states[id] = hs_prng_below(random, HS_DOWN_STATES);
        t->nodes[ix] = member(id, s->states[id]);
    }
}

static void expect_states(const struct step *s, int64_t at_ms)
{
    uint32_t down_n = 0;

    for (uint32_t id = 0; id < IDS; id++) {
        struct hs_topo_node n = member(id, HS_DOWN_NO);
        hs_events_moment(w, at_ms, &n.id, &moment);
        ck_assert_int_eq(moment.focus.state, s->states[id]);
        down_n += s->states[id] != HS_DOWN_NO;
    }
    ck_assert_uint_eq(moment.down_n, down_n);
}

TEST(each_moment_is_right_or_unknown_and_the_oldest_give_way, .loops = 3)
{
    static struct step steps[STEPS];
    struct hs_prng random;
    uint32_t known_n = 0;

    hs_prng_seed(&random, (uint64_t)_i);
    for (int i = 0; i < STEPS; i++) {
        int64_t gap_ms = hs_prng_below(&random, 300) == 0 ? PAUSE_MS : STEP_MS;
        steps[i] = (struct step){.at_ms = (i > 0 ? steps[i - 1].at_ms : START_MS) + gap_ms,
                                 .has_list = hs_prng_below(&random, 20) != 0};
        change_members(&random, &steps[i]);
        publish(steps[i].at_ms, steps[i].has_list);
    }
    for (int i = 0; i + 1 < STEPS; i++) {
        int64_t at_ms = steps[i].at_ms + hs_prng_below(&random, STEP_MS);
        hs_events_moment(w, at_ms, NULL, &moment);
        if (!moment.is_known)
            continue;
        known_n++;
        ck_assert(steps[i].has_list && steps[i + 1].at_ms - steps[i].at_ms == STEP_MS);
        ck_assert_int_gt(i, STEPS / 2);
        expect_states(&steps[i], at_ms);
    }
    ck_assert_uint_gt(known_n, HS_TIMELINE_MAX / NODES);
}

TEST(a_step_back_of_the_clock_forgets_the_repeated_times_but_not_who_is_down)
{
    const int64_t back_ms = START_MS - 5000;

    views[0]->nodes_n = 2;
    views[0]->nodes[0] = member(0, HS_DOWN_FAILED);
    views[0]->nodes[1] = member(1, HS_DOWN_FAILED);
    publish(START_MS, true);
    views[0]->nodes[1] = member(1, HS_DOWN_NO);
    publish(START_MS + 1000, true);
    for (int64_t at_ms = back_ms; at_ms <= START_MS + 1000; at_ms += 1000)
        publish(at_ms, true);
    hs_events_moment(w, back_ms - 1, NULL, &moment);
    ck_assert(!moment.is_known);
    for (int64_t at_ms = back_ms + 3000; at_ms <= START_MS + 1000; at_ms += 500) {
        hs_events_moment(w, at_ms, NULL, &moment);
        ck_assert(moment.is_known);
        ck_assert_uint_eq(moment.counts[HS_DOWN_FAILED], 1);
    }
    hs_events_moment(w, START_MS + PAUSE_MS, NULL, &moment); /* the owner has stalled */
    ck_assert(!moment.is_known);
}

TEST(a_step_back_of_the_clock_keeps_the_earlier_times)
{
    views[0]->nodes_n = 1;
    for (int64_t s = 0; s <= 20; s++) {
        views[0]->nodes[0] = member(0, s >= 5 && s < 19 ? HS_DOWN_FAILED : HS_DOWN_NO);
        publish(START_MS + s * 1000, true);
    }
    for (int64_t s = 10; s <= 20; s++)
        publish(START_MS + s * 1000, true);
    for (int64_t s = 2; s <= 20; s++) {
        hs_events_moment(w, START_MS + s * 1000, NULL, &moment);
        ck_assert(moment.is_known == (s < 10 || s >= 12));
        ck_assert_uint_eq(moment.counts[HS_DOWN_FAILED], s >= 5 && s < 10);
    }
}

FIXTURE(.setup = setup, .teardown = teardown);

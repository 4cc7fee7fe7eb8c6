/* check_events_pace.c - a look that was held up does not keep the next one waiting. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "events_int.h"
#include "hs_test.h"

#include "hearsay/published.h"

#include <unistd.h>

enum { HELD_UP_MS = 200 };

static struct hs_events *w;

/* Other processes, or a slow disk, as far as the event thread can tell. */
static void hold_up(void *ctx)
{
    (void)ctx;
    usleep(HELD_UP_MS * 1000);
    hs_events_stop(w);
}

static void keep(void *p)
{
    (void)p;
}

TEST(time_in_which_others_ran_is_not_its_own)
{
    static struct hs_published views[2];
    struct hs_snapshot *snapshot = hs_snapshot_create(1, keep);
    w = hs_events_create(
        &(struct hs_events_conf){.snapshot = snapshot, .nodes_max = 1, .told = hold_up});
    ck_assert(snapshot != NULL && w != NULL);
    for (int i = 0; i < 2; i++) {
        struct hs_topo *t = hs_topo_create(1, 0, 0);
        ck_assert_ptr_nonnull(t);
        t->nodes_n = 1;
        t->nodes[0] = (struct hs_topo_node){.master = HS_TOPO_NONE, .flags = HS_NODE_MYSELF};
        t->nodes[0].hostname = t->nodes[0].nodename = t->nodes[0].zone = "";
        t->nodes[0].client_ipv4 = t->nodes[0].client_ipv6 = "";
        t->version = (uint64_t)i;
        t->ok = i == 1; /* which is an event */
        views[i] = (struct hs_published){.keepers = 9, .topo = t, .version = (uint64_t)i};
    }
    w->seen = &views[0];
    ck_assert(hs_snapshot_publish(snapshot, &views[1]));
    hs_events_run(w);
    ck_assert_uint_eq(hs_events_counter(w, EVENTS_looks), 1);
    ck_assert_uint_ge(hs_events_counter(w, EVENTS_look_ms_max), HELD_UP_MS);
    ck_assert_int_lt(w->next_ms - hs_clock().mono.ms, EVENTS_PACE * HELD_UP_MS / 2);
    hs_events_destroy(w);
    hs_snapshot_destroy(snapshot);
    for (int i = 0; i < 2; i++)
        hs_topo_destroy(views[i].topo);
}

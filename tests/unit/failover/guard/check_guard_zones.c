/* check_guard_zones.c - guards know where the others stand, and say once what is wrong. */
/* test: group=compute jobs=quick,asan-nightly */
#include "guard_world.h"
#include "hs_test.h"

#include <stdio.h>

static struct world w;

/* A letter for each guard's zone, '-' for none; then enough time to meet. */
static void stand(const char *zones)
{
    static struct hs_guard_actions out;
    for (int i = 0; i < w.guards_n; i++) {
        struct hs_guard_conf conf = w.conf;
        if (zones[i] != '-')
            snprintf(conf.zone, sizeof(conf.zone), "%c", zones[i]);
        struct hs_guard_event e = {.type = HS_GUARD_EV_CONF, .conf = &conf};
        hs_guard_step(w.guards[i].g, &e, (hs_mono){w.now}, &out);
    }
    w.warned = 0;
    world_run(&w, 20000);
}

TEST(a_zone_with_most_of_the_guards_is_told_once_by_each)
{
    static const struct {
        const char *zones;
        enum hs_guard_zoning verdict;
        uint32_t unsaid, crowd;
        int warned;
    } rows[] = {
        {"abcde", HS_GUARD_ZONES_FINE, 0, 1, 0},    {"aabbc", HS_GUARD_ZONES_FINE, 0, 2, 0},
        {"abaca", HS_GUARD_ZONES_CROWDED, 0, 3, 5}, {"bbbbb", HS_GUARD_ZONES_CROWDED, 0, 5, 0},
        {"abcd-", HS_GUARD_ZONES_UNSAID, 1, 1, 5},  {"aabbc", HS_GUARD_ZONES_FINE, 0, 2, 0},
        {"-----", HS_GUARD_ZONES_UNSAID, 5, 0, 5},
    };
    world_init(&w, 1, 3, 1, 5);
    stand("abcde");
    for (size_t r = 0; r < sizeof(rows) / sizeof(rows[0]); r++) {
        stand(rows[r].zones);
        for (int i = 0; i < w.guards_n; i++) {
            struct hs_guard_zones z;
            hs_guard_zones(w.guards[i].g, &z);
            ck_assert_msg(z.verdict == rows[r].verdict && z.unsaid == rows[r].unsaid &&
                              z.crowd == rows[r].crowd,
                          "%s: verdict %d, %u unsaid, %u together", rows[r].zones, (int)z.verdict,
                          z.unsaid, z.crowd);
        }
        ck_assert_msg(w.warned == rows[r].warned, "%s: %d lines", rows[r].zones, w.warned);
    }
    world_fini(&w);
}

/* check_core_saved_contacts.c - which members a fleet member writes to nodes.conf. */
/* test: group=compute jobs=quick,asan-nightly */
#include "scripted_fleet.h"

enum { LAST = 40 };

/* In ID order, the last two peers would not be saved. */
static void start_with_distant_neighbours(void)
{
    start_with(0);
    joins(LAST - 1);
    joins(LAST);
    joins(1);
    records_arrive(2, LAST - 2);
    run_past_beat(FLUSH_MS);
}

TEST(the_linked_members_are_saved_first_even_after_their_links_have_closed, .loops = 2)
{
    start_with_distant_neighbours();
    if (_i == 1) {
        command((struct hs_cmd){.type = HS_CMD_LEAVE, .is_stopping = true});
        closes(peers[LAST].in);
        run_past_beat(FLUSH_MS);
    }
    const struct hs_topo *t = saved();

    ck_assert_uint_eq(t->nodes_n, 17);
    ck_assert_uint_eq(peer_with(&t->nodes[1].id), LAST - 1);
    ck_assert_uint_eq(peer_with(&t->nodes[2].id), LAST);
}

TEST(a_new_neighbour_is_saved_only_during_a_split, .loops = 2)
{
    start_with_distant_neighbours();
    if (_i == 1) {
        silence(2, LAST - 2);
        suspect(2, LAST - 2);
        run(5 * TIMEOUT_MS);
        ck_assert(s.core->fleet.is_split);
    }
    uint32_t saves_n = script.saves_n;

    run_past_beat(FLUSH_MS);
    ck_assert_uint_eq(script.saves_n, saves_n);
    s.core->fleet.linked[0] = SELF; /* as if the first neighbour were new */
    run_past_beat(FLUSH_MS);
    ck_assert_uint_eq(script.saves_n - saves_n, (uint32_t)_i);
}

TEST(the_contacts_are_forced_to_disk_when_the_list_is_complete)
{
    s.conf.has_seeds = true;
    peers[1].flags = 0;
    start_with(1);
    uint64_t synced_n = COUNTER(saves_sync);

    ck_assert(!view()->has_list);
    mesh_frame(peers[1].in, HS_MESH_TABLE_END);
    ck_assert(view()->has_list);
    ck_assert_uint_eq(COUNTER(saves_sync), synced_n + 1);
    ck_assert_uint_eq(s.core->saves.members_n, 2); /* the save was not deferred */
}

FIXTURE(.setup = prepare_fleet, .teardown = stop);

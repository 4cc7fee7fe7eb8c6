/* check_core_view_patch.c - when a fleet's snapshot can be patched, and when it must be retaken. */
/* test: group=compute jobs=quick,asan-nightly */
#include "scripted_fleet.h"

enum { ROOMY = 8 * HS_TOPO_NODE_TEXTS_MAX };

static struct hs_core_places places;
static struct hs_topo *placed;

static void take_snapshot(uint32_t nodes_max, uint32_t strings_max)
{
    memset(&places, 0, sizeof(places));
    placed = hs_topo_create(nodes_max, 0, strings_max);
    ck_assert_ptr_nonnull(placed);
    hs_core_topology_placed(s.core, s.now, &places, placed);
}

static bool patch(void)
{
    return hs_core_topology_patch(s.core, s.now, &places, placed);
}

static void tear_down(void)
{
    hs_topo_destroy(placed);
    placed = NULL;
    stop();
}

TEST(a_fleet_takes_no_slot_from_a_peer_or_a_command)
{
    peers[1].has_slot = peers[2].has_slot = true;
    start_with(1);
    record_arrives(2);
    ck_assert_int_eq(solo_command(&s, (struct hs_cmd){.type = HS_CMD_SETSLOT_NODE,
                                                      .setslot = {.slot = 1, .id = peers[1].id}}),
                     HS_CMD_ERR_WATCH_ONLY);
    ck_assert_uint_eq(view()->slots_assigned, 0);
    ck_assert(hs_core_has_places(s.core));
}

TEST(a_cluster_has_no_patches)
{
    prepare_cluster(NAME, HS_MESH_SPARSE);
    start_with(0);
    ck_assert(!hs_core_has_places(s.core));
}

TEST(a_member_that_came_and_went_between_two_snapshots_changes_no_place)
{
    start_with(1);
    take_snapshot(4, ROOMY);
    record_arrives(2);
    forget(2);
    ck_assert(patch());
    ck_assert_uint_eq(placed->nodes_n, 2);
    ck_assert_uint_eq(placed->changed_n, 1); /* every patch has the local node */
    ck_assert_uint_eq(placed->changed[0], 0);
}

TEST(a_patch_fails_without_room_for_a_new_member)
{
    start_with(1);
    take_snapshot(3, ROOMY);
    record_arrives(2);
    ck_assert(patch());
    record_arrives(3);
    ck_assert(!patch());
}

TEST(a_patch_fails_without_room_for_the_longest_texts)
{
    start_with(1);
    take_snapshot(2, HS_TOPO_NODE_TEXTS_MAX - 1);
    ck_assert(!patch());
}

TEST(a_patch_fails_after_every_member_was_marked_as_changed)
{
    start_with(1);
    take_snapshot(2, ROOMY);
    command((struct hs_cmd){.type = HS_CMD_DEFINITIONS_KNOWN,
                            .definitions.is_for_all = true,
                            .definitions.message = &(struct hs_definitions_message){0}});
    ck_assert(!patch());
}

FIXTURE(.setup = prepare_fleet, .teardown = tear_down);

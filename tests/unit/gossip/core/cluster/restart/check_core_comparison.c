/* How long a restarted master refuses writes, by its own offset and its replicas' answers. */
/* test: group=compute jobs=quick,asan-nightly */
#include "scripted_cluster.h"

enum { FIRST_REPLICA = 3, REPLICAS = 2, SILENT = -1, OWN_DATA = 50 };
enum remedy { WAIT, FORGET, RESTORE, REMEDIES };

static const int64_t ANSWERS[] = {SILENT, 0, OWN_DATA, OWN_DATA + 1};

static void restart_with(int64_t own, const int64_t answer[REPLICAS])
{
    struct hs_topo *boot = three_voters_among(FIRST_REPLICA + REPLICAS);

    for (uint32_t i = FIRST_REPLICA; i < boot->nodes_n; i++) {
        boot->nodes[i].flags = HS_NODE_SLAVE;
        boot->nodes[i].master = SELF;
        peers[i].mesh = HS_MESH_CAPABLE; /* unlike a Redis server, which has no store to compare */
    }
    start_cluster(boot);
    command_succeeds((struct hs_cmd){.type = HS_CMD_OFFSET, .offset = own});
    for (uint32_t i = 0; i < REPLICAS; i++) {
        struct hs_hdr h = as_replica(header_of(FIRST_REPLICA + i), SELF);

        h.offset = (uint64_t)answer[i];
        if (answer[i] != SILENT)
            answers(FIRST_REPLICA + i, h);
    }
}

TEST(only_an_operator_ends_the_wait_of_an_empty_master_for_a_silent_replica,
     .loops = 2 * 4 * 4 * REMEDIES)
{
    int64_t own = _i % 2 == 0 ? 0 : OWN_DATA;
    const int64_t answer[REPLICAS] = {ANSWERS[_i / 2 % 4], ANSWERS[_i / 8 % 4]};
    enum remedy remedy = (enum remedy)(_i / 32);
    bool is_behind = answer[0] > own || answer[1] > own;
    bool lacks_answer = answer[0] == SILENT || answer[1] == SILENT;

    restart_with(own, answer);
    pass_ms(3L * T);
    enum hs_topo_hold hold = own == 0 && lacks_answer ? HS_HOLD_EMPTY : HS_HOLD_NONE;

    ck_assert_int_eq(view()->hold, is_behind ? HS_HOLD_BEHIND : hold);
    for (uint32_t i = 0; remedy == FORGET && i < REPLICAS; i++)
        if (answer[i] == SILENT)
            forget_node(FIRST_REPLICA + i);
    if (remedy == RESTORE)
        command_succeeds((struct hs_cmd){.type = HS_CMD_RESTORE});
    pass_ms(T);
    hold = remedy == WAIT ? hold : HS_HOLD_NONE;
    ck_assert_int_eq(view()->hold, is_behind && remedy != RESTORE ? HS_HOLD_BEHIND : hold);
}

FIXTURE(.setup = prepare_masters, .teardown = stop);

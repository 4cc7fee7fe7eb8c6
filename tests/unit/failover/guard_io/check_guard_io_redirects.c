/* check_guard_io_redirects.c - which disagreements about a slot leave clients without a server. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "guard_io_world.h"

#define B "bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb"
#define C "cccccccccccccccccccccccccccccccccccccccc"

enum { SOURCE = MASTER, TARGET = GUARD };

/* That member lists these slots for the source and the target. Returns its count of dead ends. */
static uint32_t list(uint32_t member, const char *const slots[2])
{
    char text[512];
    struct conn c = {.node = hs_guard_find(p->guard, &topo->nodes[member].id)};
    int n = snprintf(
        text, sizeof(text),
        B " :1@2 %smaster - 0 0 1 connected %s\n" C " :3@4 %smaster - 0 0 2 connected %s\n",
        member == SOURCE ? "myself," : "", slots[0], member == TARGET ? "myself," : "", slots[1]);
    guard_io_listing_reply(p, &c,
                           &(struct hs_reply){.type = HS_REPLY_BULK, .text = text, .n = (size_t)n});
    return p->lanes[c.node].status.dead_end.slots_n;
}

static void two_masters(void)
{
    topo->nodes[SOURCE].slots_n = topo->nodes[TARGET].slots_n = 5;
    look();
}

static const struct {
    const char *source[2], *target[2];
    uint32_t dead_n;
} rows[] = {
    {{"0-4", "5-9"}, {"0-4", "5-9"}, 0},
    {{"0-2", "3-9"}, {"0-4", "5-9"}, 2},
    {{"0-4 [4->-" C "]", "5-9"}, {"0-4", "5-9"}, 1},
    /* The target has deleted a slot. */
    {{"0-4", "5-9"}, {"0-4", "5-8"}, 1},
    /* The source has ended the migration, and the target has not. */
    {{"0-3", "4-9"}, {"0-4", "5-9 [4-<-" B "]"}, 1},
    /* The steps of a migration, however long each takes. */
    {{"0-4", "5-9"}, {"0-4", "5-9 [4-<-" B "]"}, 0},
    {{"0-4 [4->-" C "]", "5-9"}, {"0-4", "5-9 [4-<-" B "]"}, 0},
    {{"0-4 [4->-" C "]", "5-9"}, {"0-3", "4-9"}, 0},
    {{"0-3 [4->-" C "]", "4-9"}, {"0-3", "4-9"}, 0},
};

TEST(a_redirect_is_a_dead_end_while_the_target_keeps_rejecting_the_slot, .loops = ROWS(rows))
{
    two_masters();
    list(TARGET, rows[_i].target);
    ck_assert_uint_eq(list(SOURCE, rows[_i].source), 0);
    pass(60000);
    ck_assert_uint_eq(list(SOURCE, rows[_i].source), 0); /* the target's listing is old */
    list(TARGET, rows[_i].target);
    ck_assert_uint_eq(list(SOURCE, rows[_i].source), rows[_i].dead_n);
    list(TARGET, rows[0].target);
    ck_assert_uint_eq(list(SOURCE, rows[0].source), 0);
}

TEST(a_resharding_that_is_always_ahead_of_the_targets_listing_is_no_dead_end)
{
    static const char *const steps[][2] = {
        {"0-4", "5-9"}, {"0-3", "4-9"}, {"0-2", "3-9"}, {"0-1", "2-9"}};
    two_masters();
    for (int i = 1; i < 4; i++) {
        list(TARGET, steps[i - 1]);
        ck_assert_uint_eq(list(SOURCE, steps[i]), 0);
        pass(60000);
    }
}

TEST(listings_agree_only_if_every_slot_has_the_same_owner, .loops = 4)
{
    static const char *const slots[][2] = {
        {"0-4", "5-9 [4-<-" B "]"}, {"0-3", "4-9"}, {"5-9", "0-4"}, {"0-4", "5-8"}};
    uint64_t owners[2];
    two_masters();
    for (int i = 0; i < 2; i++) {
        list(TARGET, i ? slots[_i] : rows[0].target);
        owners[i] = p->lanes[hs_guard_find(p->guard, &topo->nodes[TARGET].id)].info.listing.owners;
    }
    ck_assert_int_eq(owners[0] == owners[1], _i == 0);
}

TEST(a_listing_names_a_master_with_a_running_replica_that_the_view_lacks, .loops = 7)
{
    static const struct {
        char id;
        const char *flags;
        bool is_in_view, is_doubted;
    } replicas[] = {
        {'c', "slave", true, false},        {'c', "slave", false, true},
        {'d', "slave", false, true},        {'d', "slave,fail", false, false},
        {'c', "master", false, false},      {'d', "master", false, true},
        {'d', "master,fail", false, false},
    };
    char text[512], id[HS_ID_LEN + 1] = "";
    topo->nodes[TARGET].master = replicas[_i].is_in_view ? SOURCE : HS_TOPO_NONE;
    look();
    struct conn c = {.node = hs_guard_find(p->guard, &topo->nodes[SOURCE].id)};
    memset(id, replicas[_i].id, HS_ID_LEN);
    int n = snprintf(text, sizeof(text),
                     B " :1@2 myself,master - 0 0 0 connected 0-16383\n"
                       "%s :3@4 %s %s 0 0 0 connected\n",
                     id, replicas[_i].flags, replicas[_i].flags[0] == 's' ? B : "-");
    guard_io_listing_reply(p, &c,
                           &(struct hs_reply){.type = HS_REPLY_BULK, .text = text, .n = (size_t)n});
    const struct hs_guard_listing *l = &p->lanes[c.node].info.listing;
    ck_assert_uint_eq(l->doubts_n, replicas[_i].is_doubted);
    unsigned flag =
        replicas[_i].flags[0] == 's' ? HS_GUARD_DOUBT_REPLICAS : HS_GUARD_DOUBT_NEWCOMER;
    ck_assert_uint_eq(l->doubts[0].flags, replicas[_i].is_doubted ? flag : 0);
}

/* A refusal lets a member guard trust masters on first use, so a stranger must not cause one. */
TEST(a_refused_listing_counts_only_from_a_shard_member, .loops = 2)
{
    static const char denial[] = "NOPERM this user has no permissions";
    look();
    struct conn c = {.node = hs_guard_find(p->guard, &topo->nodes[SOURCE].id)};
    p->lanes[c.node].kind = _i ? HS_GUARD_MASTER : HS_GUARD_OTHER;
    guard_io_listing_reply(
        p, &c, &(struct hs_reply){.type = HS_REPLY_ERROR, .text = denial, .n = strlen(denial)});
    ck_assert_int_eq(p->trust.is_listing_refused, _i);
}

FIXTURE(.setup = setup, .teardown = teardown);

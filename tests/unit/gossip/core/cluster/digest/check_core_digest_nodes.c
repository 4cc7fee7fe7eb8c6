/* How large a cluster has to be for digests. */
/* test: group=compute jobs=quick,asan-nightly */
#include "core_solo.h"
#include "hs_test.h"

static struct solo s;

static void teardown(void)
{
    solo_fini(&s);
}

static const struct {
    uint32_t digest_nodes, members;
    bool digests;
} sizes[] = {{40, 39, false}, {40, 40, true}, {1, 1, true}, {0, 40, false}};

TEST(digests_begin_with_as_many_members_as_asked, .loops = ROWS(sizes))
{
    solo_init(&s);
    s.opts =
        (struct hs_core_opts){.nodes_max = 64, .links_max = 256, .connects_max = 64, .seed = 7};
    s.conf.digest_nodes = sizes[_i].digest_nodes;
    solo_start(&s, solo_voters(sizes[_i].members));
    ck_assert_int_eq(core_digests(s.core), sizes[_i].digests);
    ck_assert_int_eq(core_members_hash(s.core) != 0, sizes[_i].digests);
}

FIXTURE(.teardown = teardown);

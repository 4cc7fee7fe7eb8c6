/* check_commands_listing.c - filters and limits of listings, and the snapshot of a long one. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "commands_fake.h"
#include "same_topo.h"

TEST(unstable_members_can_be_selected_and_stay_pfail)
{
    fake.topo->has_list = true;
    fake.topo->nodes[1].is_doubted = fake.topo->nodes[1].is_unstable = true;
    fake.topo->nodes[2].flags |= HS_NODE_PFAIL;
    ck_assert_mem_eq(fake_run("HEARSAY MEMBERS STATE pfail"), "*2\r\n", 4);
    const char *reply = fake_run("HEARSAY MEMBERS STATE unstable");
    ck_assert_mem_eq(reply, "*1\r\n*18\r\n$2\r\nid\r\n$40\r\nbbbb", 26);
    ck_assert_str_eq(strstr(reply, "pfail"),
                     "pfail\r\n$4\r\ntags\r\n*0\r\n$8\r\nunstable\r\n:1\r\n");
    fake.topo->nodes[1].flags |= HS_NODE_FAIL;
    ck_reply("HEARSAY MEMBERS STATE unstable", "*0\r\n");
}

TEST(a_wrong_filter_of_services_is_named)
{
    char line[512] = "HEARSAY SERVICES *";
    fake.topo->has_list = true;
    for (int i = 0; i < 32; i++)
        memcpy(line + strlen(line), " TAG a", 7);
    ck_reply(line, "*0\r\n");
    memcpy(line + strlen(line), " TAG a", 7);
    ck_line(line, "-ERR at most 32 TAG filters are allowed");
    ck_line("HEARSAY SERVICES web STATE ok",
            "-ERR the state must be passing, failing, drained or down");
    ck_line("HEARSAY SERVICES web TAG",
            "-ERR wrong number of arguments for 'hearsay|services' command");
}

TEST(a_listing_one_byte_beyond_a_limit_gets_an_error)
{
    static const char *const listings[] = {"HEARSAY MEMBERS", "HEARSAY LINKS", "CLUSTER LINKS",
                                           "CLUSTER NODES",   "CLUSTER SLOTS", "CLUSTER SHARDS"};
    uint64_t *limits[] = {&fake.view.conf.maxmemory_clients,
                          &fake.view.conf.outbuf[HS_LIMIT_NORMAL].hard};
    for (size_t i = 0; i < 2 * sizeof(listings) / sizeof(listings[0]); i++) {
        size_t n = strlen(fake_run(listings[i / 2]));
        *limits[i % 2] = n;
        ck_assert_uint_eq(strlen(fake_run(listings[i / 2])), n);
        *limits[i % 2] = n - 1;
        ck_assert_ptr_nonnull(strstr(fake_run(listings[i / 2]), "bytes exceeds the limit of"));
        *limits[i % 2] = 0;
    }
}

TEST(a_detached_snapshot_of_a_fleet_leaves_the_original_to_the_owner)
{
    struct hs_topo *t = fake.topo;
    t->is_fleet = true;
    t->nodes[1].services = hs_topo_string(t, "web 80 0\n");
    hs_catalog_attach(t);
    ck_assert(hs_catalog_update(&t->catalog, NULL, t, true));
    const struct hs_published *copy = hs_published_take(fake.snapshot, 0, true);
    ck_assert_uint_eq(fake.view.keepers, 1);
    ck_assert_uint_eq(copy->version, fake.view.version);
    ck_assert_pstr_eq(other_in_topo(copy->topo, t), NULL);
    memset(t->strings, 'x', t->strings_n);
    ck_assert_str_eq(hs_topo_services(&copy->topo->nodes[1]), "web 80 0\n");
    ck_assert_ptr_ne(hs_catalog_find(copy->topo, "web"), hs_catalog_find(t, "web"));
    ck_assert_uint_eq(hs_catalog_find(copy->topo, "web")->ready_n, 1);
    hs_published_drop(copy);
    copy = hs_published_take(fake.snapshot, 0, false);
    ck_assert_uint_eq(copy->topo->nodes_n, t->nodes_n);
    ck_assert_ptr_null(copy->topo->catalog);
    hs_published_drop(copy);
}

FIXTURE(.setup = fake_setup, .teardown = fake_teardown);

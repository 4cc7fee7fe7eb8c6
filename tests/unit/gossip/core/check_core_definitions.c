/* check_core_definitions.c - whom the core asks for definitions, and how it carries the replies. */
/* test: group=compute jobs=quick,asan-nightly */
#include "scripted_fleet.h"

/* MEMBER is no neighbour. SOURCE has delivered its record. */
enum { OTHER = 1, SOURCE = 2, MEMBER = 3, STRANGER = 4, HASH = 0x1234 };
enum { DIALLING_ATTEMPT = HS_DEFINITIONS_ATTEMPTS / 2 };
enum { TRIES = 16 }; /* enough for a random choice to reach both neighbours */

static void start_fleet(void)
{
    peers[MEMBER].host = HOST_SILENT;
    start_with(SOURCE);
    add_record(MEMBER);
    mesh_frame(peers[SOURCE].in, 0);
}

static void ask(uint32_t i, uint32_t attempt)
{
    struct hs_definitions_message m = {.hash = HASH, .attempt = attempt};

    command((struct hs_cmd){
        .type = HS_CMD_DEFINITIONS_ASK, .definitions.id = peers[i].id, .definitions.message = &m});
}

static void ask_often(uint32_t i, uint32_t attempt)
{
    for (int k = 0; k < TRIES; k++)
        ask(i, attempt);
}

static uint32_t requests_to(uint32_t i)
{
    return peers[i].got_items[HS_ITEM_DEFINITIONS_WANTED];
}

/* The only item that the last step has sent. */
static struct hs_item item_sent(void)
{
    struct hs_view v;
    struct hs_item item;
    uint32_t off = HS_MESH_HDR_LEN;

    ck_assert_uint_eq(s.acts.n, 1);
    ck_assert_int_eq(hs_wire_check(s.acts.bytes + s.acts.v[0].send.off, s.acts.v[0].send.len, &v),
                     HS_WIRE_OK);
    ck_assert(hs_wire_item_next(&v, &off, &item));
    ck_assert_uint_eq(off, v.len);
    return item;
}

TEST(the_core_shows_a_summary_and_knows_its_members)
{
    char summary[HS_SERVICES_SIZE];

    hs_services_put_summary(summary, &(struct hs_services_summary){.hash = HASH, .n = 1});
    peers[MEMBER].services = summary;
    peers[OTHER].services = "web 80 0\n";
    start_fleet();
    ck_assert_str_eq(hs_topo_services(shown(MEMBER)), summary);
    ck_assert(hs_core_has_member(s.core, &peers[MEMBER].id));
    ck_assert(!hs_core_has_member(s.core, &peers[STRANGER].id));
}

TEST(the_first_request_goes_to_the_neighbour_that_delivered_the_record)
{
    start_fleet();
    ask_often(MEMBER, 0);
    struct hs_item item = item_sent();

    ck_assert_mem_eq(item.id, id_of(MEMBER), HS_ID_LEN);
    ck_assert_uint_eq(item.number, HASH);
    ck_assert_uint_eq(requests_to(SOURCE), TRIES);
    ck_assert_uint_eq(COUNTER(definitions_asked), TRIES);
}

TEST(another_neighbour_replaces_a_source_that_is_gone, .loops = 2)
{
    start_fleet();
    if (_i == 0)
        closes(peers[SOURCE].in);
    else
        forget(SOURCE);
    ask(MEMBER, 0);
    ck_assert_uint_eq(requests_to(OTHER), 1);
}

/* Any other neighbour may have the record from this node, and would return the request. */
TEST(a_neighbour_that_delivered_a_copy_of_the_record_is_the_second_choice, .loops = 2)
{
    start_fleet();
    joins(STRANGER);
    for (int k = 0; k < 2; k++) {
        add_record(MEMBER);
        mesh_frame(peers[k == 0 ? OTHER : SOURCE].in, 0);
    }
    if (_i == 0)
        closes(peers[SOURCE].in);
    ask_often(MEMBER, (uint32_t)_i);
    ck_assert_uint_eq(requests_to(OTHER), TRIES);
    ck_assert_uint_eq(hs_core_links_lost(s.core), _i == 0);
}

TEST(another_neighbour_replaces_a_member_that_introduced_itself_and_disconnected)
{
    start_fleet();
    closes(peers[OTHER].in);
    ask_often(OTHER, 0);
    ck_assert_uint_eq(requests_to(SOURCE), TRIES);
}

TEST(a_neighbour_is_asked_for_its_own_definitions_except_in_the_second_attempt,
     .loops = HS_DEFINITIONS_ATTEMPTS)
{
    start_fleet();
    ask_often(SOURCE, (uint32_t)_i);
    ck_assert_uint_eq(requests_to(SOURCE) + requests_to(OTHER), TRIES);
    ck_assert_int_eq(requests_to(OTHER) > 0, _i == 1);
}

TEST(only_the_later_attempts_dial_the_member, .loops = HS_DEFINITIONS_ATTEMPTS)
{
    start_fleet();
    ask(MEMBER, (uint32_t)_i);
    run(FLUSH_MS);
    ck_assert_uint_eq(peers[MEMBER].dials_n, _i >= DIALLING_ATTEMPT);
    ck_assert_uint_eq(requests_to(SOURCE) + requests_to(OTHER), 1);
}

TEST(a_dialled_member_is_asked_once_it_is_a_neighbour)
{
    start_fleet();
    ask(MEMBER, DIALLING_ATTEMPT);
    run(FLUSH_MS);
    accepts(MEMBER);
    ask(MEMBER, DIALLING_ATTEMPT);
    ck_assert_uint_eq(requests_to(MEMBER), 0);
    peers[MEMBER].host = HOST_ANSWERS;
    run(FLUSH_MS);
    ask(MEMBER, DIALLING_ATTEMPT);
    ck_assert_uint_eq(requests_to(MEMBER), 1);
}

TEST(a_member_that_is_suspect_or_has_no_address_is_not_dialled, .loops = 2)
{
    peers[MEMBER].ip = _i == 0 ? "" : peers[MEMBER].ip;
    start_fleet();
    if (_i == 1)
        status_arrives(MEMBER, HS_MESH_SUSPECT);
    ask(MEMBER, DIALLING_ATTEMPT);
    run(FLUSH_MS);
    ck_assert_uint_eq(peers[MEMBER].dials_n, 0);
    ck_assert_uint_eq(COUNTER(definitions_asked), 1);
}

TEST(a_node_without_neighbours_sends_no_request)
{
    start_fleet();
    closes(peers[OTHER].in);
    closes(peers[SOURCE].in);
    ask(MEMBER, 0);
    ck_assert_uint_eq(solo_count(&s, HS_ACT_SEND), 0);
    ck_assert_uint_eq(COUNTER(definitions_asked), 0);
}

TEST(nobody_is_asked_about_this_node_or_a_stranger)
{
    start_fleet();
    ask(SELF, 0);
    ask(STRANGER, 0);
    ck_assert_uint_eq(requests_to(SOURCE) + requests_to(OTHER), 0);
}

TEST(a_full_mesh_asks_the_member_itself_on_the_outbound_link, .loops = HS_DEFINITIONS_ATTEMPTS)
{
    prepare_cluster(0, HS_MESH_NONE);
    peers[2].host = HOST_SILENT;
    start_from(nodes_conf(2));
    run(BEAT_MS);
    ask(1, (uint32_t)_i);
    ask(2, (uint32_t)_i);
    ck_assert_uint_eq(requests_to(1), 1);
    ck_assert_uint_eq(COUNTER(definitions_asked), 1);
}

TEST(a_sparse_cluster_dials_the_member_once)
{
    prepare_cluster(0, HS_MESH_SPARSE);
    start_from(nodes_conf(1));
    joins(1);
    record_arrives(MEMBER);
    ask_often(MEMBER, DIALLING_ATTEMPT);
    ck_assert_uint_eq(peers[MEMBER].dials_n, 1);
}

TEST(a_reply_carries_the_definitions_unless_its_link_has_closed)
{
    start_fleet();
    struct hs_definitions_message m = {
        .hash = HASH, .link = peers[OTHER].in, .fields = (const uint8_t *)"abc", .fields_n = 3};
    struct hs_cmd send = {.type = HS_CMD_DEFINITIONS_SEND,
                          .definitions.id = peers[MEMBER].id,
                          .definitions.message = &m};

    command(send);
    struct hs_item item = item_sent();

    ck_assert_uint_eq(peers[OTHER].got_items[HS_ITEM_DEFINITIONS], 1);
    ck_assert_uint_eq(item.data_len, 3);
    ck_assert_mem_eq(item.data, "abc", 3);
    closes(m.link);
    command(send);
    ck_assert_uint_eq(solo_count(&s, HS_ACT_SEND), 0);
}

static const struct {
    uint32_t member;
    bool is_for_all, changes;
} known[] = {{MEMBER, false, true}, {STRANGER, false, false}, {STRANGER, true, true}};

TEST(new_definitions_of_a_member_change_the_topology_version, .loops = ROWS(known))
{
    start_fleet();
    uint64_t version = hs_core_version(s.core);

    command((struct hs_cmd){.type = HS_CMD_DEFINITIONS_KNOWN,
                            .definitions.id = peers[known[_i].member].id,
                            .definitions.is_for_all = known[_i].is_for_all,
                            .definitions.message = &(struct hs_definitions_message){.hash = HASH}});
    ck_assert_int_eq(hs_core_version(s.core) > version, known[_i].changes);
}

/* The frame's request for a heartbeat reply is ignored. */
TEST(a_request_or_reply_of_a_member_goes_to_the_caller_and_has_no_other_effect, .loops = 2)
{
    struct hs_item item = {.type = _i == 0 ? HS_ITEM_DEFINITIONS_WANTED : HS_ITEM_DEFINITIONS,
                           .id = id_of(MEMBER)};

    start_fleet();
    add_item(item);
    mesh_frame(peers[OTHER].in, HS_MESH_WANTS_REPLY);
    ck_assert_uint_eq(s.acts.n, 1);
    ck_assert_uint_eq(solo_count(&s, HS_ACT_DEFINITIONS), 1);
    hello(connects(STRANGER), HS_MSG_PING);
    add_item(item);
    mesh_frame(peers[STRANGER].in, 0);
    ck_assert_uint_eq(solo_count(&s, HS_ACT_DEFINITIONS), 0);
}

FIXTURE(.setup = prepare_fleet, .teardown = stop);

/* check_core_tag_commands.c - how changes of tags and services reach the disk and the peers. */
/* test: group=compute jobs=quick,asan-nightly */
#include "scripted_fleet.h"

#include "hearsay/tags.h"

static void set_up(void)
{
    prepare_fleet();
    start_with(1);
}

static void set_tags(const char *tags)
{
    command((struct hs_cmd){.type = HS_CMD_TAGS_SET, .tags = tags});
}

static void drain(void)
{
    command((struct hs_cmd){.type = HS_CMD_DRAIN, .is_drained = true});
}

TEST(tags_that_do_not_fit_are_refused_and_change_nothing)
{
    char tags[HS_TAGS_SIZE];

    set_tags("a=1\n");
    snprintf(tags, sizeof(tags), "b=%0*d\n", HS_TAGS_BYTES_MAX - 1, 0);
    set_tags(tags);
    ck_assert_uint_eq(s.acts.n, 1);
    ck_assert_uint_eq(s.acts.v[0].reply.err, HS_CMD_ERR_TAGS);
    ck_assert_int_eq(s.acts.v[0].reply.number, HS_TAGS_TOO_LARGE);
    ck_assert_str_eq(hs_topo_tags(shown(SELF)), "a=1\n");
}

TEST(setting_the_same_tags_again_succeeds_without_a_new_record)
{
    set_tags("a=1\n");
    run(BEAT_MS);
    uint64_t version = peers[SELF].version;

    set_tags("a=1\n");
    run(BEAT_MS);
    ck_assert_uint_eq(script.replies[HS_CMD_OK], 2);
    ck_assert_uint_eq(peers[SELF].version, version);
}

TEST(a_change_is_refused_while_too_many_replies_wait_for_the_disk)
{
    for (int i = 0; i < SAVECONFIGS_MAX; i++)
        command((struct hs_cmd){.type = HS_CMD_SAVECONFIG});
    set_tags("a=1\n");
    drain();
    ck_assert_uint_eq(script.replies[HS_CMD_ERR_SAVES_WAITING], 2);
    ck_assert_str_eq(hs_topo_tags(shown(SELF)), "");
    ck_assert(!shown(SELF)->is_drained);
}

TEST(a_drain_takes_effect_at_once_and_replies_after_the_save)
{
    drain();
    ck_assert(shown(SELF)->is_drained);
    ck_assert_uint_eq(script.replies[HS_CMD_OK], 0);
    run(0);
    ck_assert_uint_eq(script.replies[HS_CMD_OK], 1);
}

TEST(a_failed_save_answers_each_waiting_command_once_and_keeps_the_drain)
{
    set_tags("a=1\n");
    drain();
    command((struct hs_cmd){.type = HS_CMD_SAVE_FAILED});
    ck_assert_uint_eq(script.replies[HS_CMD_ERR_NOT_SAVED], 2);
    ck_assert(shown(SELF)->is_drained);
    step((struct hs_event){.type = HS_EV_SAVED, .saved_seq = s.core->saves.seq});
    ck_assert_uint_eq(solo_count(&s, HS_ACT_REPLY), 0);
}

TEST(a_record_with_a_summary_has_an_empty_list_first)
{
    struct hs_offer offer = {0};

    hs_services_put_summary(offer.services, &(struct hs_services_summary){.hash = 1, .n = 1});
    command((struct hs_cmd){.type = HS_CMD_SERVICES, .offer = &offer});
    run(FLUSH_MS);
    struct hs_record_fields f;

    hs_wire_record_read(s.core->mesh.own, s.core->mesh.own_len, &f);
    const char *list = f.tags + 2; /* after the empty tags and the flags */

    ck_assert_str_eq(list, "");
    ck_assert_str_eq(list + strlen(list) + 1, offer.services);
}

FIXTURE(.setup = set_up, .teardown = stop);

/* Copies of the core, for readers and for the disk: when they are made, and who waits for them. */
/* test: group=waiting load=25 jobs=quick,asan,tsan */
#include "owner_world.h"

static uint64_t view_version(void)
{
    const struct hs_published *p = hs_snapshot_begin(snapshot, 0);
    uint64_t seen = p->topo->version;
    hs_snapshot_end(snapshot, 0);
    return seen;
}

static void reply_with_a_change(const struct hs_event *ev, struct hs_actions *out)
{
    if (ev->type != HS_EV_COMMAND)
        return;
    uint64_t now = atomic_fetch_add(&version, 1) + 1;
    struct hs_action *a = add(out, HS_ACT_REPLY);
    a->reply.token = ev->cmd->token;
    a->reply.err = HS_CMD_ERR_STILL;
    a->reply.number = (int64_t)now;
}

TEST(a_reply_leaves_after_the_view_that_contains_its_effect)
{
    begin(reply_with_a_change);
    for (int i = 0; i < 100; i++) {
        struct hs_request req = {.kind = HS_REQ_COMMAND, .conn = {1, 1}};
        struct hs_in in = {.kind = HS_IN_REQUEST, .request.conn = {1, 1}, .request.ptr = &req};
        give(&in);
        struct hs_out out = get();
        ck_assert_int_eq(out.kind, HS_OUT_REPLY);
        ck_assert_ptr_eq(out.reply.request, &req);
        ck_assert_int_eq(req.err, HS_CMD_ERR_STILL);
        const struct hs_published *p = hs_snapshot_begin(snapshot, 0);
        ck_assert_uint_ge(p->topo->version, (uint64_t)req.number);
        hs_snapshot_end(snapshot, 0);
    }
    end();
}

TEST(a_published_message_is_answered_without_a_copy)
{
    struct hs_publish message = {.channel = (const uint8_t *)"c", .channel_len = 1};
    struct hs_receivers receivers = {.n = 0};
    uint64_t before = atomic_load(&version);
    owner->publish_cost_ns = 2 * WAIT_MS * OWNER_NS_PER_MS; /* as in a cluster that is too large */
    begin(reply_with_a_change);
    struct hs_request req = {.kind = HS_REQ_PUBLISH, .conn = {1, 1}, .receivers = &receivers};
    struct hs_in in = {.kind = HS_IN_REQUEST, .request.conn = {1, 1}, .request.ptr = &req};
    req.cmd.publish.v = &message;
    req.cmd.publish.n = 1;
    receivers.of = &req;
    give(&in);
    ck_assert_int_eq(get().kind, HS_OUT_REPLY);
    ck_assert_uint_eq(atomic_load(&version), before + 1);
    ck_assert_uint_eq(view_version(), before);
    req.kind = HS_REQ_COMMAND;
    give(&in);
    ck_assert_int_eq(get().kind, HS_OUT_REPLY);
    ck_assert_uint_eq(view_version(), before + 2);
    end();
}

static void save_on_frame(const struct hs_event *ev, struct hs_actions *out)
{
    if (ev->type != HS_EV_RECV)
        return;
    struct hs_action *a = add(out, HS_ACT_SAVE);
    a->save.seq = 5;
    a->save.sync = true;
}

TEST(a_save_is_submitted_and_the_core_hears_of_its_end)
{
    begin(save_on_frame);
    struct hs_in in = frame_in();
    give(&in);
    wait_for(&submitted_seq, 5);
    ck_assert(atomic_load(&submitted_sync));
    ck_assert_uint_eq(atomic_load(&steps[HS_EV_SAVED]), 0);
    atomic_store(&saved, 5);
    hs_wake_post(&owner_wake);
    wait_for(&saved_seq_seen, 5);
    end();
}

/* ---- the pace of copies: by what they cost, not by how long they were interrupted ---- */

enum { STALL_MS = 2000 };
_Static_assert(20 * STALL_MS > WAIT_MS + WAIT_MS / 4, "a copy put off by its cost comes too late");

static void change(uint64_t to)
{
    atomic_store(&version, to);
    hs_wake_post(&owner_wake);
    WAIT_UNTIL(view_version() >= to);
}

TEST(a_copy_that_was_interrupted_does_not_put_the_next_off)
{
    begin(NULL);
    uint64_t now = atomic_load(&version);
    atomic_store(&copy_stalls_ms, STALL_MS);
    change(now + 1);
    atomic_store(&copy_stalls_ms, 0);
    change(now + 2);
    change(now + 3);
    end();
}

static void lazy_save_on_frame(const struct hs_event *ev, struct hs_actions *out)
{
    static uint64_t seq;
    if (ev->type == HS_EV_RECV)
        add(out, HS_ACT_SAVE)->save.seq = ++seq;
}

TEST(a_save_that_was_interrupted_does_not_put_the_next_off)
{
    struct hs_in in = frame_in();
    begin(lazy_save_on_frame);
    atomic_store(&copy_stalls_ms, STALL_MS);
    give(&in);
    wait_for(&submitted_seq, 1);
    atomic_store(&copy_stalls_ms, 0);
    give(&in);
    wait_for(&submitted_seq, 2);
    end();
}

FIXTURE(.setup = setup, .teardown = teardown, .timeout_s = 120);

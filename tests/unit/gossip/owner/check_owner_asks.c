/* An ask between a client, the core, and the reactors that have subscribers. */
/* test: group=waiting load=50 jobs=quick,asan,tsan */
#include "owner_world.h"

static const struct hs_publish message = {(const uint8_t *)"chan", (const uint8_t *)"hello", 4, 5};
static struct hs_receivers receivers;
static struct hs_request request;

static void ask(uint16_t timeout_ms)
{
    request = (struct hs_request){.kind = HS_REQ_PUBLISH, .conn = {1, 1}, .receivers = &receivers};
    request.cmd = (struct hs_cmd){.type = HS_CMD_PUBLISH,
                                  .publish.v = &message,
                                  .publish.n = 1,
                                  .publish.ask.timeout_ms = timeout_ms};
    receivers = (struct hs_receivers){.of = &request};
    give(&(struct hs_in){.kind = HS_IN_REQUEST, .request.conn = {1, 1}, .request.ptr = &request});
}

static struct hs_out get_kind(enum hs_out_kind kind)
{
    struct hs_out out = get();

    while (out.kind == HS_OUT_CHANGED)
        out = get();
    ck_assert_int_eq(out.kind, kind);
    return out;
}

TEST(a_member_confirms_only_when_its_deliveries_came_back, .loops = 2)
{
    atomic_store(&has_subscribers, true);
    begin(NULL);
    ask(_i ? WAIT_MS : 20);
    struct hs_out delivery = get_kind(HS_OUT_DELIVER);

    if (_i)
        give_back(&delivery);
    get_kind(HS_OUT_REPLY);
    ck_assert_int_eq(receivers.result->confirmed_n, _i);
    ck_assert_uint_eq(receivers.result->subscribers_n, _i ? 3 : 0);
    if (!_i)
        give_back(&delivery);
    hs_free(receivers.result);
    end();
}

TEST(backpressure_holds_an_ask_only_until_its_timeout)
{
    atomic_store(&cluster_is_behind, true);
    begin(NULL);
    ask(20);
    get_kind(HS_OUT_REPLY);
    ck_assert_int_eq(request.err, HS_CMD_ERR_ASK_HELD);
    end();
    ck_assert_uint_eq(owner->counters[HS_OWNER_ASKS], 0);
    ck_assert_uint_eq(owner->counters[HS_OWNER_ASKS_REFUSED], 1);
}

FIXTURE(.setup = setup, .teardown = teardown, .timeout_s = 60);

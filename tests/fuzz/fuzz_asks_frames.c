/* fuzz_asks_frames.c - the input is a series of frames of asks, each after its length in one byte.
 *
 * One member has asked, and has got another member's ask. Whatever arrives, it must send only valid
 * frames, and its result must stay consistent.
 */
#include "hearsay/asks.h"
#include "played_members.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

uint64_t hs_core_version(const struct hs_core *c)
{
    (void)c;
    return 1;
}

static void on_send(void *ctx, struct hs_link link, const uint8_t *frame, uint32_t len)
{
    struct hs_view v;

    (void)ctx, (void)link;
    HS_ASSERT(hs_wire_check(frame, len, &v) == HS_WIRE_OK);
}

static void on_finish(void *ctx, void *tag, struct hs_ask_result *r)
{
    uint64_t replies_n = 0;

    (void)ctx, (void)tag;
    for (uint32_t i = 0; i < r->answers_n; i++)
        replies_n += r->answers[i].count;
    HS_ASSERT(r->confirmed_n <= r->members_n && replies_n <= r->subscribers_n);
    hs_free(r);
}

static void receive(struct hs_asks *a, hs_mono now, const uint8_t *frame, uint32_t len)
{
    uint32_t peer = len % 3;
    struct hs_ask_id id;
    struct hs_view v;

    if (hs_wire_check(frame, len, &v) == HS_WIRE_OK &&
        hs_asks_receive(a, now, &(struct hs_event){.recv.link = {.ix = peer}, .recv.msg = &v},
                        &(struct hs_action){.type = HS_ACT_ASK, .ask_peer = peer}, &id))
        hs_asks_handed(a, now, &id, 1, false);
    hs_asks_advance(a, now);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    enum { ID_END = 40 }; /* the input supplies the rest of a frame */
    struct hs_asks *a =
        hs_asks_create(&(struct hs_asks_conf){.send = on_send, .finish = on_finish});
    struct hs_publish message = {data, data, 0, 0};
    struct hs_cmd cmd = {.publish.v = &message, .publish.ask = {1000, true, false}};
    uint8_t head[HS_RUN_HDR_LEN + 8];
    hs_mono now = {1};

    played.members_n = 3;
    played.peers = played.children = 7;
    struct hs_ask_id ids[2] = {hs_asks_start(a, now, &cmd, NULL), {.key = 1}};

    hs_wire_build_run(head, &(struct hs_run){.key = 1, .messages_n = 1}, &message);
    hs_wire_mark_ask(head, cmd.publish.ask);
    receive(a, now, head, sizeof(head));
    for (size_t at = 0; at < size && data[at] < size - at; at += 1U + data[at], now.ms += 40) {
        uint32_t len = ID_END + data[at];
        uint8_t *frame = malloc(len);
        HS_ASSERT(frame != NULL);
        hs_wire_finish_ask(head, &(struct hs_ask_header){.id = ids[now.ms / 40 % 2]}, len);
        memcpy(frame, head, ID_END);
        memcpy(frame + ID_END, data + at + 1, data[at]);
        receive(a, now, frame, len);
        free(frame);
    }
    hs_asks_stop(a);
    hs_asks_destroy(a);
    return 0;
}

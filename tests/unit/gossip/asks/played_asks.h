/* played_asks.h - one member's asks, between a played core and played peers. */
#ifndef PLAYED_ASKS_H
#define PLAYED_ASKS_H

#include "hs_test.h"

#include "asks_int.h"
#include "played_members.h"

enum { TIMEOUT_MS = 5000, PEERS = 4, FOREIGN_KEY = 99 };

static const uint8_t question[] = "0123456789abcdef ping";
static struct hs_asks *asks;
static struct hs_ask_result *result;
static struct hs_ask_id id; /* of the last ask */
static hs_mono now = {1000};
static uint64_t version;
static uint8_t frame[HS_FRAME_FLOOR];

static struct sent { /* to one peer */
    uint32_t frames_n, items_n, whole_n, cut_n;
    struct hs_ask_header last;
    struct hs_ask_item last_item;
    uint8_t wanted[HS_ASK_WANTED_LEN];
} sent[PEERS];

uint64_t hs_core_version(const struct hs_core *c)
{
    (void)c;
    return version;
}

static void on_send(void *ctx, struct hs_link link, const uint8_t *bytes, uint32_t len)
{
    struct sent *s = &sent[link.ix];
    uint32_t off = HS_ASK_HDR_LEN;
    struct hs_ask_value value;
    struct hs_view v;

    (void)ctx;
    ck_assert_int_eq(hs_wire_check(bytes, len, &v), HS_WIRE_OK);
    s->frames_n++;
    s->last = hs_wire_ask_header(&v);
    if (s->last.is_reminder) {
        memcpy(s->wanted, bytes + off, HS_ASK_WANTED_LEN);
        return;
    }
    for (uint32_t i = 0; i < s->last.values_n; i++) {
        off += hs_wire_read_ask_value(bytes + off, &value);
        ++*(value.bytes != NULL ? &s->whole_n : &s->cut_n);
    }
    for (; off < len; off += HS_ASK_ITEM_LEN, s->items_n++)
        s->last_item = hs_wire_ask_item(bytes + off);
}

static void on_finish(void *ctx, void *tag, struct hs_ask_result *r)
{
    (void)ctx, (void)tag;
    hs_free(result);
    result = r;
}

static struct hs_count_cover cover; /* of the last count's ask that has ended */
static uint32_t covers_n;

static void on_finish_count(void *ctx, void *tag, const struct hs_count_cover *c)
{
    (void)ctx, (void)tag;
    cover = *c;
    covers_n++;
}

static void setup(void)
{
    played.members_n = 3;
    played.peers = (1 << PEERS) - 1;
    asks = hs_asks_create(&(struct hs_asks_conf){
        .send = on_send, .finish = on_finish, .finish_count = on_finish_count});
}

static void teardown(void)
{
    hs_asks_destroy(asks);
    hs_free(result);
}

static inline void pass_ms(int64_t ms)
{
    now.ms += ms;
    hs_asks_advance(asks, now);
}

static inline void arrives(uint32_t peer, enum hs_action_type type, uint32_t len)
{
    struct hs_view v;

    ck_assert_int_eq(hs_wire_check(frame, len, &v), HS_WIRE_OK);
    hs_asks_receive(asks, now, &(struct hs_event){.recv.link = {.ix = peer}, .recv.msg = &v},
                    &(struct hs_action){.type = (uint8_t)type, .ask_peer = peer}, &id);
    pass_ms(0);
}

static inline void handed(uint32_t subscribers_n)
{
    hs_asks_handed(asks, now, &id, subscribers_n, false);
    pass_ms(0);
}

/* The node under test asks. */
static inline void start(bool wants_replies)
{
    struct hs_publish message = {question, question, 0, sizeof(question)};

    ck_assert(hs_asks_have_room(asks));
    id = hs_asks_start(
        asks, now,
        &(struct hs_cmd){.publish.v = &message, .publish.ask = {TIMEOUT_MS, wants_replies, false}},
        NULL);
}

/* Another member's message comes from this peer. */
static inline void run_arrives(uint32_t peer, enum hs_action_type type, uint64_t number)
{
    struct hs_publish message = {question, question, 0, sizeof(question)};
    uint32_t len = hs_wire_build_run(
        frame, &(struct hs_run){.key = FOREIGN_KEY, .first = number, .messages_n = 1}, &message);

    hs_wire_mark_ask(frame, (struct hs_ask_mark){TIMEOUT_MS, true, false});
    arrives(peer, type, len);
}

/* A report with one item. `value` is NULL unless the item is a reply. */
static inline void item_arrives(uint32_t peer, struct hs_ask_header h, struct hs_ask_item item,
                                const struct hs_ask_value *value)
{
    uint32_t len = HS_ASK_HDR_LEN;

    h.id = id;
    h.values_n = value != NULL;
    len += value != NULL ? hs_wire_put_ask_value(frame + len, value) : 0;
    hs_wire_put_ask_item(frame + len, &item);
    hs_wire_finish_ask(frame, &h, len + HS_ASK_ITEM_LEN);
    arrives(peer, HS_ACT_ASK, len + HS_ASK_ITEM_LEN);
}

static inline struct hs_ask_item confirmation(uint32_t member, uint32_t subscribers_n)
{
    return (struct hs_ask_item){played_key(member), PLAYED_PROCESS, subscribers_n,
                                HS_ASK_CONFIRMED};
}

static inline void confirms(uint32_t member, uint32_t subscribers_n)
{
    item_arrives(1, (struct hs_ask_header){0}, confirmation(member, subscribers_n), NULL);
}

/* A value of `len` bytes, which starts with `content`. Valid until the next call. */
static inline struct hs_ask_value value_of(uint32_t content, uint32_t len)
{
    static uint8_t bytes[HS_ASK_VALUE_MAX];

    hs_put32(bytes, content);
    return (struct hs_ask_value){bytes, content, len};
}

static inline void replies(uint32_t member, uint32_t number, struct hs_ask_value value)
{
    item_arrives(1, (struct hs_ask_header){0},
                 (struct hs_ask_item){played_key(member), PLAYED_PROCESS, number, 0}, &value);
}

static inline void reminds(uint32_t peer, uint8_t round, bool wants_self)
{
    memset(frame + HS_ASK_HDR_LEN, wants_self ? 0xff : 0, HS_ASK_WANTED_LEN);
    hs_wire_finish_ask(frame,
                       &(struct hs_ask_header){.id = id, .round = round, .is_reminder = true},
                       HS_ASK_REMINDER_LEN);
    arrives(peer, HS_ACT_ASK, HS_ASK_REMINDER_LEN);
}

#endif

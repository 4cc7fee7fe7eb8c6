/* tree_steps.h - further steps for tree_solo.h: publishing, and any stream's runs. */
#ifndef TREE_STEPS_H
#define TREE_STEPS_H

#include "tree_solo.h"

static const uint8_t zeros[HS_PUBLISH_MAX];

static inline void publish(uint32_t len)
{
    struct hs_publish message = {zeros, zeros, 0, len};

    solo_command(&s,
                 (struct hs_cmd){.type = HS_CMD_PUBLISH, .publish.v = &message, .publish.n = 1});
}

static inline void publish_waits(uint32_t len)
{
    solo_command(&s, (struct hs_cmd){.type = HS_CMD_PUBLISH_WAITS, .waiting_bytes = len});
}

/* The peer becomes a child in one of the core's own streams, at position `next`. */
static inline void follows(uint32_t k, const struct stream *own, uint64_t next)
{
    announces(k,
              (struct hs_announcement){.flags = HS_TREE_PARENT,
                                       .key = own->key,
                                       .incarnation = own->incarnation,
                                       .next = next,
                                       .lows = {next, next, next, next}},
              LINK_BYTES);
}

/* A run with one message arrives in the event `ev`. Returns whether the core delivers it. */
static inline bool is_run_delivered(struct hs_event ev, struct hs_run run, const uint8_t *message,
                                    uint32_t len)
{
    struct hs_view v;

    run.incarnation = run.incarnation == 0 ? INCARNATION : run.incarnation;
    run.messages_n = 1;
    len = hs_wire_build_run(run_frame, &run, &(struct hs_publish){zeros, message, 0, len});
    ck_assert_int_eq(hs_wire_check(run_frame, len, &v), HS_WIRE_OK);
    ev.type = HS_EV_RECV;
    ev.recv.msg = &v;
    solo_step(&s, &ev);
    return solo_count(&s, HS_ACT_DELIVER) > 0;
}

static inline struct hs_event from_peer(uint32_t k)
{
    return (struct hs_event){.recv.link = link_of(k)};
}

/* The flags of all tree frames that the last step sent to the peer. */
static inline uint8_t tree_flags_to(uint32_t k)
{
    uint8_t flags = 0;

    for (const struct hs_action *a = s.acts.v; a < s.acts.v + s.acts.n; a++) {
        struct hs_view v;
        if (a->type == HS_ACT_SEND && a->send.link.ix == link_of(k).ix &&
            hs_wire_check(s.acts.bytes + a->send.off, a->send.len, &v) == HS_WIRE_OK &&
            v.type == HS_MSG_TREE)
            flags |= v.frame[HS_OFF_TREE_FLAGS];
    }
    return flags;
}

#endif

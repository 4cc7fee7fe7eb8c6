/* askers.c - runs the shipped asks module beside each core, as the daemon's owner does.
 *
 * `ask` wants confirmations, and `poll` gets equal replies at once. In a `survey`, deliveries and
 * replies are late or lost, and the replies differ.
 */
#include "sim_int.h"

enum {
    LOST_ONE_IN = 128,
    SLOW_ONE_IN = 16,
    PROMPT_US = 2 * MS,
    SLOW_US = SECOND,
};

/* A delivery to the subscribers, or one reply. */
struct chore {
    struct chore *next;
    int64_t at;
    struct hs_ask_id id;
    uint8_t token[HS_ASK_TOKEN_LEN];
    uint32_t subscriber; /* of a reply */
    bool is_reply;
};

static void send_frame(void *ctx, struct hs_link link, const uint8_t *frame, uint32_t len)
{
    struct hs_sim *s = ((struct asker *)ctx)->sim;
    uint32_t i = (uint32_t)(((char *)ctx - (char *)&s->nodes[0].asker) / (long)sizeof(struct node));
    const struct end *e = net_end(s, i, link);
    struct frame *f = frame_take(s, len);

    if (e != NULL && !e->far_gone && !s->nodes[e->peer].has_asks)
        violation(s, i, "sends an ask's frame to node %u, which cannot read it", e->peer);
    memcpy(f->bytes, frame, len);
    s->r.messages++;
    s->r.bytes += len;
    net_send(s, i, link, f);
}

static void finish(void *ctx, void *tag, struct hs_ask_result *result)
{
    HS_ASSERT(result != NULL);
    questions_ended(((struct asker *)ctx)->sim, tag, result);
    hs_free(result);
}

static void finish_count(void *ctx, void *tag, const struct hs_count_cover *cover)
{
    counters_asked(((struct asker *)ctx)->sim, tag, cover);
}

static struct hs_asks *asks_of(struct hs_sim *s, uint32_t i)
{
    struct asker *a = &s->nodes[i].asker;

    a->sim = s;
    if (a->asks == NULL)
        a->asks = hs_asks_create(&(struct hs_asks_conf){.core = s->nodes[i].core,
                                                        .send = send_frame,
                                                        .finish = finish,
                                                        .finish_count = finish_count,
                                                        .ctx = a});
    HS_ASSERT(a->asks != NULL);
    return a->asks;
}

static bool happens(struct hs_sim *s, const struct question *q, uint32_t one_in)
{
    return q->kind == QUESTION_SURVEY && hs_prng_below(&s->prng, one_in) == 0;
}

static void plan(struct hs_sim *s, uint32_t i, struct chore chore)
{
    const struct question *q = questions_find(s, chore.token);
    struct chore *copy = must(hs_alloc(sizeof(*copy))), **place = &s->nodes[i].asker.chores;

    chore.at = s->now;
    if (q->kind == QUESTION_SURVEY)
        chore.at += hs_prng_below(&s->prng, happens(s, q, SLOW_ONE_IN) ? SLOW_US : PROMPT_US);
    while (*place != NULL && (*place)->at <= chore.at)
        place = &(*place)->next;
    chore.next = *place;
    *copy = chore;
    *place = copy;
}

/* The subscribers have the message now. The module hears of that later, perhaps after a reply. */
static void deliver(struct hs_sim *s, uint32_t i, const struct hs_ask_id *id, const uint8_t *token)
{
    struct question *q = questions_find(s, token);
    struct chore chore = {.id = *id};

    memcpy(chore.token, token, HS_ASK_TOKEN_LEN);
    if (happens(s, q, LOST_ONE_IN)) {
        hs_asks_handed(asks_of(s, i), clocks_now(s, i).mono, id, 0, true);
        return;
    }
    questions_handed(s, q, i);
    plan(s, i, chore);
    chore.is_reply = true;
    for (uint32_t k = 0; q->kind != QUESTION_ASK && k < questions_subscribers(s, q, i); k++) {
        chore.subscriber = k;
        if (!happens(s, q, LOST_ONE_IN))
            plan(s, i, chore);
    }
}

static void carry_out(struct hs_sim *s, uint32_t i, const struct chore *chore)
{
    struct question *q = questions_find(s, chore->token);
    hs_mono now = clocks_now(s, i).mono;

    if (chore->is_reply) {
        uint8_t value = questions_reply(s, q, i), token[HS_ASK_TOKEN_LEN];
        hs_wire_ask_token_assign(memcpy(token, chore->token, sizeof(token)), chore->subscriber);
        hs_asks_reply(asks_of(s, i), now, token, &value, 1);
        if (hs_asks_reply(asks_of(s, i), now, token, &value, 1))
            violation(s, i, "takes a second reply of one subscriber");
    } else {
        hs_asks_handed(asks_of(s, i), now, &chore->id, questions_subscribers(s, q, i), false);
    }
}

static void deliver_count(struct hs_sim *s, uint32_t i, const struct hs_ask_id *id)
{
    hs_asks_handed(asks_of(s, i), clocks_now(s, i).mono, id,
                   counters_subscribers(hs_core_node_id(s->nodes[i].core, 0)), false);
}

void askers_start_count(struct hs_sim *s, uint32_t i, const struct hs_cmd *cmd,
                        struct open_count *count)
{
    struct hs_ask_id id = hs_asks_start(asks_of(s, i), clocks_now(s, i).mono, cmd, count);

    deliver_count(s, i, &id);
}

void askers_receive(struct hs_sim *s, uint32_t i, const struct hs_event *ev,
                    const struct hs_action *action)
{
    struct hs_publish message;
    struct hs_ask_id id;

    if (!hs_asks_receive(asks_of(s, i), clocks_now(s, i).mono, ev, action, &id))
        return;
    hs_wire_read_body(ev->recv.msg->frame + HS_RUN_HDR_LEN, &message);
    if (hs_tree_has_counts(id.incarnation))
        deliver_count(s, i, &id);
    else
        deliver(s, i, &id, message.message);
}

void askers_turn(struct hs_sim *s, uint32_t i)
{
    struct asker *a = &s->nodes[i].asker;

    while (a->chores != NULL && a->chores->at <= s->now) {
        struct chore *chore = a->chores;
        a->chores = chore->next;
        carry_out(s, i, chore);
        hs_free(chore);
    }
    if (a->asks != NULL)
        hs_asks_advance(a->asks, clocks_now(s, i).mono);
}

int64_t askers_due_at(const struct hs_sim *s, uint32_t i)
{
    const struct asker *a = &s->nodes[i].asker;
    int64_t due_ms = a->asks == NULL ? INT64_MAX : hs_asks_due_ms(a->asks);

    return hs_min(due_ms == INT64_MAX ? NEVER : clocks_when(s, i, (hs_mono){due_ms}),
                  hs_min(a->chores == NULL ? NEVER : a->chores->at, counters_due_at(s, i)));
}

void askers_stopped(struct asker *a)
{
    while (a->chores != NULL) {
        struct chore *chore = a->chores;
        a->chores = chore->next;
        hs_free(chore);
    }
    hs_asks_destroy(a->asks);
    a->asks = NULL;
    counters_stopped(&a->counter);
}

bool askers_have_room(struct hs_sim *s, uint32_t i)
{
    return hs_asks_have_room(asks_of(s, i));
}

void askers_start(struct hs_sim *s, uint32_t i, const struct hs_cmd *cmd, struct question *q)
{
    struct hs_ask_id id = hs_asks_start(asks_of(s, i), clocks_now(s, i).mono, cmd, q);

    deliver(s, i, &id, cmd->publish.v->message);
    askers_turn(s, i);
}

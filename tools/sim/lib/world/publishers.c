/* publishers.c - clients that publish, and the clean stop of their node, as the owner handles them.
 */
#include "sim_int.h"

enum { FLUSH_US = 2000000 };

static bool may_publish(const struct hs_sim *s, uint32_t i)
{
    return hs_rights_of(hs_core_standing(s->nodes[i].core)).publishes;
}

static void publish(struct hs_sim *s, uint32_t i, uint32_t len)
{
    struct hs_publish message = pubsub_next(s, i, len);

    world_command(s, i,
                  &(struct hs_cmd){.type = HS_CMD_PUBLISH, .publish.v = &message, .publish.n = 1});
}

/* False if backpressure holds the message. */
static bool offer(struct hs_sim *s, uint32_t i, uint32_t len)
{
    if (!hs_core_may_publish(s->nodes[i].core, len))
        world_command(s, i, &(struct hs_cmd){.type = HS_CMD_PUBLISH_WAITS, .waiting_bytes = len});
    if (!hs_core_may_publish(s->nodes[i].core, len))
        return false;
    publish(s, i, len);
    return true;
}

/* Publishes the small messages of "publish". A starting member holds them. */
static void admit(struct hs_sim *s, uint32_t i)
{
    struct publisher *p = &s->nodes[i].publisher;

    for (; p->early_n > 0 && may_publish(s, i); p->early_n--)
        publish(s, i, SMALL_LEN);
    if (!may_publish(s, i) && hs_core_standing(s->nodes[i].core) != HS_OWN_STARTING)
        p->early_n = p->waiting_n = 0;
}

/* After each event of node i. */
void publishers_resume(struct hs_sim *s, uint32_t i)
{
    struct publisher *p = &s->nodes[i].publisher;

    waits_check(s, i);
    admit(s, i);
    while (p->waiting_n > 0 && may_publish(s, i) && offer(s, i, BURST_LEN))
        p->waiting_n--;
    if (p->stop_at != 0 && (s->now >= p->stop_at || hs_core_is_flushed(s->nodes[i].core)))
        world_stop(s, i, false);
}

void publishers_stop(struct hs_sim *s, uint32_t i)
{
    if (!s->nodes[i].running)
        return;
    s->nodes[i].publisher.waiting_n = s->nodes[i].publisher.early_n = 0;
    s->nodes[i].publisher.stop_at = s->now + FLUSH_US;
    world_command(s, i, &(struct hs_cmd){.type = HS_CMD_FLUSH});
    publishers_resume(s, i);
}

bool publishers_is_statement(const char *verb)
{
    return is(verb, "publish") || is(verb, "trickle") || is(verb, "flood") || is(verb, "burst");
}

/* "publish|trickle|flood|burst COUNT from SET". A trickle and a flood drop what backpressure holds,
 * and a burst waits. */
bool publishers_apply(struct hs_sim *s, const struct words *w, uint8_t *set)
{
    int64_t count;

    if (w->n < 4 || !words_number(w->w[1], &count) || !sets_read(s, w->w + 3, w->n - 3, set))
        return false;
    for (uint32_t i = 0; i < s->n; i++) {
        if (set[i] == 0 || !s->nodes[i].running || s->nodes[i].publisher.stop_at != 0)
            continue;
        for (int64_t k = 0; k < count; k++)
            if (is(w->w[0], "burst"))
                s->nodes[i].publisher.waiting_n++;
            else if (!may_publish(s, i))
                s->nodes[i].publisher.early_n += is(w->w[0], "publish");
            else if (is(w->w[0], "flood"))
                offer(s, i, FLOOD_LEN);
            else if (is(w->w[0], "publish"))
                publish(s, i, SMALL_LEN);
            else if (!offer(s, i, SMALL_LEN))
                waits_begin(s, i);
        publishers_resume(s, i);
    }
    return true;
}

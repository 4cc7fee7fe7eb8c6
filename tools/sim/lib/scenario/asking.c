/* asking.c - the statements about asks. */
#include "sim_int.h"

static bool takes_commands(const struct hs_sim *s, uint32_t i)
{
    const struct node *n = &s->nodes[i];

    return n->running && n->has_asks && n->publisher.stop_at == 0 && s->now > n->paused_until &&
           !hs_core_is_leaving(n->core);
}

static void ask(struct hs_sim *s, uint32_t i, enum question_kind kind, uint16_t timeout_ms)
{
    if (!takes_commands(s, i) || !askers_have_room(s, i))
        return;
    struct hs_publish message = pubsub_next(s, i, HS_ASK_TOKEN_LEN);
    struct hs_cmd cmd = {
        .type = HS_CMD_PUBLISH,
        .publish.v = &message,
        .publish.n = 1,
        .publish.ask = {.timeout_ms = timeout_ms, .wants_replies = kind != QUESTION_ASK}};

    memset(s->message + HS_ASK_TOKEN_LEN / 2, 'f', HS_ASK_TOKEN_LEN / 2); /* the ID's digits */
    world_command(s, i, &cmd);
    askers_start(s, i, &cmd, questions_started(s, i, kind, &cmd));
    world_schedule_tick(s, i);
}

bool asking_is_statement(const char *verb)
{
    return is(verb, "ask") || is(verb, "poll") || is(verb, "survey") || is(verb, "count");
}

static bool count(struct hs_sim *s, const struct words *w, uint8_t *set)
{
    if (!sets_read(s, w->w + 2, w->n - 2, set))
        return false;
    for (uint32_t i = 0; i < s->n; i++) {
        if (set[i] == 0 || !takes_commands(s, i))
            continue;
        counters_begin(s, i);
        world_schedule_tick(s, i);
    }
    return true;
}

/* "ask|poll|survey from SET for TIME" and "count from SET". */
bool asking_apply(struct hs_sim *s, const struct words *w, uint8_t *set)
{
    const char *verb = w->w[0];
    enum question_kind kind = is(verb, "ask")    ? QUESTION_ASK
                              : is(verb, "poll") ? QUESTION_POLL
                                                 : QUESTION_SURVEY;
    int64_t us = MS;

    if (is(verb, "count"))
        return count(s, w, set);
    if (!words_time(w->w[w->n - 1], &us) || !sets_read(s, w->w + 2, w->n - 4, set))
        return false;
    if (us < MS || us > (int64_t)HS_ASK_TIMEOUT_MS_MAX * MS)
        return false;
    for (uint32_t i = 0; i < s->n; i++)
        if (set[i] != 0)
            ask(s, i, kind, (uint16_t)(us / MS));
    return true;
}

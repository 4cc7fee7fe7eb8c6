/* check_run.c - a check from start to end. A fleet that fails without a load gets no load. */
#include "check.h"
#include "run/search.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

enum { TRIES = 2 }; /* of the rate that ends a ramp; each miss delays the fleet's own messages */

/* Copies the evidence of the target's problem with this code, or "". */
static void read_problem(struct hs_reply status, const char *wanted, char out[EVIDENCE_LEN])
{
    struct hs_reply problems = reply_value(reply_value(status, "health"), "problems");

    out[0] = '\0';
    for (struct hs_reply problem; hs_reply_shift(&problems, &problem);) {
        struct hs_reply code = reply_value(problem, "code"),
                        evidence = reply_value(problem, "evidence");
        if (hs_reply_equals(&code, wanted))
            snprintf(out, EVIDENCE_LEN, "%.*s", (int)evidence.n, evidence.text);
    }
    hs_make_printable(out);
}

static bool read_members(struct check *c)
{
    struct hs_reply status;

    if (!TARGET_ASK(&c->target, &status, "HEARSAY", "STATUS"))
        return false;
    list_read_status(&c->listed, reply_value(status, "nodes"));
    read_problem(status, "not-joined", c->not_joined);
    static const char *const codes[] = {"no-member-list", "cut-off",       "publishers-wait",
                                        "deliveries-lag", "bus-unreached", "twin"};
    c->diagnosis[0] = '\0';
    for (size_t i = 0; i < sizeof(codes) / sizeof(codes[0]) && c->diagnosis[0] == '\0'; i++)
        read_problem(status, codes[i], c->diagnosis);
    return true;
}

/* A new member holds asks until its member list is complete, which is no fault of the fleet. */
static void await_list(struct check *c)
{
    int64_t until_ns = mono_ns() + c->o->loss_ms * NS_PER_MS;
    struct hs_reply status;

    while (mono_ns() < until_ns && !is_interrupted &&
           TARGET_ASK(&c->target, &status, "HEARSAY", "STATUS", "MYSELF")) {
        struct hs_reply has_list = reply_value(status, "has-list");
        if (!hs_reply_equals(&has_list, "0"))
            return;
        sleep_ms(SAMPLE_MS);
    }
}

/* An ask omits the members that have failed before, so only the member list shows them. */
static void name_missing(struct check *c)
{
    if (exchange_is_running(c) && !read_members(c) && !is_interrupted)
        exchange_break(c, c->target.error);
    if ((c->o->members == 0 || step_lacks_members(c)) &&
        list_add_failed(&c->missing, &c->listed) > 0)
        c->step.is_incomplete = true;
    list_group(&c->missing, &c->listed);
}

static bool holds_at_rest(struct check *c, uint32_t timeout_ms)
{
    step_reset(c, c->o->rate);
    step_ask_at_rest(c, timeout_ms);
    name_missing(c);
    return exchange_is_running(c) && !step_has_missed(c);
}

static enum limit measure(struct check *c, double rate)
{
    const struct step *s = &c->step;

    step_reset(c, rate);
    step_load(c);
    name_missing(c);
    if (!step_has_missed(c))
        return LIMIT_NONE;
    return s->own_delay_ns > c->o->within_ms * NS_PER_MS / 2 ||
                   s->own_cpu_s > NEAR_LIMIT * (s->measured_s + c->o->warmup_ms / 1000.0)
               ? LIMIT_TOOL
               : LIMIT_TARGET;
}

/* A miss fails the check only if no rate holds, or if the fleet does not recover without a loss. */
static void find_highest_rate(struct check *c, struct step *shown)
{
    struct ramp_result *ramp = &c->result.ramp;

    for (uint32_t rate = (uint32_t)ceil(c->o->rate); rate != 0;) {
        struct ramp_step step = {.rate = rate, .limit = measure(c, rate)};
        if (ramp->highest_rate == 0 || (step.limit == LIMIT_NONE && !is_interrupted))
            *shown = c->step;
        if (!exchange_is_running(c))
            return;
        step.p99_us = histogram_quantile(&c->step.latency, 0.99) / 1000;
        verdict_print_step(c, step);
        rate = search_next(ramp, step, RATE_MAX, TRIES);
        if (c->step.has_skipped || (rate == 0 && ramp->highest_rate == 0))
            return;
        if (step.limit != LIMIT_NONE && !holds_at_rest(c, step_timeout_ms(c->o) + c->o->loss_ms))
            return;
    }
}

static int judge(struct check *c)
{
    const struct options *o = c->o;

    if (target_attach(&c->target, o) != 0)
        return 2;
    await_list(c);
    if (!read_members(c))
        return refuse("check mode needs hearsayd, and HEARSAY STATUS failed: %s", c->target.error);
    if (c->not_joined[0] != '\0')
        return refuse("the target is not a member of its fleet: %s", c->not_joined);
    target_describe(&c->target, &c->result);
    if (exchange_open(c) != 0)
        return 2;
    c->expected_n = o->members;
    verdict_print_head(c);
    bool holds = holds_at_rest(c, step_timeout_ms(o));
    struct step shown = c->step;

    if (holds && o->members == 0) { /* members may leave, but the target alone proves nothing */
        c->expected_n = 2;
        holds = !step_lacks_members(c);
    }
    if (!holds) {
        c->result.ramp.limited_by = step_has_missed(c) ? LIMIT_TARGET : LIMIT_NONE;
    } else if (o->ramp != RAMP_NONE) {
        find_highest_rate(c, &shown);
    } else {
        c->result.ramp.limited_by = measure(c, o->rate);
        shown = c->step;
    }
    if (c->state == CHECK_REFUSED)
        return refuse("the target refused HEARSAY ASK or PUBLISH on the channel %s: %s", c->channel,
                      c->error);
    return verdict_write(c, &shown);
}

int check_run(const struct options *o)
{
    struct check *c = calloc(1, sizeof(*c));

    if (c == NULL)
        return refuse("not enough memory");
    c->o = o;
    c->epoll_fd = -1;
    snprintf(c->channel, sizeof(c->channel), "bench:%08x", (uint32_t)mono_ns());
    int status = judge(c);

    exchange_close(c);
    target_close(&c->target);
    free(c);
    return status;
}

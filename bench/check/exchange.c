/* exchange.c - sends the messages and asks of a check, and counts their replies. */
#include "check.h"

#include <errno.h>
#include <string.h>
#include <sys/epoll.h>
#include <unistd.h>

enum {
    RESULT_MAX = MEMBERS_MAX * PIPELINE_FRAMING_MAX, /* bytes, if all members are missing */
    SILENCE_MS = 4000, /* beyond an ask's timeout, after which the target itself has stalled */
    PROGRESS_MS = 1000,
};

static struct pipeline *pipeline_of(struct check *c, uint32_t token)
{
    return token == CHECK_PUBLISHER ? &c->publisher : &c->askers[token].pipeline;
}

int exchange_open(struct check *c)
{
    c->epoll_fd = epoll_create1(EPOLL_CLOEXEC);
    if (c->epoll_fd < 0)
        return refuse("cannot create an epoll set: %s", strerror(errno));
    for (uint32_t token = 0; token <= CHECK_PUBLISHER; token++) {
        struct pipeline *p = pipeline_of(c, token);
        if (!target_dial(&c->target, &p->stream, c->error))
            return refuse("cannot open %d connections to the target: %s", ASKERS + 2, c->error);
        if (!pipeline_start(p, c->epoll_fd, token, token == CHECK_PUBLISHER ? c->o->payload_len : 0,
                            RESULT_MAX))
            return refuse("cannot prepare a connection: %s", p->error);
    }
    c->now_ns = c->progress_ns = mono_ns();
    c->sampler =
        (struct sampler){.samples = c->samples, .began_ns = c->now_ns, .last_ns = c->now_ns};
    return 0;
}

void exchange_close(struct check *c)
{
    for (uint32_t token = 0; token <= CHECK_PUBLISHER; token++)
        pipeline_close(pipeline_of(c, token));
    if (c->epoll_fd >= 0)
        close(c->epoll_fd);
}

void exchange_break(struct check *c, const char *why)
{
    if (c->state != CHECK_RUNNING)
        return;
    c->state = CHECK_BROKEN;
    snprintf(c->error, sizeof(c->error), "%s", why);
    hs_make_printable(c->error);
}

bool exchange_is_running(const struct check *c)
{
    return c->state == CHECK_RUNNING && !is_interrupted;
}

void exchange_publish(struct check *c, uint64_t until_n)
{
    struct pipeline *p = &c->publisher;
    const struct options *o = c->o;

    if (p->is_blocked)
        return;
    for (; c->sent_n < until_n && c->sent_n - c->accepted_n < o->window && pipeline_has_room(p);
         c->sent_n++)
        memcpy(pipeline_message(p, PIPELINE_PUBLISH, c->channel, o->payload_len), o->payload,
               o->payload_len);
    if (!pipeline_flush(p))
        exchange_break(c, p->error);
}

bool exchange_ask(struct check *c, enum ask_kind kind, int64_t planned_ns, uint32_t timeout_ms)
{
    struct asker *a = NULL;

    /* The askers take turns, because the target may close idle connections. */
    for (struct asker *next = c->askers; next < c->askers + ASKERS; next++)
        if (next->kind == ASK_NONE && (a == NULL || next->sent_ns < a->sent_ns))
            a = next;
    if (a == NULL)
        return false;
    a->kind = kind;
    a->planned_ns = planned_ns;
    a->sent_ns = mono_ns();
    a->timeout_ms = (uint32_t)hs_min(timeout_ms, CHECK_WITHIN_MS_MAX);
    c->open_n++;
    pipeline_printf(&a->pipeline, "HEARSAY ASK %s check TIMEOUT %u\r\n", c->channel, a->timeout_ms);
    if (!pipeline_flush(&a->pipeline))
        exchange_break(c, a->pipeline.error);
    return true;
}

/* The report names the members of one ask: an ask with a skipped message, or else the ask that
 * lacks the most members, or else the last incomplete probe. */
static void count_result(struct check *c, const struct asker *a, struct hs_reply result)
{
    struct step *s = &c->step;
    struct hs_reply pairs = reply_value(result, "missing");
    uint32_t missing_n = (uint32_t)pairs.number - list_count_reason(pairs, "left");
    bool has_skipped = list_count_reason(pairs, "skipped") > 0;

    if (a->kind == ASK_PROBE && !has_skipped) {
        if (missing_n == 0) {
            c->probe = PROBE_COMPLETE;
        } else if (!s->is_incomplete) {
            list_read_missing(&c->missing, pairs);
            s->probe_ms = a->timeout_ms;
        }
        return;
    }
    s->confirmed_min = (uint32_t)hs_min(s->confirmed_min, reply_value(result, "confirmed").number);
    if (!s->has_skipped && (has_skipped || missing_n > (s->is_incomplete ? c->missing.n : 0))) {
        list_read_missing(&c->missing, pairs);
        s->is_incomplete = true;
        s->has_skipped = has_skipped;
        s->probe_ms = 0;
    }
}

static bool take_result(struct check *c, struct asker *a, struct hs_reply reply)
{
    bool is_held = hs_reply_starts(&reply, "ERR other members were behind");
    bool is_overloaded = is_held || hs_reply_starts(&reply, "ERR too many open asks");
    int64_t took_ns = c->now_ns - a->planned_ns;

    if (a->kind == ASK_NONE ||
        (!is_overloaded && reply_value(reply, "missing").type != HS_REPLY_ARRAY))
        return false;
    if (a->kind == ASK_PROBE)
        c->probe = is_held ? PROBE_UNSENT : PROBE_INCOMPLETE;
    else
        histogram_record(&c->plotted, (uint64_t)took_ns);
    if (!is_overloaded)
        count_result(c, a, reply);
    else if (a->kind != ASK_PROBE)
        hs_reply_quote(&reply, c->step.refusal);
    if (a->kind == ASK_TIMED) {
        histogram_record(&c->timed, (uint64_t)took_ns);
        c->step.timed_n++;
        c->step.late_n += took_ns > c->o->within_ms * NS_PER_MS;
    }
    a->kind = ASK_NONE;
    c->open_n--;
    return true;
}

static bool take(void *ctx, uint32_t token, struct hs_reply reply)
{
    struct check *c = ctx;

    if (token == CHECK_PUBLISHER && reply.type == HS_REPLY_INTEGER && c->accepted_n < c->sent_n) {
        c->accepted_n++;
        return true;
    }
    if (token != CHECK_PUBLISHER && take_result(c, &c->askers[token], reply))
        return true;
    if (reply.type == HS_REPLY_ERROR && c->accepted_n == 0) {
        c->state = CHECK_REFUSED;
        hs_reply_quote(&reply, c->error);
    }
    return false;
}

static void show_progress(struct check *c)
{
    if (c->now_ns - c->sampler.last_ns < SAMPLE_MS * NS_PER_MS)
        return;
    struct histogram_copy all = histogram_read(&c->plotted);

    /* A sample without a result would show a latency of 0. */
    if (all.total > c->sampler.last.total)
        sampler_add(&c->sampler, &c->result, &all, c->accepted_n, c->now_ns);
    if (c->now_ns - c->progress_ns < PROGRESS_MS * NS_PER_MS)
        return;
    c->progress_ns = c->now_ns;
    fprintf(stderr, "%s%-14s %.0f s: %llu messages, last ask %s%s", c->o->progress ? "\033[K" : "",
            c->phase, (double)(c->now_ns - c->sampler.began_ns) / 1e9,
            (unsigned long long)c->accepted_n,
            all.total > 0 ? TIME_TEXT(c->sampler.latest.p99_us) : "open",
            c->o->progress ? "\r" : "\n");
}

void exchange_wait(struct check *c)
{
    struct epoll_event events[ASKERS + 1];
    int64_t before_ns = c->now_ns;
    int n = epoll_wait(c->epoll_fd, events, ASKERS + 1, 1);

    c->now_ns = mono_ns();
    c->step.own_delay_ns = hs_max(c->step.own_delay_ns, c->now_ns - before_ns);
    for (int i = 0; i < n; i++) {
        struct pipeline *p = pipeline_of(c, events[i].data.u32);
        if (!pipeline_ready(p, events[i].events, take, c))
            exchange_break(c, p->error);
    }
    /* The earlier time counts, so that a stall of the tool is not taken for silence. */
    for (const struct asker *a = c->askers; a < c->askers + ASKERS; a++)
        if (a->kind != ASK_NONE &&
            before_ns - a->sent_ns > (a->timeout_ms + SILENCE_MS) * NS_PER_MS)
            exchange_break(c, "HEARSAY ASK got no reply");
    show_progress(c);
}

/* verdict.c - the report of a check: its figures, and PASS or one line for each reason to fail. */
#include "check.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

enum { NAMES_MAX = 50 }; /* in one line; the JSON has all names */

/* Erases the line of progress on a terminal. */
static FILE *begin_text(const struct check *c)
{
    if (c->o->progress)
        fputs("\033[K", stderr);
    return report_stream(c->o);
}

/* Names the members that share the zone and the reason of `first`. Returns their number. */
static uint32_t print_group(FILE *f, const struct check *c, const struct named_member *first)
{
    uint32_t n = 1;

    while (first + n < c->missing.all + c->missing.n && strcmp(first[n].zone, first->zone) == 0 &&
           strcmp(first[n].reason, first->reason) == 0)
        n++;
    fprintf(f, "%u member%s%s%s ", n, n == 1 ? "" : "s", first->zone[0] != '\0' ? " in zone " : "",
            first->zone);
    if (c->step.probe_ms > 0 && strcmp(first->reason, "timeout") == 0)
        fprintf(f, "confirmed last, after over %s:", TIME_TEXT(c->step.probe_ms * 1000.0));
    else
        fprintf(f, "did not confirm (%s):", first->reason);
    for (uint32_t i = 0; i < n && i < NAMES_MAX; i++)
        fprintf(f, "%s %s", i > 0 ? "," : "", first[i].name);
    if (n > NAMES_MAX)
        fprintf(f, " and %u more", n - NAMES_MAX);
    fputs("\n", f);
    return n;
}

static void print_reasons(FILE *f, const struct check *c, const char *prefix)
{
    const struct step *s = &c->step;

    if (c->state == CHECK_BROKEN)
        fprintf(f, "%sthe target stopped answering: %s\n", prefix, c->error);
    if (s->refusal[0] != '\0')
        fprintf(f, "%sthe target refused an ask: %.*s\n", prefix, (int)strcspn(s->refusal, "."),
                s->refusal);
    if (step_is_late(s))
        fprintf(f, "%sthe p99 latency is %s: %" PRIu64 " of %" PRIu64 " asks missed --within %s\n",
                prefix, TIME_TEXT(histogram_quantile(&s->latency, 0.99) / 1000), s->late_n,
                s->timed_n, TIME_TEXT(c->o->within_ms * 1000.0));
    if (s->is_behind)
        fprintf(f, "%s%" PRIu64 " of %" PRIu64 " due messages stayed unsent\n", prefix, s->unsent_n,
                s->due_n);
    if (step_lacks_members(c))
        fprintf(f, "%sonly %u of %u expected members confirmed\n", prefix, s->confirmed_min,
                c->expected_n);
    for (uint32_t i = 0; i < c->missing.n; i += print_group(f, c, &c->missing.all[i]))
        fputs(prefix, f);
    if (step_has_missed(c) && c->diagnosis[0] != '\0')
        fprintf(f, "%sthe target reports: %s\n", prefix, c->diagnosis);
}

void verdict_print_head(const struct check *c)
{
    FILE *f = begin_text(c);

    fprintf(f, "check, %u members, %s%.10g messages/s of %u bytes, p99 within %s\n", c->listed.n,
            c->o->ramp != RAMP_NONE ? "from " : "", c->o->rate, c->o->payload_len,
            TIME_TEXT(c->o->within_ms * 1000.0));
    (void)fflush(f);
}

void verdict_print_step(const struct check *c, struct ramp_step step)
{
    FILE *f = begin_text(c);

    fprintf(f, "step           %u messages/s: ", step.rate);
    if (step.limit == LIMIT_NONE)
        fprintf(f, "p99 %s, held\n", TIME_TEXT(step.p99_us));
    else
        fputs("missed\n", f);
    print_reasons(f, c, "               ");
    (void)fflush(f);
}

static const char *verdict_of(const struct check *c)
{
    return step_has_missed(c) ? "FAIL" : is_interrupted ? "INTERRUPTED" : "PASS";
}

static void write_text(FILE *f, const struct check *c, const struct step *shown)
{
    const struct result *r = &c->result;

    if (r->ramp.steps_n > 0)
        fprintf(f, "highest rate   %u messages/s within %s\n", r->ramp.highest_rate,
                TIME_TEXT(c->o->within_ms * 1000.0));
    fprintf(f, "published      %" PRIu64 " in %.1f s, %.0f/s\n", shown->published_n, r->measured_s,
            result_rate(c->o, r));
    if (shown->timed_n > 0) {
        fprintf(f, "asks           %" PRIu64 ", of which %" PRIu64 " were late\n", shown->timed_n,
                shown->late_n);
        report_latency(f, "confirmed", r);
    }
    if (r->ramp.limited_by == LIMIT_TOOL)
        fputs("Warning: the tool itself lacked CPU time, so the fleet may be faster.\n", f);
    if (step_has_missed(c))
        print_reasons(f, c, "FAIL: ");
    else
        fprintf(f, "%s\n", verdict_of(c));
}

static void json_reasons(struct hs_buffer *out, const struct check *c)
{
    char *text = NULL;
    size_t len = 0;
    FILE *lines = open_memstream(&text, &len);

    if (lines != NULL)
        print_reasons(lines, c, "");
    if (lines == NULL || fclose(lines) != 0)
        out->failed = true;
    hs_json_open(out, "reasons", '[');
    for (size_t at = 0, n; !out->failed && at < len; at += n + 1) {
        n = strcspn(text + at, "\n");
        hs_json_text(out, NULL, text + at, n);
    }
    hs_json_close(out, ']');
    free(text);
}

static void json_missing(struct hs_buffer *out, const struct member_list *missing)
{
    hs_json_open(out, "missing", '[');
    for (const struct named_member *m = missing->all; m < missing->all + missing->n; m++) {
        hs_json_open(out, NULL, '{');
        hs_json_string(out, "name", m->name);
        hs_json_string(out, "zone", m->zone);
        hs_json_string(out, "reason", m->reason);
        hs_json_close(out, '}');
    }
    hs_json_close(out, ']');
}

static bool write_json(const struct check *c, const struct step *shown)
{
    const struct result *r = &c->result;
    struct hs_buffer out = {0};

    report_json_begin(&out, c->o, r);
    hs_json_string(&out, "verdict", verdict_of(c));
    json_reasons(&out, c);
    json_missing(&out, &c->missing);
    hs_json_uint(&out, "members", c->listed.n);
    hs_json_uint(&out, "confirmed", shown->confirmed_min != UNSET ? shown->confirmed_min : 0);
    report_json_number(&out, "planned_per_s", shown->rate);
    hs_json_uint(&out, "payload_bytes", c->o->payload_len);
    hs_json_uint(&out, "within_ms", c->o->within_ms);
    report_json_number(&out, "measured_s", r->measured_s);
    hs_json_uint(&out, "published", shown->published_n);
    report_json_number(&out, "rate_per_s", result_rate(c->o, r));
    hs_json_uint(&out, "unsent", shown->unsent_n);
    hs_json_uint(&out, "asks", shown->timed_n);
    hs_json_uint(&out, "asks_late", shown->late_n);
    report_json_latency(&out, "latency", &r->latency);
    if (c->o->ramp != RAMP_NONE)
        report_json_ramp(&out, &r->ramp);
    else
        report_json_limit(&out, r->ramp.limited_by);
    hs_json_close(&out, '}');
    return report_json_save(&out, c->o);
}

int verdict_write(struct check *c, const struct step *shown)
{
    struct options o = *c->o;
    struct result *r = &c->result;

    o.peers = c->listed.n; /* for the plot's title */
    r->measured_s = shown->measured_s;
    r->counts[N_MESSAGES] = shown->published_n;
    result_set_latencies(r, &shown->latency);
    write_text(begin_text(c), c, shown);
    if ((o.json != NULL && !write_json(c, shown)) ||
        (o.plot != NULL && !report_svg(&o, r, c->samples)))
        return 2;
    return step_has_missed(c);
}

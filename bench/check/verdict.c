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

static bool json_reasons(FILE *f, const struct check *c)
{
    char *text = NULL;
    size_t len = 0;
    FILE *lines = open_memstream(&text, &len);

    if (lines == NULL)
        return false;
    print_reasons(lines, c, "");
    bool is_whole = fclose(lines) == 0;

    fputs(",\n  \"reasons\": [", f);
    for (size_t at = 0, n; is_whole && at < len; at += n + 1) {
        n = strcspn(text + at, "\n");
        fputs(at > 0 ? ", " : "", f);
        hs_json_print(f, text + at, n);
    }
    fputs("]", f);
    free(text);
    return is_whole;
}

static void json_missing(FILE *f, const struct member_list *missing)
{
    fputs(",\n  \"missing\": [", f);
    for (const struct named_member *m = missing->all; m < missing->all + missing->n; m++) {
        fprintf(f, "%s\n    {\"name\": ", m > missing->all ? "," : "");
        hs_json_print(f, m->name, strlen(m->name));
        fputs(", \"zone\": ", f);
        hs_json_print(f, m->zone, strlen(m->zone));
        fputs(", \"reason\": ", f);
        hs_json_print(f, m->reason, strlen(m->reason));
        fputs("}", f);
    }
    fputs("]", f);
}

static bool write_json(const struct check *c, const struct step *shown)
{
    const struct result *r = &c->result;
    FILE *f = report_json_begin(c->o, r);

    if (f == NULL)
        return false;
    report_json_text(f, "verdict", verdict_of(c));
    bool is_whole = json_reasons(f, c);

    json_missing(f, &c->missing);
    report_json_number(f, "members", c->listed.n);
    report_json_number(f, "confirmed", shown->confirmed_min != UNSET ? shown->confirmed_min : 0);
    report_json_number(f, "planned_per_s", shown->rate);
    report_json_number(f, "payload_bytes", c->o->payload_len);
    report_json_number(f, "within_ms", c->o->within_ms);
    report_json_number(f, "measured_s", r->measured_s);
    report_json_number(f, "published", (double)shown->published_n);
    report_json_number(f, "rate_per_s", result_rate(c->o, r));
    report_json_number(f, "unsent", (double)shown->unsent_n);
    report_json_number(f, "asks", (double)shown->timed_n);
    report_json_number(f, "asks_late", (double)shown->late_n);
    report_json_latency(f, "latency", r);
    if (c->o->ramp != RAMP_NONE)
        report_json_ramp(f, &r->ramp);
    else
        report_json_limit(f, r->ramp.limited_by);
    return report_json_end(f) && is_whole;
}

int verdict_write(struct check *c, const struct step *shown)
{
    struct options o = *c->o;
    struct result *r = &c->result;

    o.peers = c->listed.n; /* for the plot's title */
    r->measured_s = shown->measured_s;
    r->counts[N_MESSAGES] = shown->published_n;
    result_set_latencies(r, &shown->latency);
    memcpy(r->target_version, c->target.version, VERSION_TEXT_SIZE);
    write_text(begin_text(c), c, shown);
    if ((o.json != NULL && !write_json(c, shown)) ||
        (o.plot != NULL && !report_svg(&o, r, c->samples)))
        return 2;
    return step_has_missed(c);
}

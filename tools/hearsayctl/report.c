/* report.c - reads a health report. A word that this release does not know is never a good one. */
#include "report.h"

#include <stdio.h>
#include <stdlib.h>

#define COPY(map, key, to) copy((map), (key), (to), sizeof(to))

static void copy(struct hs_reply map, const char *key, char *to, size_t size)
{
    struct hs_reply value = reply_field(map, key);
    reply_copy(&value, to, size);
}

/* Further items are ignored. */
static size_t length(struct hs_reply array)
{
    if (array.type != HS_REPLY_ARRAY || array.number < 0)
        return 0;
    return array.number < UINT16_MAX ? (size_t)array.number : UINT16_MAX;
}

void report_parse_problems(struct report *r, struct hs_reply problems)
{
    size_t n = length(problems);
    r->problems = allocate(n, sizeof(*r->problems));
    for (struct hs_reply item; r->problems_n < n && hs_reply_shift(&problems, &item);) {
        struct problem *p = &r->problems[r->problems_n++];
        struct hs_reply severity = reply_field(item, "severity");
        for (enum hs_health_severity s = 0; s <= HS_HEALTH_ADVICE; s++)
            p->severity = hs_reply_equals(&severity, hs_health_severity_name(s)) ? s : p->severity;
        COPY(item, "code", p->code);
        COPY(item, "node", p->node);
        COPY(item, "evidence", p->evidence);
        COPY(item, "remedy", p->remedy);
        p->count = reply_field(item, "count").number;
    }
}

static void parse_peers(struct report *r, const struct server *s, struct hs_reply peers)
{
    size_t n = length(peers);
    r->peers = allocate(n, sizeof(*r->peers));
    for (struct hs_reply item; r->peers_n < n && hs_reply_shift(&peers, &item);) {
        struct peer *p = &r->peers[r->peers_n++];
        int64_t port = reply_field(item, "port").number, tls = reply_field(item, "tls-port").number;
        COPY(item, "node", p->id);
        COPY(item, "name", p->name);
        COPY(item, "ip", p->ip);
        COPY(item, "role", p->role);
        COPY(item, "state", p->state);
        p->servers = reply_field(item, "servers").number;
        p->port = (uint16_t)((s->remote.conn.tls != NULL && tls != 0) || port == 0 ? tls : port);
        if (p->ip[0] == '\0' && r->peers_n == 1) /* it has met no other node */
            snprintf(p->address, sizeof(p->address), "%s", s->address);
        else
            snprintf(p->address, sizeof(p->address), "%s:%u", p->ip, p->port);
    }
}

static void parse_failovers(struct report *r, struct hs_reply failovers)
{
    size_t n = length(failovers);
    r->failovers = allocate(n, sizeof(*r->failovers));
    for (struct hs_reply item; r->failovers_n < n && hs_reply_shift(&failovers, &item);) {
        struct failover *f = &r->failovers[r->failovers_n++];
        COPY(item, "guard", f->guard);
        COPY(item, "master", f->master);
        COPY(item, "replica", f->replica);
        f->ago_ms = reply_field(item, "ago-ms").number;
    }
}

void report_parse(struct report *r, const struct server *s, struct hs_reply status)
{
    struct hs_reply health = reply_field(status, "health"),
                    verdict = reply_field(health, "verdict");
    *r = (struct report){.is_present = health.type == HS_REPLY_ARRAY, .verdict = HS_HEALTH_UNKNOWN};
    if (!r->is_present)
        return;
    for (enum hs_health_verdict v = 0; v < HS_HEALTH_VERDICTS; v++)
        r->verdict = hs_reply_equals(&verdict, hs_health_verdict_name(v)) ? v : r->verdict;
    COPY(health, "scope", r->scope);
    COPY(health, "summary", r->summary);
    r->slots_served = reply_field(health, "slots-served").number;
    r->bare_shards = reply_field(health, "shards-without-replica").number;
    report_parse_problems(r, reply_field(health, "problems"));
    parse_peers(r, s, reply_field(status, "members"));
    parse_failovers(r, reply_field(status, "failovers"));
}

void report_json_problems(const struct report *r)
{
    json_open("problems", '[');
    for (uint32_t i = 0; i < r->problems_n; i++) {
        const struct problem *p = &r->problems[i];
        json_open(NULL, '{');
        json_string("code", p->code);
        json_string("severity", hs_health_severity_name(p->severity));
        json_string("node", p->node[0] != '\0' ? p->node : NULL);
        json_string("evidence", p->evidence);
        json_string("remedy", p->remedy);
        json_number("count", p->count);
        json_close('}');
    }
    json_close(']');
}

void report_free(struct report *r)
{
    free(r->problems);
    free(r->peers);
    free(r->failovers);
}

void report_say_remedy(enum colour colour, const char *remedy)
{
    static const char program[] = "'hearsayctl ";
    say(colour, "%s", remedy[0] != '\0' ? ". " : "");
    for (const char *at; (at = strstr(remedy, program)) != NULL; remedy = at + strlen(program))
        say(colour, "%.*s%s%s", (int)(at - remedy), remedy, program, options_connection());
    say_line(colour, "%s", remedy);
}

/* why.c - the why command: the reply to HEARSAY WHY, as text or as JSON. */
#include "cluster.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

enum { KEY_LEN = 64, ACCUSERS_SHOWN = 10, TEST_POLL_MS = 25, TEST_POLLS_MAX = 600 };

/* RESP2 has no type for fractions, so they arrive as strings under a key that names the unit. */
static void json_scalar(const char *key, const struct hs_reply *value)
{
    size_t n = strlen(key);
    char text[32];
    reply_copy(value, text, sizeof(text));
    if (value->type == HS_REPLY_NIL)
        json_string(key, NULL);
    else if (value->type == HS_REPLY_INTEGER)
        json_number(key, value->number);
    else if ((n > 3 && strcmp(key + n - 3, "_ms") == 0) || strstr(key, "_percent") != NULL)
        json_decimal(key, strtod(text, NULL));
    else
        json_text(key, value->text, value->n);
}

static void json_scalars(struct hs_reply map)
{
    struct hs_reply name, value;
    char key[KEY_LEN];
    while (hs_reply_shift(&map, &name) && hs_reply_shift(&map, &value)) {
        reply_copy(&name, key, sizeof(key));
        for (char *dash = key; (dash = strchr(dash, '-')) != NULL;)
            *dash = '_';
        if (value.type != HS_REPLY_ARRAY)
            json_scalar(key, &value);
    }
}

static void json_why(struct hs_reply why, const struct report *r, bool ok)
{
    struct hs_reply accusers = reply_field(why, "accusers"), accuser;
    json_open(NULL, '{');
    json_bool("ok", ok);
    json_scalars(why);
    report_json_problems(r);
    json_open("accusers", '[');
    while (hs_reply_shift(&accusers, &accuser)) {
        json_open(NULL, '{');
        json_scalars(accuser);
        json_close('}');
    }
    json_close(']');
    json_open("link", '{');
    json_scalars(reply_field(why, "link"));
    json_close('}');
    json_close('}');
}

static void print_time(struct hs_reply map, const char *key, const char *label, const char *suffix)
{
    struct hs_reply value = reply_field(map, key);
    if (value.type == HS_REPLY_INTEGER)
        say_line(PLAIN, "%-17s%s%s", label, duration_text(value.number), suffix);
}

static void print_accusers(struct hs_reply accusers, const struct cluster *c)
{
    struct table t;
    struct hs_reply accuser;
    table_init(&t, WORDS("REPORTED BY", "ADDRESS", "FOR", "NAME"));
    for (int i = 0; i < ACCUSERS_SHOWN && hs_reply_shift(&accusers, &accuser); i++) {
        struct hs_reply id = reply_field(accuser, "node"), since = reply_field(accuser, "since-ms");
        struct hs_reply name = reply_field(accuser, "name");
        const char *address = "";
        for (uint32_t k = 0; k < c->nodes_n; k++)
            address = hs_reply_equals(&id, c->nodes[k].id) ? c->nodes[k].address : address;
        table_add(&t, PLAIN, "%.*s", id.n < SHORT_ID ? (int)id.n : SHORT_ID, id.text);
        table_add(&t, PLAIN, "%s", address);
        table_add(&t, PLAIN, "%s",
                  since.type == HS_REPLY_INTEGER ? duration_text(since.number) : "");
        table_add(&t, PLAIN, "%.*s", REPLY_TEXT(name));
    }
    say_end();
    table_print(&t);
    if (accusers.number > 0)
        say_line(PLAIN, "... and %" PRId64 " more. Use --json to list them.", accusers.number);
}

static double fraction_of(struct hs_reply map, const char *key)
{
    struct hs_reply value = reply_field(map, key);
    char text[32];
    reply_copy(&value, text, sizeof(text));
    return strtod(text, NULL);
}

static void print_link(struct hs_reply link)
{
    struct hs_reply error = reply_field(link, "last-error"),
                    age = reply_field(link, "last-error-ms");
    struct hs_reply control = reply_field(link, "congestion-control"),
                    unsent = reply_field(link, "unsent-bytes");
    if (unsent.type == HS_REPLY_INTEGER)
        say_line(PLAIN,
                 "TCP:             %.1f ms round trip, %.1f %% retransmitted, %" PRId64
                 " bytes unsent, %.*s",
                 fraction_of(link, "tcp-rtt-ms"), fraction_of(link, "retransmitted-percent"),
                 unsent.number, REPLY_TEXT(control));
    if (age.type == HS_REPLY_INTEGER)
        say_line(PLAIN, "Last link error: %.*s, %s ago", REPLY_TEXT(error),
                 duration_text(age.number));
}

static void print_test(struct hs_reply why, bool ok)
{
    struct hs_reply cause = reply_field(why, "cause"),
                    evidence = reply_field(why, "cause-evidence");
    struct hs_reply remedy = reply_field(why, "cause-remedy");
    if (reply_field(why, "testing").number != 0) {
        say_line(PLAIN, "Cause:           unknown, because the node is busy with other tests");
    } else if (remedy.type != HS_REPLY_NIL) {
        say_line(RED, "%-17s%.*s", ok ? "New connections:" : "Cause:", REPLY_TEXT(cause));
        say_line(PLAIN, "Evidence:        %.*s", REPLY_TEXT(evidence));
        say_line(PLAIN, "Remedy:          %.*s", REPLY_TEXT(remedy));
    } else if (evidence.type != HS_REPLY_NIL) {
        say_line(PLAIN, "Connection:      %.*s", REPLY_TEXT(evidence));
    }
}

static void print_why(struct hs_reply why, const struct report *r, const struct cluster *c,
                      const struct node *n, bool ok)
{
    struct hs_reply link = reply_field(why, "link");
    struct hs_reply id = reply_field(why, "node"), address = reply_field(why, "address");
    struct hs_reply role = reply_field(why, "role"), state = reply_field(why, "state");
    struct hs_reply reason = reply_field(why, "why"), rtt = reply_field(link, "rtt-ms");
    bool has_left = hs_reply_equals(&state, "left"); /* the bus flags a departure as a failure */
    int64_t reports = has_left ? 0 : reply_field(why, "accusations").number;
    int64_t quorum = reply_field(why, "quorum").number;
    say_line(PLAIN, "Node:            %.*s", REPLY_TEXT(id));
    if (n != NULL && n->name[0] != '\0')
        say_line(PLAIN, "Name:            %s", n->name);
    say_line(PLAIN, "Address:         %.*s", REPLY_TEXT(address));
    if (!c->is_fleet)
        say_line(PLAIN, "Role:            %.*s", REPLY_TEXT(role));
    struct hs_reply release = reply_field(why, "release");
    if (release.n > 0)
        say_line(PLAIN, "Release:         %.*s", REPLY_TEXT(release));
    say(PLAIN, "State:           ");
    say_line(ok ? GREEN : RED, "%.*s%s", REPLY_TEXT(state),
             n != NULL && n->is_unstable ? " (unstable)" : "");
    say_line(PLAIN, "Explanation:     %.*s", REPLY_TEXT(reason));
    print_test(why, ok);
    if (n != NULL && n->replication[0] != '\0')
        say_line(PLAIN, "Replication:     %s", n->replication);
    for (uint32_t i = 0; i < r->problems_n; i++) {
        const struct problem *p = &r->problems[i];
        const char *remedy = strstr(p->remedy, "hearsayctl why") == NULL ? p->remedy : "";
        say(PLAIN, "%s%s",
            p->severity == HS_HEALTH_ADVICE ? "Advice:          " : "Problem:         ",
            p->evidence);
        report_say_remedy(PLAIN, remedy);
    }
    if (n != NULL)
        peers_print_failover(c, "Ordered by:      ", n->id);
    print_time(why, "crashed-ms", "Crashed:", " ago");
    if (!has_left)
        print_time(why, "pfail-since-ms", "Suspected:", " ago");
    print_time(why, "fail-since-ms", has_left ? "Left:" : "Marked failed:", " ago");
    print_time(why, "switched-ms", "Last failover:", " ago");
    print_time(why, "no-master-ms", "Outage:", "");
    print_time(link, "heard-to-ms", "Last reply:", " ago");
    print_time(link, "unanswered-ms", "Unanswered for:", "");
    if (rtt.type != HS_REPLY_NIL)
        say_line(PLAIN, "Round trip:      %.*s ms", REPLY_TEXT(rtt));
    if (!has_left)
        print_link(link);
    if (reports > 0 && reports < quorum && hs_reply_equals(&state, "fail"))
        say_line(PLAIN,
                 "Reports:         at least %" PRId64
                 " led to the verdict, of which this node has %" PRId64,
                 quorum, reports);
    else if (reports > 0 && reply_field(why, "voters").number == 0)
        say_line(PLAIN, "Reports:         %" PRId64 " (quorum %" PRId64 ")", reports, quorum);
    else if (reports > 0)
        say_line(PLAIN, "Reports:         %" PRId64 " of %" PRId64 " masters (quorum %" PRId64 ")",
                 reports, reply_field(why, "voters").number, quorum);
}

/* A host that is not a listed IP address may be a host name, or resolve to any member's address. */
static void fetch_candidates(struct cluster *c, struct server *s, const char *name)
{
    struct hs_endpoint e;
    bool has_host = strpbrk(name, ": ") != NULL && hs_endpoint_parse(name, 0, &e) == NULL;
    cluster_fetch_part(c, s, 0, (const char *const[]){name, e.host}, has_host ? 2 : 1);
    for (uint32_t i = 0; has_host && i < c->nodes_n; i++)
        has_host = strcmp(c->nodes[i].ip, e.host) != 0;
    if (has_host && c->omitted_n > 0) {
        cluster_free(c);
        cluster_fetch(c, s);
    }
}

/* The next call overwrites a reply, so the accusers are copied first. */
static void list_accusers(struct hs_reply accusers, struct server *s, struct cluster *c)
{
    char ids[ACCUSERS_SHOWN][HS_ID_LEN + 1];
    const char *names[ACCUSERS_SHOWN];
    char *copy = memcpy(allocate(accusers.n, 1), accusers.text, accusers.n);
    size_t n = 0;
    accusers.text = copy;
    for (struct hs_reply rest = accusers, one; n < ACCUSERS_SHOWN && hs_reply_shift(&rest, &one);
         n++) {
        struct hs_reply id = reply_field(one, "node");
        reply_copy(&id, ids[n], sizeof(ids[n]));
        names[n] = ids[n];
    }
    if (c->omitted_n > 0) {
        cluster_free(c);
        cluster_fetch_part(c, s, 0, names, n);
    }
    print_accusers(accusers, c);
    free(copy);
}

/* Waits for the connection test. */
static struct hs_reply ask(struct server *s, const char *name)
{
    for (int polls = 0;; polls++) {
        struct hs_reply why = server_try(s, WORDS("HEARSAY", "WHY", name, "TEST"));
        if (reply_field(why, "testing").number == 0 || polls == TEST_POLLS_MAX)
            return why;
        sleep_ms(TEST_POLL_MS);
    }
}

enum exit_status run_why(const struct options *o)
{
    struct server s;
    struct cluster c;
    char name[ADDRESS_LEN];
    server_open(&s, o, NULL, 0);
    hs_redact(o->node, name, sizeof(name));
    fetch_candidates(&c, &s, name);
    /* A guard's own peers are not in the monitored cluster, but the server can look them up. */
    const struct node *n = node_find(c.nodes, c.nodes_n, o->node);
    const struct peer *peer = n == NULL ? peer_find(&c.report, o->node, false) : NULL;
    struct hs_reply why = ask(&s, n != NULL ? n->id : peer != NULL ? peer->id : name);
    if (why.type == HS_REPLY_ERROR && hs_reply_starts(&why, "ERR Unknown node"))
        node_reject(o->node);
    server_require_success(&s, &why);
    struct hs_reply state = reply_field(why, "state"), accusers = reply_field(why, "accusers");
    struct report r = {0};
    report_parse_problems(&r, reply_field(why, "problems"));
    bool ok = hs_reply_equals(&state, "ok") &&
              (r.problems_n == 0 || r.problems[0].severity > HS_HEALTH_IMPAIRED);
    if (output_is_json())
        json_why(why, &r, ok);
    else
        print_why(why, &r, &c, n, ok);
    if (!output_is_json() && !hs_reply_equals(&state, "left") && accusers.type == HS_REPLY_ARRAY &&
        accusers.number > 0)
        list_accusers(accusers, &s, &c);
    report_free(&r);
    cluster_free(&c);
    server_close(&s);
    return ok ? EXIT_OK : EXIT_REFUSED;
}

/* help.c - --help. The man page and the completions are generated from `--help all`. */
#include "uses.h"

#include "hearsay/buffer.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

enum { WIDTH = 98, INDENT = 25 };

#define NODE "  hearsayd --port 7100 --dir $(mktemp -d) --daemonize yes\n"
#define MEMBER \
    "  hearsayd --port 7100 --dir $(mktemp -d) --daemonize yes --fleet test --bind 127.0.0.1\n"
#define REPLIES \
    "0 if all replies were correct, 1 if some were wrong, 2 if the benchmark could not run."

static const struct topic {
    const char *name;
    uint32_t bits;
    const char *about, *example, *status;
} topics[] = {
    {"tune", TUNE | FLEET_MESSAGES | FLEET_QUERIES,
     "Measures what a fleet member costs with the configuration in FILE, and then with the few "
     "flags that matter for the load. It recommends a flag only if the gain exceeds the spread, "
     "and the latencies stay within --within. The member runs from a copy of the file on loopback, "
     "with its own directory, ports, key and fleet name, and without seeds or checks.",
     "  hearsay-bench --tune prod.conf --nodes 3000 --zones 3 --churn 20 --rate 500 --within "
     "100ms\n",
     "0 with an answer, 1 if the load is too high or a reply was wrong, 2 if nothing could be "
     "measured."},
    {"compare", COMPARISON,
     "Starts two servers in turn, and measures each with the options of any --mode but broadcast "
     "and check. Or compares the saved results of two runs of one mode.",
     "  hearsay-bench --mode flood --compare 'hearsayd --port {port}' \\\n"
     "      'redis-server --port {port} --cluster-enabled yes'\n"
     "  hearsay-bench --compare before.json after.json\n",
     REPLIES},
    {"fleet", FLEET | FLEET_MESSAGES | FLEET_QUERIES,
     "Loads one fresh fleet member with the changes, queries and broadcasts of emulated members.",
     MEMBER "  hearsay-bench --target localhost:7100 --mode fleet --nodes 5000 --churn 25\n",
     REPLIES " It is also 1 if over 1 % of the queries stay unanswered, if a change is overdue, if "
             "no step of --ramp holds, or if a run without --ramp misses a given --within."},
    {"check", CHECK,
     "Publishes through one member of a running fleet, and measures how soon all members confirm. "
     "Changes no state.",
     "  hearsay-bench --target localhost:7380 --mode check --members 100 --rate 100 --within 1s\n",
     "0 for PASS, 1 for FAIL, 2 if the check could not run."},
    {"broadcast", BROADCAST | PUBLISHES,
     "Publishes and subscribes on the client ports of a running fleet or cluster, and checks every "
     "delivery. Changes no state.",
     "  hearsay-bench --target localhost:7380 --mode broadcast --rate 1000 --duration 3s\n",
     REPLIES " It is also 1 if the run misses a given --within."},
    {"subscribers", SUBSCRIBERS,
     "Publishes to many subscribers on one server, and checks every delivery. Changes no state.",
     NODE "  hearsay-bench --target localhost:7100 --mode subscribers --subscribers 5000\n",
     REPLIES},
    {"join", JOIN | FLEET_JOIN,
     "Measures how long one fresh node takes to form a cluster with emulated peers. With a fleet "
     "member as the target, all peers join through that member.",
     MEMBER "  hearsay-bench --target localhost:7100 --mode join --nodes 1000\n", REPLIES},
    {"steady", STEADY,
     "Emulates a cluster with slots at rest against one fresh node: one PING per link every half "
     "node timeout.",
     NODE "  hearsay-bench --target localhost:7100 --mode steady --nodes 1000\n", REPLIES},
    {"flood", FLOOD, "Sends one fresh node as many PINGs as --links and --window allow.",
     NODE "  hearsay-bench --target localhost:7100 --mode flood --duration 3s\n", REPLIES},
    {"storm", STORM,
     "Crashes a share of the emulated peers at once, and measures how soon one fresh node detects "
     "them.",
     NODE "  hearsay-bench --target localhost:7100 --mode storm --kill 33\n", REPLIES},
    {"publish", PUBLISH,
     "Clients publish on one fresh node, and its emulated peers count the deliveries.",
     NODE "  hearsay-bench --target localhost:7100 --mode publish --nodes 100\n", REPLIES},
    {"topology", TOPOLOGY,
     "Clients read CLUSTER SLOTS, SHARDS or NODES from one fresh node among emulated peers.",
     NODE "  hearsay-bench --target localhost:7100 --mode topology --command SHARDS\n", REPLIES},
    {"echo", ECHO,
     "Sends traffic like that of flood mode to an echo server on IPv4 loopback, as a baseline.",
     "  hearsay-bench --echo 7100 &\n"
     "  hearsay-bench --target 127.0.0.1:7100 --mode echo\n",
     REPLIES},
};

enum { TOPICS = sizeof(topics) / sizeof(topics[0]) };

static const char usage[] =
    "usage: hearsay-bench --tune FILE [OPTION...]\n"
    "       hearsay-bench --mode MODE --target HOST:PORT [OPTION...]\n"
    "       hearsay-bench --compare A B [OPTION...]\n"
    "\n"
    "Measures hearsayd, redis-server or valkey-server under load, and checks every reply.\n"
    "\n";

static const char help_options[] =
    "  --help [TOPIC]         The options, an example and the report of a MODE, of tune or of\n"
    "                         compare. The topic all lists every option.\n"
    "  --version              Print the version.\n";

static const char examples[] =
    "\nExamples:\n"
    "  hearsay-bench --tune prod.conf --nodes 3000 --churn 20 --rate 500\n"
    "  hearsay-bench --target localhost:7380 --mode check\n"
    "  hearsay-bench --help fleet\n";

static const char values[] =
    "TIME has a unit, as in 500ms, 1.5s or 2min. A bare number means seconds, but milliseconds for "
    "--node-timeout and --broadcast-linger. Rates take fractions, such as 0.5. The tool names the "
    "options that a run ignores on standard error.";

static const char fresh_target[] =
    "To emulate peers, the tool needs a fresh target. A node that belongs to a cluster, holds data "
    "or is a guard is refused. Any other node gets CLUSTER RESET HARD before and after the run, "
    "also "
    "after SIGINT or SIGTERM. If the tool is killed, send that command yourself. A target on "
    "another "
    "machine must be able to connect to this machine, on one port per peer.";

/* The first line continues one that has `indent` columns already. */
static void print_wrapped(int indent, const char *text)
{
    size_t room = (size_t)(WIDTH - indent);

    for (int margin = 0; *text != '\0'; margin = indent) {
        size_t n = strcspn(text, "\n");
        const char *blank = n > room ? memrchr(text, ' ', room + 1) : NULL;

        n = blank != NULL ? (size_t)(blank - text) : n;
        printf("%*s%.*s\n", margin, "", (int)n, text);
        text += n + (text[n] != '\0');
    }
}

static void print_paragraph(const char *start, const char *text)
{
    char whole[1024];

    snprintf(whole, sizeof(whole), "%s%s", start, text);
    putchar('\n');
    print_wrapped(0, whole);
}

static void print_item(const char *head, const char *text)
{
    if (strlen(head) + strlen("    ") > INDENT)
        printf("  %s\n%*s", head, INDENT, "");
    else
        printf("  %-*s", INDENT - 2, head);
    print_wrapped(INDENT, text);
}

static bool is_same_option(const struct use *u, const struct use *other)
{
    return other->name != NULL && strcmp(u->name, other->name) == 0;
}

static void print_option(const struct use *u, bool is_continued, const char *text)
{
    char head[64] = "";

    if (!is_continued)
        snprintf(head, sizeof(head), "%s--%s%s%s", strcmp(u->name, "pass") == 0 ? "-a, " : "",
                 u->name, u->more[0] != '\0' ? " " : "", u->more);
    print_item(head, text);
}

static bool chooses_topic(const struct use *u)
{
    return strcmp(u->name, "tune") == 0 || strcmp(u->name, "compare") == 0 ||
           strcmp(u->name, "mode") == 0;
}

/* An option with several meanings names the topics of each. */
static void print_meanings(const struct use *first)
{
    for (const struct use *u = first; is_same_option(first, u); u++) {
        char text[1024];
        struct hs_buffer out = hs_buffer_fixed(text, sizeof(text));

        for (size_t i = 0; is_same_option(first, first + 1) && i < TOPICS; i++)
            if ((topics[i].bits & u->users) != 0)
                hs_buffer_printf(&out, "%s%s", out.n > 0 ? ", " : "For ", topics[i].name);
        hs_buffer_printf(&out, "%s%s", out.n > 0 ? ": " : "", u->text);
        print_option(u, u != first, text);
    }
}

static void print_overview(bool has_all)
{
    fputs(usage, stdout);
    for (const struct use *u = option_uses; u->name != NULL; u++)
        if ((has_all || chooses_topic(u)) && (u == option_uses || !is_same_option(u, u - 1)))
            print_meanings(u);
    fputs(help_options, stdout);
    if (has_all) {
        print_paragraph("", values);
        print_paragraph("", fresh_target);
    }
    fputs(examples, stdout);
    if (has_all)
        print_paragraph("Exit status: ", REPLIES " --help MODE has the further rules of a mode.");
}

static void print_topic(const struct topic *t)
{
    bool has_target = (t->bits & (TUNE | COMPARISON)) == 0;
    const struct use *last = NULL;

    if (has_target)
        printf("usage: hearsay-bench --mode %s --target HOST:PORT [OPTION...]\n", t->name);
    else
        printf("usage: hearsay-bench --%s %s [OPTION...]\n", t->name,
               t->bits == COMPARISON ? "A B" : "FILE");
    print_paragraph("", t->about);
    printf("\nExample:\n%s\nOptions:\n", t->example);
    for (const struct use *u = option_uses; u->name != NULL; u++) {
        if ((u->users & (t->bits | (has_target ? OWN_TARGET : 0))) == 0 ||
            strcmp(u->name, "mode") == 0)
            continue;
        print_option(u, last != NULL && is_same_option(u, last), u->text);
        last = u;
    }
    print_paragraph("", values);
    printf("\nLines of the report, and their fields in the JSON:\n");
    for (const struct use *u = line_uses; u->name != NULL; u++) {
        char text[1024];
        snprintf(text, sizeof(text), "%s [%s]", u->text, u->more);
        if ((u->users & t->bits) != 0)
            print_item(u->name, text);
    }
    if ((t->bits & EMULATED) != 0)
        print_paragraph("", fresh_target);
    print_paragraph("Exit status: ", t->status);
}

bool help_print(const char *topic)
{
    if (topic == NULL || strcasecmp(topic, "all") == 0) {
        print_overview(topic != NULL);
        return true;
    }
    for (size_t i = 0; i < TOPICS; i++) {
        if (strcasecmp(topic, topics[i].name) == 0) {
            print_topic(&topics[i]);
            return true;
        }
    }
    return false;
}

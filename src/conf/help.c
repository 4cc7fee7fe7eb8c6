/* --help and --version. tools/cmake/manual.py builds the man pages and completions from these. */
#include "conf_int.h"

#include <stdio.h>
#include <string.h>

enum { TEXT_WIDTH = 92 };

const char *const conf_group_titles[CONF_GROUPS] = {
    [CONF_LISTEN] = "Listening",
    [CONF_CLIENTS] = "Client",
    [CONF_PROCESS] = "Process",
    [CONF_CLUSTER] = "Cluster",
    [CONF_FLEET] = "Fleets, names and shared keys",
    [CONF_DISCOVERY] = "Service discovery",
    [CONF_TLS] = "TLS",
    [CONF_GUARD] = "Join, monitor and guard",
    [CONF_AGENT] = "Host agent",
    [CONF_OURS] = "Resource, security and metrics",
};

static void print_wrapped(const char *indent, const char *text)
{
    while (*text != '\0') {
        size_t n = strlen(text);
        if (n > TEXT_WIDTH) {
            const char *blank = memrchr(text, ' ', TEXT_WIDTH + 1);
            HS_ASSERT(blank != NULL);
            n = (size_t)(blank - text);
        }
        printf("%s%.*s\n", indent, (int)n, text);
        text += n + (text[n] == ' ');
    }
}

static void print_row(const struct conf_row *row)
{
    char range[160], why[80];
    conf_value_range(row, range, sizeof(range));
    const char *unit = row->unit[0] == '\0' ? "" : " ";
    printf("  --%s  [%s%s%s; default %s%s]\n", row->name, range, unit, row->unit,
           row->initial[0] == '\0' ? "none" : row->initial, row->live ? "; live" : "");
    print_wrapped("        ", row->help);
    if (row->alias != NULL)
        printf("        Alias: %s.\n", row->alias);
    if (conf_is_omitted(row, why, sizeof(why)))
        printf("        Not available: %s.\n", why);
}

/* Last, because that is the part a terminal shows. */
static const char examples[] =
    "\nExamples:\n"
    "  # Run a fleet: create one key, copy it to every host, and start a member on each host.\n"
    "  (umask 077; hearsayctl keygen > fleet.key)\n"
    "  hearsayd --fleet prod --port 7380 --cluster-key-file fleet.key --join 10.0.0.1:7380 \\\n"
    "      --service web 8080 /health --dns-port 8600\n\n"
    "  # Size a member: predict its memory, its traffic and the time to detect a failure.\n"
    "  hearsayd --fleet prod --maxclients 1000 --explain --nodes 5000\n\n"
    "  # Run a cluster with slots: start each node in its own directory, then assign the slots.\n"
    "  hearsayd --port 7000 --dir node0 --join 127.0.0.1:7000\n"
    "  hearsayd --port 7001 --dir node1 --join 127.0.0.1:7000\n"
    "  hearsayd --port 7002 --dir node2 --join 127.0.0.1:7000\n"
    "  hearsayctl -p 7000 create\n\n"
    "  # Monitor a Redis or Valkey cluster, with a dashboard at http://127.0.0.1:9121/.\n"
    "  hearsayd --port 7379 --monitor 10.0.0.1:6379 --metrics-port 9121\n\n"
    "  # Guard that cluster: run this on three hosts, each with its own zone.\n"
    "  hearsayd --port 7379 --monitor 10.0.0.1:6379 --guard yes --guard-zone a \\\n"
    "      --requirepass SECRET --join guard-a:7379 guard-b:7379 guard-c:7379\n\n"
    "  # Fail over a lost host in under a second: run this beside each server.\n"
    "  hearsayd --port 7379 --agent-for 6379 --agent-fence nftables \\\n"
    "      --requirepass SECRET --join guard-a:7379 guard-b:7379 guard-c:7379\n\n"
    "  # Validate a configuration file.\n"
    "  hearsayd redis.conf --check-config\n";

void hs_conf_print_help(void)
{
    printf(
        "usage: hearsayd [CONFIG_FILE] [--directive value ...]\n\n"
        "Runs a member of a fleet, which gives hosts membership, failure detection, broadcast and\n"
        "service discovery without central servers. Without --fleet, runs a node of the Redis\n"
        "Cluster bus, or monitors and guards a Redis or Valkey cluster.\n"
        "CONFIG_FILE has the syntax of redis.conf, and '-' reads it from standard input.\n"
        "Options override the file. Data store directives such as save are accepted and ignored.\n"
        "Times accept units, as in 1.5s or 1h30m. CONFIG SET and SIGHUP can change only the\n"
        "directives that are marked 'live'.\n\n"
        "  --help, -h           print this help\n"
        "  --version, -v        print the version and the supported servers\n"
        "  --include FILE       read directives from FILE\n"
        "  --user NAME RULES    define an ACL user, as in redis.conf\n"
        "  --check-config       validate the configuration and exit\n"
        "  --reload PID         send SIGHUP to that node, and exit with 1 if it refuses an edit\n");
    conf_explain_print_help();
    for (enum conf_group g = 0; g < CONF_GROUPS; g++) {
        printf("\n%s directives:\n", conf_group_titles[g]);
        for (uint32_t i = 0; i < conf_table_n; i++)
            if (conf_table[i].group == g)
                print_row(&conf_table[i]);
    }
    fputs(examples, stdout);
}

void hs_conf_print_version(void)
{
    printf("hearsayd %s (cluster bus of Redis 4.0 to 8.8 and Valkey 8.0 to 9.1)\n",
           hs_build_version);
}

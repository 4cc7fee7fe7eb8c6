/* help.c - the text of --help, from which the man page and the completions are generated. */
#include "ctl.h"

#include <string.h>

static const char usage[] = "usage: hearsayctl [-h HOST] [-p PORT] [OPTION...]";

static const char about[] =
    "Inspect and manage a cluster through one hearsayd node. If that node monitors a Redis or\n"
    "Valkey cluster, the commands describe the monitored cluster.\n";

static const char about_node[] =
    "NODE is a node ID, a unique prefix of at least four characters, a node name, or HOST:PORT.\n";
static const char about_duration[] = "DURATION has a unit, as in 90s, 1.5h or 1h30m.\n";

static const char connection_options[] =
    "  -h, --host HOST          Address of the node: HOST, HOST:PORT, a redis or rediss URL, or a\n"
    "                           list to try in turn (default $HEARSAY_ADDR, or 127.0.0.1).\n"
    "  -p, --port PORT          Client port of the node (default 6379). Without -h, -p, -s\n"
    "                           and $HEARSAY_ADDR, the file " ADDRESS_FILE " names the node.\n"
    "  -u, --uri URL            The same as --host.\n"
    "  -s, --socket FILE        Unix socket, instead of host and port.\n"
    "  -a, --pass PASSWORD      Password. The variable REDISCLI_AUTH is safer.\n"
    "  --pass-file FILE         File that holds the password.\n"
    "  --user NAME              ACL user name.\n"
    "  -t, --timeout DURATION   Limit for connecting and for each reply (default 5s).\n"
    "  --tls                    Connect with TLS.\n"
    "  --cacert FILE            Certificate authority to trust (default: the system's).\n"
    "  --cacertdir DIR          Directory of certificate authorities to trust.\n"
    "  --cert FILE              Client certificate.\n"
    "  --key FILE               Private key of the client certificate.\n"
    "  --sni NAME               Server name to send, and to expect without --cacert.\n"
    "  --insecure               Do not verify the server's certificate.\n"
    "  --json                   Print JSON instead of text.\n";

static const struct {
    char letter; /* as in options.c */
    const char *words, *text;
} command_options[] = {
    {'A', "--all", "For status and create, list every node and problem."},
    {'w', "-w, --watch", "Repeat until interrupted, and show what fits the terminal."},
    {'M', "--interval DURATION", "For --watch (default 1s) and probe, the time between rounds."},
    {'R', "--replicas N", "For create, the replicas per master (default 0)."},
    {'N', "--nodes N", "For create, first wait until N nodes have joined."},
    {'W', "--wait DURATION", "For create, the limit for each wait on gossip (default 2m)."},
    {'y', "-y, --yes", "Do not ask for confirmation. Only create asks."},
    {'!', "--force", "For leave, give up keys that have no other copy."},
    {'O', "--to NODE", "For switchover, the replica to promote."},
    {'B', "--except NODE", "For keys, the name, address or ID of a member to leave out."},
    {'F', "--expect FILE", "For keys, the key file that every member must have loaded."},
    {'G', "--tag TAG", "For members (KEY=VALUE), services and watch, a filter. Can be repeated."},
    {'X', "--state STATE", "For members and services, only those in this state."},
    {'r', "--release RELEASE", "For members, only those that run this release."},
    {'q', "--problem CODE", "For members, only those that report this problem."},
    {'m', "--member NAME", "For services, only those of the member with this name, IP or ID."},
    {'z', "--zone ZONE", "For members and services, only those in this availability zone."},
    {'Y', "--summary", "For services, count the instances of each service by state."},
    {'Z', "--replies", "For ask, also wait for one reply of each subscriber."},
    {'L', "--last N", "For events, how many past events to show (default 20)."},
    {'f', "-f, --follow", "For events, keep printing new events."},
};

static const char exit_statuses[] =
    "Exit status: 0 healthy or done, 1 unhealthy or refused, 2 could not ask (bad usage, no\n"
    "connection, or access denied).\n";

static void print_item(const char *name, const char *arguments, const char *text)
{
    printf("  %s%-*s %s\n", name, 24 - (int)strlen(name), arguments, text);
}

/* letters NULL: all. */
static void print_command_options(const char *letters)
{
    for (size_t i = 0; i < sizeof(command_options) / sizeof(command_options[0]); i++)
        if (letters == NULL || strchr(letters, command_options[i].letter) != NULL)
            print_item(command_options[i].words, "", command_options[i].text);
}

void help_print(void)
{
    printf("%s COMMAND [ARGUMENT...]\n\n%s%s%s\nCommands:\n", usage, about, about_node,
           about_duration);
    for (size_t i = 0; i < commands_n; i++)
        print_item(commands[i].name, commands[i].arguments, commands[i].summary);
    print_item("help", " [COMMAND]", "Describe one command.");
    printf("\nOptions:\n%s", connection_options);
    print_command_options(NULL);
    print_item("--help", "", "Print this text.");
    print_item("--version", "", "Print the version.");
    puts("\nExamples:");
    for (size_t i = 0; i < commands_n; i++)
        printf("  hearsayctl -p 7000 %s\n", commands[i].example);
    printf("\n%s", exit_statuses);
}

void help_print_command(const struct command *c)
{
    printf("%s %s%s\n\n%s\n%s\n%s%s", usage, c->name, c->arguments, c->summary, c->details,
           strstr(c->arguments, "NODE") != NULL ? about_node : "",
           strstr(c->arguments, "DURATION") != NULL ? about_duration : "");
    if (c->options[0] != '\0') {
        puts("\nOptions:");
        print_command_options(c->options);
    }
    printf("\nExample:\n  hearsayctl -p 7000 %s\n\n", c->example);
    puts("'hearsayctl --help' lists the connection options.");
}

/* help.c - the text of --help, from which the man page and the completions are generated. */
#include "ctl.h"

#include <stdio.h>

static const char commands[] =
    "usage: hearsayctl [-h HOST] [-p PORT] [OPTION...] COMMAND [ARGUMENT...]\n"
    "\n"
    "Inspect and manage a cluster through one hearsayd node. If that node monitors a Redis or\n"
    "Valkey cluster, the commands describe the monitored cluster. NODE is a node ID, a unique\n"
    "prefix of at least four characters, or HOST:PORT. DURATION has a unit, as in 90s or 1h30m.\n"
    "\n"
    "Commands:\n"
    "  status                   Show the cluster's health and its nodes, problems first.\n"
    "  create                   Assign slots and replicas to joined hearsayd nodes.\n"
    "  why NODE                 Explain the state of a node.\n"
    "  events                   Show recent events.\n"
    "  check                    Check whether the guards could fail over now.\n"
    "  switchover NODE          Make a master hand over to its best replica.\n"
    "  pause DURATION [REASON]  Stop all guards from failing over, for up to 7d.\n"
    "  resume                   End a pause.\n"
    "\n";

static const char options[] =
    "Options:\n"
    "  -h, --host HOST          Host name or address of the node (default 127.0.0.1).\n"
    "  -p, --port PORT          Client port of the node (default 6379).\n"
    "  -s, --socket FILE        Unix socket, instead of host and port.\n"
    "  -a, --pass PASSWORD      Password. The variable REDISCLI_AUTH is safer.\n"
    "  --user NAME              ACL user name.\n"
    "  -t, --timeout DURATION   Limit for connecting and for each reply (default 5s).\n"
    "  --tls                    Connect with TLS.\n"
    "  --cacert FILE            Certificate authority to trust (default: the system's).\n"
    "  --cacertdir DIR          Directory of certificate authorities to trust.\n"
    "  --cert FILE              Client certificate.\n"
    "  --key FILE               Private key of the client certificate.\n"
    "  --sni NAME               Server name to send in the TLS handshake.\n"
    "  --insecure               Do not verify the server's certificate.\n"
    "  --json                   Print JSON instead of text.\n"
    "  --all                    For status and create, list every node.\n"
    "  --replicas N             For create, the replicas per master (default 0).\n"
    "  --nodes N                For create, first wait until N nodes have joined.\n"
    "  --wait DURATION          For create, the limit for each wait on gossip (default 2m).\n"
    "  -y, --yes                For create, do not ask for confirmation.\n"
    "  --last N                 For events, how many past events to show (default 20).\n"
    "  -f, --follow             For events, keep printing new events.\n"
    "  --help                   Print this text.\n"
    "  --version                Print the version.\n"
    "\n"
    "Examples:\n"
    "  hearsayctl -p 7000 create --replicas 1\n"
    "  hearsayctl -p 7000 status\n"
    "  hearsayctl -p 7000 why 127.0.0.1:7003\n"
    "  hearsayctl -p 7000 --json events --follow\n"
    "  hearsayctl -h guard-a -p 7379 switchover 10.0.0.1:6379\n"
    "  hearsayctl -h guard-a -p 7379 pause 30m kernel upgrade\n"
    "\n"
    "Exit status: 0 healthy or done, 1 unhealthy or refused, 2 could not ask (bad usage, no\n"
    "connection, or access denied).\n";

void help_print(void)
{
    fputs(commands, stdout);
    fputs(options, stdout);
}

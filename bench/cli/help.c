/* help.c - the text of --help, from which the man page and the completions are generated. */
#include <stdio.h>

#include "options.h"

static const char options[] =
    "usage: hearsay-bench --target HOST:PORT [OPTION...]\n"
    "       hearsay-bench --compare 'COMMAND A' 'COMMAND B' [OPTION...]\n"
    "\n"
    "Emulates all other members of a cluster against one fresh node (hearsayd, redis-server or\n"
    "valkey-server). Checks every reply, and reports rate, latency, CPU and memory.\n"
    "Broadcast mode instead measures PUBLISH in a running cluster, and changes nothing there.\n"
    "\n"
    "  --target HOST:PORT   Client port of the node. HOST is a name, IPv4 or [IPv6]. A redis\n"
    "                       or rediss URL also works.\n"
    "  --bus-port PORT      Bus port of the node (default: the port that it announces).\n"
    "  --target-pid PID     Process to measure (default: the one listening on the port).\n"
    "  --peer-port PORT     First bus port of the peers, unless the target is on IPv4\n"
    "                       loopback (default 20000).\n"
    "  -a, --pass PASSWORD  Password. The variable REDISCLI_AUTH is safer.\n"
    "  --pass-file FILE     File that holds the password.\n"
    "  --user NAME          ACL user name.\n"
    "  --tls                Connect to the client port with TLS.\n"
    "  --cacert FILE        Certificate authority to trust (default: the system's).\n"
    "  --cacertdir DIR      Directory of certificate authorities to trust.\n"
    "  --cert FILE          Certificate for the client port, and for a bus that uses TLS.\n"
    "  --key FILE           Private key of the certificate.\n"
    "  --sni NAME           Server name to send in the TLS handshake on the client port.\n"
    "  --insecure           Do not verify the target's certificate.\n"
    "  --cluster-key-file FILE  Shared key of the target's bus.\n";

static const char load[] =
    "  --peers N            Emulated peers, 2 to 16000 (default 1000).\n"
    "  --nodes N            The same as --peers.\n"
    "  --peer-type TYPE     redis     a full mesh of Redis servers (default)\n"
    "                       hearsayd  a sparse mesh of hearsayd nodes\n"
    "  --mode MODE          steady    one PING per link every half node timeout (default)\n"
    "                       flood     as many PINGs as --links and --window allow\n"
    "                       storm     --kill percent of the peers crash at once\n"
    "                       publish   clients publish, and the peers count deliveries\n"
    "                       topology  clients read CLUSTER SLOTS, SHARDS or NODES\n"
    "                       join      measure only how long the cluster takes to form. With a\n"
    "                                 fleet member as the target, all peers join through it\n"
    "                       fleet     a fleet with changes, DNS queries and broadcasts\n"
    "                       echo      similar traffic to an --echo server, as a baseline\n"
    "                       broadcast  publish and subscribe on a running cluster\n"
    "  --links N            Peers that also connect to the target (default: 64 in flood\n"
    "                       mode, 0 in topology mode, otherwise all, or 3 hearsayd peers).\n"
    "                       For a fleet in join mode, the peers that join at the same time.\n"
    "  --window N           Requests in flight per connection, 1 to 64 (default: 4 in flood\n"
    "                       mode, 32 in publish mode, otherwise 1). In broadcast mode, up to\n"
    "                       8192 undelivered messages per publisher (default 250).\n"
    "  --clients N          Client connections (default: 16 for topology, 4 for publish).\n"
    "  --threads N          Threads of the load generator (default 1).\n"
    "  --warmup TIME        Time before measuring (default 2s; with --full-rate, half a\n"
    "                       node timeout plus 1s; 6s in fleet mode).\n"
    "  --duration TIME      Time to measure (default 10s). By default a storm runs until all\n"
    "                       crashes are detected, at most five node timeouts plus 10s. Fleet mode\n"
    "                       first measures half as long without changes, at most 5s.\n"
    "  --node-timeout TIME  The target's cluster-node-timeout (default 15s).\n"
    "  --form-timeout TIME  Limit for the target to connect to all peers (default 120s).\n"
    "  --full-rate          Omit timestamps from gossip, so that the target must PING every\n"
    "                       peer each half node timeout.\n"
    "  --kill PERCENT       In storm mode, the share of peers that crash (default 33). In fleet\n"
    "                       mode, the share that crashes in addition to --churn (default 0).\n"
    "  --silent             In storm mode, peers report no failures. The target must suspect\n"
    "                       the crashed peers but mark none as failed.\n"
    "  --suspect PERCENT    In flood mode, the share of peers that crash first and remain\n"
    "                       suspected, 0 to 50 (default 0).\n"
    "  --fragmented         Interleave the peers' slots, so that each slot is its own range.\n"
    "  --light              In publish mode, peers accept Valkey 8's light message header.\n"
    "  --answer             Peers answer PING and INFO on port 6379, for measuring a guard.\n"
    "  --command WORD       In topology mode, SLOTS, SHARDS or NODES (default SLOTS).\n"
    "  --payload BYTES      In publish mode, the message size, 1 to 4000 (default 64). In\n"
    "                       broadcast mode, 16 to 1000000. In fleet mode, 1 to 1000000.\n";

static const char broadcast[] =
    "  --publishers N       In broadcast mode, members to publish on (default 4). In fleet mode,\n"
    "                       emulated members that share --rate (default 1).\n"
    "  --subscribers N      In broadcast mode, members to subscribe on (default 16).\n"
    "  --rate N             In broadcast mode, messages per second of all publishers together\n"
    "                       (default 1000). With 0, only --window limits the rate. In fleet mode,\n"
    "                       messages per second that the target must relay (default: none).\n"
    "  --asks N             Selects broadcast mode, and sends N times HEARSAY ASK per second in\n"
    "                       place of PUBLISH. With 0, each of the --publishers asks without a "
    "pause.\n"
    "  --messages N         In broadcast mode, measure this many messages instead of 10s.\n"
    "  --loss-timeout TIME  In broadcast and fleet mode, the wait for a message, a change or a\n"
    "                       reply (default 10s).\n";

static const char fleet[] =
    "  --services N         In a fleet, service instances per peer, 0 to 64 (default 3).\n"
    "  --instance-tags N    In a fleet, tags per instance, 0 to 16 (default 0). With tags, or "
    "with\n"
    "                       more than 16 instances, peers announce definitions. Registrations\n"
    "                       and deregistrations are then among the changes.\n"
    "  --churn N            In fleet mode, changes per second: joins, leaves, crashes, lost\n"
    "                       hosts, check results and tags (default 10, or 0 with --rate).\n"
    "  --queries N          In fleet mode, DNS queries per second, if the target has dns-port\n"
    "                       (default 100; --ramp churn sends at least ten per --within).\n"
    "                       With 0, the delay of changes is not measured.\n"
    "  --heartbeats N       In fleet mode, timed heartbeats per second, 1 to 1000 (default 10,\n"
    "                       or 200 with --kill).\n"
    "  --idle-streams N     In fleet mode, further members that have published once, 0 to 16000\n"
    "                       (default 0).\n"
    "  --ramp LOAD          In fleet mode, raise churn, queries or rate in steps, and report the\n"
    "                       highest rate that held. The option of that name sets the first step\n"
    "                       (default: 100 for churn, otherwise 1000). --warmup and --duration\n"
    "                       apply to each step (default 500ms and 2s).\n"
    "  --within TIME        The p99 latency that a step of --ramp must keep (default 250ms). Any\n"
    "                       other run in fleet mode warns if it misses the default, and fails if\n"
    "                       it misses a given time.\n";

static const char general[] =
    "  --seed N             Seed for node IDs, gossip, crashed peers and churn (default 1).\n"
    "  --json FILE          Also write the results as JSON. With -, standard output has only\n"
    "                       the JSON, and the report goes to standard error.\n"
    "  --plot FILE.svg      Plot rate and latency over time.\n"
    "  --compare A B        Start each command in turn, measure it, and print the ratios.\n"
    "                       {port} and {dir} in a command are replaced.\n"
    "  --rounds N           Runs per command with --compare (default 3).\n"
    "  --echo PORT          Run as the server for echo mode.\n"
    "  --reply BYTES        In echo mode, the size of each reply. Set it on both sides.\n"
    "  --help  --version\n"
    "\n";

static const char notes[] =
    "TIME has a unit, as in 500ms, 1.5s or 2min. A bare number means seconds, but milliseconds\n"
    "for --node-timeout. --churn, --queries and --rate take fractions, such as 0.5. The tool "
    "names\n"
    "the options that a run ignores on standard error.\n"
    "\n"
    "Except in broadcast mode, the target must be fresh.\n"
    "A node that belongs to a cluster, holds data or is a guard is refused. Any other node gets\n"
    "CLUSTER RESET HARD before and after the run, also after SIGINT or SIGTERM. If the tool is\n"
    "killed, send that command yourself. A target on another machine must be able to connect to\n"
    "this machine, on one port per peer.\n"
    "\n"
    "Examples:\n"
    "  hearsayd --port 7100 --dir $(mktemp -d) --daemonize yes\n"
    "  hearsay-bench --target localhost:7100 --mode flood --duration 3s\n"
    "  hearsay-bench --target localhost:7100 --mode broadcast --duration 3s\n"
    "  hearsay-bench --mode flood --compare 'hearsayd --port {port}' \\\n"
    "      'redis-server --port {port} --cluster-enabled yes'\n"
    "\n"
    "Exit status: 0 all replies were correct, 1 some were wrong, 2 the benchmark could not run.\n"
    "Fleet mode also exits with 1 if more than 1 % of its queries stay unanswered, if a\n"
    "change does not show within --loss-timeout, if no step of --ramp holds, or if a run\n"
    "without --ramp misses a given --within.\n";

void help_print(void)
{
    fputs(options, stdout);
    fputs(load, stdout);
    fputs(broadcast, stdout);
    fputs(fleet, stdout);
    fputs(general, stdout);
    fputs(notes, stdout);
}

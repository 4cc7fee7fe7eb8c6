/* option_uses.c - what each option means in each mode, in the order of --help. */
#include "uses.h"

const struct use option_uses[] = {
    {"tune", "FILE", TUNE, "Measure this configuration of a fleet member, and recommend flags."},
    {"compare", "A B", COMPARISON | SAVED_RESULTS,
     "Two commands that start a server, or two files of --json. Each command runs in an empty "
     "directory, so avoid relative paths. {dir}, {port}, and {port+1} to {port+3} are replaced."},
    {"mode", "MODE", ALL_MODES,
     "fleet        one fresh member among emulated members\n"
     "check        judge a running fleet through one member: PASS or FAIL\n"
     "broadcast    publish and subscribe on a running fleet or cluster\n"
     "subscribers  publish to many subscribers on one server\n"
     "join         how long a cluster takes to form, or a seed to admit a fleet\n"
     "steady       a cluster with slots at rest (default)\n"
     "flood        as many PINGs as the node answers\n"
     "storm        a share of the peers crashes at once\n"
     "publish      clients publish, and the peers count deliveries\n"
     "topology     clients read CLUSTER SLOTS, SHARDS or NODES\n"
     "echo         similar traffic to an echo server, as a baseline"},
    {"target", "HOST:PORT", OWN_TARGET,
     "Client port of the node. HOST is a name, IPv4 or [IPv6]. A redis or rediss URL also works."},
    {"nodes", "N", EMULATED | ECHO | TUNE, "Emulated members or peers, 2 to 16000 (default 1000)."},
    {"peers", "N", EMULATED | ECHO | TUNE, "The same as --nodes."},
    {"peer-type", "TYPE", CLUSTER,
     "redis     a full mesh of Redis servers (default)\n"
     "hearsayd  a sparse mesh of hearsayd nodes"},
    {"zones", "N", FLEET_LOAD | FLEET_JOIN, "Availability zones of the fleet (default: none)."},
    {"services", "N", FLEET | FLEET_JOIN, "Service instances per member, 0 to 64 (default 3)."},
    {"services", "N", TUNE,
     "Service instances per member, 0 to 64 (default: those of the file, or else 3)."},
    {"instance-tags", "N", FLEET_LOAD | FLEET_JOIN,
     "Tags per instance, 0 to 16 (default 0; --tune counts those of the file). With tags, or with "
     "more than 16 instances, members announce definitions, and some changes are registrations."},
    {"service-size", "N", FLEET_LOAD | FLEET_JOIN,
     "Instances of each of those services, 1 to 20 (default 20)."},
    {"host-services", "N", FLEET_LOAD | FLEET_JOIN,
     "Further services that run on every member (default 0, or 1 with --watchers)."},
    {"churn", "N", FLEET,
     "Changes per second: joins, leaves, crashes, lost hosts, check results and tags (default 10, "
     "or 0 with --rate)."},
    {"churn", "N", TUNE,
     "Changes per second in the fleet: joins, leaves, crashes, check results and tags (default "
     "10)."},
    {"queries", "N", FLEET_QUERIES,
     "DNS queries per second to one member, if it has dns-port (default 100). Only a query sees a "
     "change, so with 0 the delay of changes is not measured."},
    {"watchers", "N", FLEET_LOAD,
     "Blocking queries on one member's consul-port, each for one of 100 tags of a service that "
     "runs on every member (default 0)."},
    {"rate", "N", FLEET_LOAD,
     "Broadcast messages per second, of all publishers together (default: none)."},
    {"rate", "N", PUBLISHES,
     "Messages per second of all publishers together (default 1000). With 0, only --window limits "
     "the rate."},
    {"rate", "N", SUBSCRIBERS, "Messages per second (default 0: only --window limits the rate)."},
    {"rate", "N", CHECK, "Messages per second (default 100)."},
    {"payload", "BYTES", FLEET_MESSAGES | CHECK,
     "The size of a message, 1 to 1000000 (default 64)."},
    {"payload", "BYTES", BROADCAST | SUBSCRIBERS,
     "The size of a message, 16 to 1000000 (default 64)."},
    {"payload", "BYTES", PUBLISH, "The size of a message, 1 to 4000 (default 64)."},
    {"publishers", "N", FLEET_MESSAGES, "Members that share --rate, up to --nodes (default 1)."},
    {"publishers", "N", BROADCAST, "Members to publish on (default 4)."},
    {"publishers", "N", SUBSCRIBERS, "Connections that publish (default 4)."},
    {"subscribers", "N", FLEET_MESSAGES,
     "Clients of one member that get every message (default 0). They need a --payload of at least "
     "16."},
    {"subscribers", "N", BROADCAST, "Members to subscribe on (default 16)."},
    {"subscribers", "N", SUBSCRIBERS, "Connections that subscribe, 1 to 16000 (default 1000)."},
    {"channels", "N", SUBSCRIBERS, "Channels that share the subscribers (default 1)."},
    {"idle-streams", "N", FLEET_LOAD,
     "Further members that have published once, 0 to 16000 (default 0)."},
    {"broadcast-linger", "TIME", FLEET,
     "That setting of the emulated publishers, 0 to 100 ms (default 0)."},
    {"members", "N", CHECK, "Fail with fewer members (default: all members that have not left)."},
    {"asks", "N", BROADCAST,
     "Send N times HEARSAY ASK per second in place of PUBLISH. With 0, each of the --publishers "
     "asks without a pause. Implies broadcast mode."},
    {"messages", "N", BROADCAST, "Measure this many messages instead of 10s."},
    {"links", "N", CLUSTER | ECHO,
     "Peers that also connect to the target (default: 64 in flood and echo mode, 0 in topology "
     "mode, otherwise all, or 3 hearsayd peers)."},
    {"links", "N", FLEET_JOIN, "With a fleet, the peers that join at the same time."},
    {"window", "N", FLOOD | PUBLISH | TOPOLOGY | ECHO,
     "Requests in flight per connection, 1 to 64 (default: 4 in flood and echo mode, 32 in publish "
     "mode, otherwise 1)."},
    {"window", "N", CLIENTS,
     "Undelivered messages per publisher, 1 to 8192 (default 250; in subscribers mode, 16 per "
     "channel)."},
    {"clients", "N", PUBLISH | TOPOLOGY,
     "Client connections (default: 16 for topology, 4 for publish)."},
    {"command", "WORD", TOPOLOGY, "SLOTS, SHARDS or NODES (default SLOTS)."},
    {"node-timeout", "TIME", CLUSTER | ECHO, "The target's cluster-node-timeout (default 15s)."},
    {"full-rate", "", CLUSTER | ECHO,
     "Omit timestamps from gossip, so that the target must PING every peer each half node "
     "timeout."},
    {"kill", "PERCENT", STORM, "The share of peers that crash (default 33)."},
    {"kill", "PERCENT", FLEET,
     "The share of members that crash at once, in addition to --churn (default 0)."},
    {"silent", "", STORM,
     "Peers report no failures. The target must suspect the crashed peers but mark none as "
     "failed."},
    {"suspect", "PERCENT", FLOOD,
     "The share of peers that crash first and remain suspected, 0 to 50 (default 0)."},
    {"fragmented", "", CLUSTER, "Interleave the peers' slots, so that each slot is its own range."},
    {"light", "", PUBLISH, "Peers accept Valkey 8's light message header."},
    {"answer", "", CLUSTER, "Peers answer PING and INFO on port 6379, for measuring a guard."},
    {"no-lost-hosts", "", FLEET_LOAD, "A crash replaces each lost host, so no ask waits."},
    {"allow-restarts", "", FLEET, "Keep the fleet running while the target is down."},
    {"heartbeats", "N", FLEET,
     "Timed heartbeats per second, 1 to 1000 (default 10, or 200 with --kill)."},
    {"echo", "PORT", ECHO, "Run as the server."},
    {"reply", "BYTES", ECHO, "The size of each reply. Set it on both sides."},
    {"ramp", "LOAD", FLEET,
     "Raise churn, queries or rate in steps, and report the highest rate that held. The option of "
     "that name sets the first step (default: 100 for churn, otherwise 1000). --warmup and "
     "--duration apply to each step (default 500ms and 2s). A ramp of churn sends at least ten "
     "queries per --within."},
    {"ramp", "LOAD", CHECK,
     "Only rate: raise the rate from --rate in steps of 5s, until the fleet is overloaded."},
    {"within", "TIME", TUNE,
     "The limit for each p99 latency, with all hops of a message (default 250ms)."},
    {"within", "TIME", FLEET,
     "The p99 latency that a step of --ramp must keep (default 250ms). Any other run warns if it "
     "misses the default, and fails if it misses a given time."},
    {"within", "TIME", BROADCAST,
     "Fail if the p99 time to the last subscriber, or of an ask, is longer. Also fail with "
     "unreachable members, or if over 1 % of the messages stay unsent."},
    {"within", "TIME", CHECK, "The p99 time until all members have confirmed (default 1s)."},
    {"budget", "TIME", TUNE, "The longest time for all runs together (default 5min)."},
    {"rounds", "N", TUNE, "Runs of each setting, if the budget allows them (default 5)."},
    {"rounds", "N", COMPARISON, "Runs of each command (default 3)."},
    {"warmup", "TIME", CLUSTER | ECHO | CLIENTS,
     "Time before measuring (default 2s; with --full-rate, half a node timeout plus 1s)."},
    {"warmup", "TIME", FLEET_LOAD,
     "Time before measuring (default 6s, or 1s with --tune). With --rate, it also passes once "
     "after the first messages."},
    {"duration", "TIME", (TIMED_CLUSTER & ~STORM) | ECHO | CLIENTS,
     "Time to measure (default 10s)."},
    {"duration", "TIME", STORM,
     "Time to measure (default: until all crashes are detected, at most five node timeouts plus "
     "10s)."},
    {"duration", "TIME", FLEET,
     "Time to measure (default 10s). A period without changes comes first, half as long and at "
     "most 5s."},
    {"duration", "TIME", TUNE,
     "Time to measure in each run (default: up to 8s, as the budget allows)."},
    {"form-timeout", "TIME", EMULATED | TUNE,
     "Limit for the target to learn of all peers (default 120s)."},
    {"loss-timeout", "TIME", CLIENTS | FLEET_LOAD | FLEET_JOIN,
     "The wait for a message, a change, a reply or the end of a backlog (default 10s)."},
    {"threads", "N", CLUSTER | SUBSCRIBERS, "Threads of the load generator (default 1)."},
    {"seed", "N", EMULATED | TUNE,
     "Seed for node IDs, gossip, crashed peers and churn (default 1)."},
    {"json", "FILE", ALL_MODES | COMPARISON | SAVED_RESULTS,
     "Also write the results as JSON. With -, standard output has only the JSON, and the report "
     "goes to standard error."},
    {"plot", "FILE.svg", OWN_TARGET, "Plot rate, latency, and the target's CPU time and memory."},
    {"pass", "PASSWORD", EMULATED | CLIENTS, "Password. The variable REDISCLI_AUTH is safer."},
    {"pass-file", "FILE", EMULATED | CLIENTS, "File that holds the password."},
    {"user", "NAME", EMULATED | CLIENTS, "ACL user name."},
    {"tls", "", EMULATED | CLIENTS, "Connect to the client port with TLS."},
    {"cacert", "FILE", EMULATED | CLIENTS,
     "Certificate authority to trust (default: the system's)."},
    {"cacertdir", "DIR", EMULATED | CLIENTS, "Directory of certificate authorities to trust."},
    {"cert", "FILE", EMULATED | CLIENTS,
     "Certificate for the client port, and for a bus that uses TLS."},
    {"key", "FILE", EMULATED | CLIENTS, "Private key of the certificate."},
    {"sni", "NAME", EMULATED | CLIENTS,
     "Server name to send in the TLS handshake on the client port."},
    {"insecure", "", EMULATED | CLIENTS, "Do not verify the target's certificate."},
    {"cluster-key-file", "FILE", EMULATED, "Shared key of the target's bus."},
    {"bus-port", "PORT", EMULATED, "Bus port of the node (default: the port that it announces)."},
    {"peer-port", "PORT", EMULATED,
     "First bus port of the peers, unless the target is on IPv4 loopback (default 20000)."},
    {"target-pid", "PID", EMULATED | ECHO | SUBSCRIBERS,
     "Process to measure (default: the one listening on the port)."},
    {NULL, NULL, 0, NULL},
};

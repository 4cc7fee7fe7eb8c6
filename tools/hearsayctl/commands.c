/* commands.c - the table of commands, with the text of 'hearsayctl help COMMAND'. */
#include "ctl.h"
#include "membership.h"

#include <limits.h>
#include <string.h>

const struct command commands[] = {
    {"status", "", "AwM", 0, 0, run_status,
     "Show the cluster's health and its nodes, problems first.",
     "The node can also be a Redis or Valkey server. The exit status is 0 only if the cluster is\n"
     "healthy.",
     "status --watch"},
    {"create", "", "ARNWy", 0, 0, run_create, "Assign slots and replicas to joined hearsayd nodes.",
     "Prints a plan and asks for confirmation. Shards are spread over zones and hosts. After an\n"
     "interruption, run the same command again. Redis and Valkey servers are never changed.",
     "create --nodes 6 --replicas 1"},
    {"why", " NODE", "wM", 1, 1, run_why, "Explain the state of a node.",
     "Shows when the state changed, who reports the node as failing, and a fleet member's own\n"
     "problems and failing instances. The exit status is 0 only if the state is ok, and, for a\n"
     "replica, if it replicates.",
     "why 127.0.0.1:7003"},
    {"events", " [PATTERN...]", "Lf", 0, INT_MAX, run_events,
     "Show recent events, or run a command for each new event.",
     "Prints one line per event, with the time in UTC. Each node keeps its own events. A pattern "
     "is\n"
     "a name such as +fail or -fail, a name without its sign for both, or has wildcards.\n"
     "With '-- COMMAND', the command runs for each new event, one at a time and without a shell. "
     "It\n"
     "reads the event and its member as JSON on standard input.",
     "events +node +left +fail -- ./on-change"},
    {"check", "", "wM", 0, 0, run_check, "Check whether the guards could fail over now.",
     "Send this command to a guard. The exit status is 1 if a line starts with BAD.", "check"},
    {"switchover", " NODE", "Oy", 1, 1, run_switchover,
     "Make a master hand over to its best replica.",
     "NODE is the master. For Redis and Valkey servers, send this command to a guard. A cluster\n"
     "of hearsayd nodes needs no guard. The command waits for the result.",
     "switchover 127.0.0.1:7001"},
    {"batches", "", "", 0, 0, run_batches, "Print the batches of a rolling upgrade.",
     "A batch has at most one node of each shard, and leaves a majority of the masters running.\n"
     "The command refuses a cluster that is not healthy.",
     "batches"},
    {"members", "", "GXrqzwM", 0, 0, run_members, "List the members and their tags.",
     "The members must match all filters. The states are ok, pfail, fail and left. --state\n"
     "unstable selects the pfail members that keep failing, and --state drained the drained\n"
     "members. With a guard, the members are the guards and agents. The exit status is 1 if the\n"
     "node has not joined, or if its list may be incomplete.",
     "members --tag service=web --state ok"},
    {"tag", " set|del TAG...", "", 2, INT_MAX, run_tag, "Change the tags of the node.",
     "Use 'set KEY=VALUE...' or 'del KEY...'. A node has up to 512 bytes of keys and values, and\n"
     "keeps them over a restart.",
     "tag set service=web version=2"},
    {"config", " get|set NAME...", "", 2, INT_MAX, run_config,
     "Show or change the node's settings.",
     "Use 'get PATTERN' or 'set NAME VALUE...'. Only live directives can be set, and a restart "
     "undoes\n"
     "the change. For a lasting change, edit the configuration file, and send SIGHUP.",
     "config set cluster-node-timeout 5s"},
    {"services", " [NAME]", "GXmzYwM", 0, 1, run_services, "List the instances of the services.",
     "The states are passing, failing, drained and down. Only a passing instance gets traffic.\n"
     "The column REASON says why an instance is missing from DNS, or is listed despite a fault.\n"
     "With --tag, the states are those of the name TAG.NAME.service.",
     "services web --state failing"},
    {"checks", "", "wM", 0, 0, run_checks, "List the node's own checks, with their output.",
     "A node keeps the last 1 KiB that a failing HTTP check has received, or that a program has\n"
     "reported to a TTL check. Other members do not get that output, so ask the check's own "
     "member.",
     "checks"},
    {"probe", " CHECK -- COMMAND", "M", 2, INT_MAX, run_probe,
     "Run a command regularly, and report to a TTL check.",
     "CHECK is the check's ID, and --interval is required. The exit status 0 is passing, 1 is a\n"
     "warning, and any other status is critical. The command runs without a shell. After "
     "--timeout\n"
     "(default 30s), it is killed with its children, and the check is critical. While the node is\n"
     "down, the newest result waits.",
     "probe service:db --interval 10s -- ./is-primary"},
    {"drain", " [REASON]", "", 0, 1, run_drain, "Take the node's services out of rotation.",
     "The services stay drained until 'undrain', also across a restart of the node. All members\n"
     "show the reason, if the node has an instance. The exit status is 1 if no other member\n"
     "confirms the change within 10s.",
     "drain 'disk swap'"},
    {"undrain", "", "", 0, 0, run_drain, "Put the node's services back into rotation.",
     "A service gets traffic again if its check passes.", "undrain"},
    {"watch", " NAME -- COMMAND", "G", 2, INT_MAX, run_service_watch,
     "Run a command whenever a service's instances change.",
     "The command reads the passing instances as a JSON array on standard input. It runs at the\n"
     "start and after each change, one run at a time and without a shell. A failed run is "
     "repeated\n"
     "after 1 to 32 s. While the node is down or has no member list, the command does not run.",
     "watch web -- ./update-backends"},
    {"publish", " CHANNEL MESSAGE", "", 2, 2, run_publish, "Publish a message to all members.",
     "The command does not wait for other members, and counts only the subscribers of this node.\n"
     "'ask' shows which members have the message. Write -- before a message that starts with -.",
     "publish news hello"},
    {"ask", " CHANNEL MESSAGE", "Z", 2, 2, run_ask,
     "Publish a message, and show which members have it.",
     "Waits until every member has confirmed or failed, or for --timeout (at most 1m). The exit\n"
     "status is 1 if a member or a reply is missing, if a program of 'answer' has failed, or if\n"
     "more members had failed before than fleet-tolerate-failed allows. A table shows four names\n"
     "for each reply, and --json all.",
     "ask version nginx --replies"},
    {"answer", " CHANNEL -- CMD", "", 2, INT_MAX, run_answer,
     "Run a command for each question, and reply with its output.",
     "The command reads the message on standard input. It runs for one message at a time, without\n"
     "a shell, and for at most 1m. The reply is its output without the last newline. If the\n"
     "command fails, a further line has its status. A message that wants no reply runs the "
     "command\n"
     "too.",
     "answer version -- ./print-version"},
    {"leave", "", "y!", 0, 0, run_leave, "Remove the node from its cluster, without a failure.",
     "A fleet member announces its leave over the bus. Any other node hands over its slots, and\n"
     "all members forget it. The node then runs alone, and can be stopped. After an interruption,\n"
     "run the same command again.",
     "leave"},
    {"keygen", "", "", 0, 0, run_keygen, "Print a new key for cluster-key-file.",
     "The command needs no node.", "keygen"},
    {"keys", "", "BFwM", 0, 0, run_keys, "Show which members have which shared keys.",
     "The exit status is 0 only if all members that have not left have the same keys, and connect\n"
     "with the same key. After each step of a rotation, wait for that with --expect and the new\n"
     "key file, because the members also agree before the step arrives. Members that have left\n"
     "are named, but not checked. A node without the complete member list gives the status 1.",
     "keys --expect fleet.key"},
    {"pause", " DURATION [REASON]", "", 1, INT_MAX, run_pause,
     "Stop all guards from failing over, for up to 7d.",
     "Send this command to any one guard. The servers' own failover is not affected. The guards\n"
     "keep the first 127 bytes of the reason.",
     "pause 30m kernel upgrade"},
    {"resume", "", "", 0, 0, run_resume, "End a pause.", "Send this command to any one guard.",
     "resume"},
    {"forget", " NODE", "", 1, 1, run_forget,
     "Remove a member, guard or agent that will not return.",
     "To remove a member without slots, send this command to any member. For a guard or an agent,\n"
     "send it to a guard. It is refused while NODE still answers. A lost guard counts toward the\n"
     "quorum until it is forgotten.",
     "forget 10.0.0.13:7379"},
};
const size_t commands_n = sizeof(commands) / sizeof(commands[0]);

const struct command *command_find(const char *name)
{
    char known[512] = "";
    for (size_t i = 0; i < commands_n; i++) {
        size_t n = strlen(known);
        if (name != NULL && strcmp(commands[i].name, name) == 0)
            return &commands[i];
        snprintf(known + n, sizeof(known) - n, "%s%s",
                 i == 0               ? ""
                 : i + 1 < commands_n ? ", "
                                      : " and ",
                 commands[i].name);
    }
    if (name == NULL)
        die(EXIT_CANNOT_ASK, "no command given. The commands are %s. See --help.", known);
    die(EXIT_CANNOT_ASK, "unknown command '%s'. The commands are %s.", name, known);
}

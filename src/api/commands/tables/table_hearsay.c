/* table_hearsay.c - the subcommands of HEARSAY. */
#include "pubsub/ask.h"

enum { ROWS_MAX = 32 + HS_SUBCOMMANDS_MAX }; /* with the empty last row */

struct commands_cmd commands_hearsay_subs[ROWS_MAX] = {
    CMD("ask", -4, PUBSUB | NOSCRIPT | LOADING | STALE, "hearsay", "7.2.0",
        "<channel> <message> [TIMEOUT <ms>] [REPLIES]: publishes, and waits for every member",
        commands_hearsay_ask),
    CMD("drain", -2, ADMIN | NOSCRIPT | LOADING | STALE, "hearsay", "7.2.0",
        "[<reason>]: takes this node's services out of rotation, also across a restart",
        commands_hearsay_drain),
    CMD("events", -3, READ | PUBSUB | NOSCRIPT | LOADING | STALE, "hearsay", "7.2.0",
        "LAST [<n>]|ON [<pattern> ...]|OFF: lists past events, or subscribes to new ones",
        commands_hearsay_events),
    CMD("help", 2, NOAUTH | LOADING | STALE, "hearsay", "7.2.0", ": this text", commands_help),
    CMD("leave", 2, ADMIN | NOSCRIPT | LOADING | STALE, "hearsay", "7.2.0",
        ": this node leaves its fleet, until a restart or CLUSTER MEET", commands_hearsay_leave),
    CMD("links", 2, READ | LOADING | STALE, "hearsay", "7.2.0",
        ": each peer's round-trip times and last traffic in each direction",
        commands_hearsay_links),
    CMD("members", -2, READ | LOADING | STALE, "hearsay", "7.2.0",
        "[TAG <key> <value>]... [STATE <state>] [RELEASE <release>] [PROBLEM <code>] "
        "[ZONE <zone>] [OTHERKEYS]: the members that match all filters",
        commands_hearsay_members),
    CMD("offset", 3, ADMIN | NOSCRIPT | LOADING | STALE, "hearsay", "7.2.0",
        "<n>: sets the replication offset of the store that this node represents",
        commands_hearsay_offset),
    CMD("reply", -3, PUBSUB | FAST | NOSCRIPT | LOADING | STALE, "hearsay", "7.2.0",
        "<id> [<value>]: answers a question of HEARSAY ASK", commands_hearsay_reply),
    CMD("restore", 2, ADMIN | NOSCRIPT | LOADING | STALE, "hearsay", "7.2.0",
        ": lets this master's restored store overwrite replicas that have more data",
        commands_hearsay_restore),
    CMD("services", -2, READ | LOADING | STALE, "hearsay", "7.2.0",
        "[<name>|* [TAG <tag>]... [STATE <state>] [MEMBER <name>] [ZONE <zone>] [SUMMARY] "
        "[UNLESS <digest>]]: the instances of services",
        commands_hearsay_services),
    CMD("status", -2, READ | LOADING | STALE, "hearsay", "7.2.0",
        "[MYSELF|BRIEF <count> [<name> ...]]: the state of the cluster and of each node, for "
        "hearsayctl",
        commands_hearsay_status),
    CMD("tag", -4, ADMIN | NOSCRIPT | LOADING | STALE, "hearsay", "7.2.0",
        "SET <key> <value> [<key> <value> ...]|DEL <key> [<key> ...]: changes this node's tags",
        commands_hearsay_tag),
    CMD("topology", -3, READ | LOADING | STALE, "hearsay", "7.2.0",
        "HASH, or SINCE <version>: a hash of the topology, or its changes",
        commands_hearsay_topology),
    CMD("undrain", 2, ADMIN | NOSCRIPT | LOADING | STALE, "hearsay", "7.2.0",
        ": puts this node's services back into rotation", commands_hearsay_drain),
    CMD("why", -3, READ | LOADING | STALE, "hearsay", "7.2.0",
        "<node> [TEST]: explains a node's state and lists its failure reports",
        commands_hearsay_why),
    {0},
};

/* The rows stay in the order of their names. */
static void insert(const struct hs_subcommand *sub)
{
    struct commands_cmd *rows = commands_hearsay_subs;
    size_t at = 0;
    HS_ASSERT(rows[ROWS_MAX - 2].name == NULL);
    HS_ASSERT(strstr(sub->help, ": ") != NULL);
    while (rows[at].name != NULL && strcmp(rows[at].name, sub->name) < 0)
        at++;
    HS_ASSERT(rows[at].name == NULL || strcmp(rows[at].name, sub->name) != 0);
    memmove(&rows[at + 1], &rows[at], (ROWS_MAX - 1 - at) * sizeof(*rows));
    rows[at] =
        (struct commands_cmd)CMD(sub->name, sub->arity, PLUGIN | ADMIN | NOSCRIPT | LOADING | STALE,
                                 "hearsay", "7.2.0", sub->help, commands_plugin_run);
}

void hs_commands_add(const struct hs_subcommand *table)
{
    for (const struct hs_subcommand *sub = table; sub->name != NULL; sub++) {
        insert(sub);
        commands_plugin_add(sub);
    }
}

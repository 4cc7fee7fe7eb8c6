/* table_hearsay.c - the subcommands of HEARSAY. */
#include "commands_int.h"

const struct commands_cmd commands_hearsay_subs[] = {
    CMD("events", -3, READ | PUBSUB | NOSCRIPT | LOADING | STALE, "hearsay", "7.2.0",
        "LAST [<n>]|ON [<pattern> ...]|OFF: lists past events, or subscribes to new ones",
        commands_hearsay_events),
    CMD("guard", -2, ADMIN | NOSCRIPT | LOADING | STALE | GUESTS, "hearsay", "7.2.0",
        "[CHECK|PAUSE <seconds> [<reason>]|RESUME|SWITCHOVER <master> [TO <replica>]]: what this "
        "guard sees, and may do",
        commands_hearsay_guard),
    CMD("help", 2, LOADING | STALE, "hearsay", "7.2.0", ": this text", commands_help),
    CMD("links", 2, READ | LOADING | STALE, "hearsay", "7.2.0",
        ": each peer's round-trip times and last traffic in each direction",
        commands_hearsay_links),
    CMD("members", -2, READ | LOADING | STALE, "hearsay", "7.2.0",
        "[TAG <key> <value>]... [STATE ok|pfail|fail]: the members that match all filters",
        commands_hearsay_members),
    CMD("offset", 3, ADMIN | NOSCRIPT | LOADING | STALE, "hearsay", "7.2.0",
        "<n>: sets the replication offset of the store that this node represents",
        commands_hearsay_offset),
    CMD("status", -2, READ | LOADING | STALE, "hearsay", "7.2.0",
        "[MYSELF]: the state of the cluster and of each node, for hearsayctl",
        commands_hearsay_status),
    CMD("tag", -4, ADMIN | NOSCRIPT | LOADING | STALE, "hearsay", "7.2.0",
        "SET <key> <value> [<key> <value> ...]|DEL <key> [<key> ...]: changes this node's tags",
        commands_hearsay_tag),
    CMD("topology", -3, READ | LOADING | STALE, "hearsay", "7.2.0",
        "HASH, or SINCE <version>: a hash of the topology, or its changes",
        commands_hearsay_topology),
    CMD("why", 3, READ | LOADING | STALE, "hearsay", "7.2.0",
        "<node>: explains a node's state and lists its failure reports", commands_hearsay_why),
    {0},
};

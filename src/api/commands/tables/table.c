/* table.c - every command this port knows, apart from those on keys
 * (table_data.c, table_modules.c), what client libraries say of themselves and load
 * (table_clients.c), what monitoring tools ask (table_monitors.c) and the subcommands of
 * HEARSAY (table_hearsay.c), and how a name is found.
 *
 * Tables are in the order of names, so a name is found by halving; the
 * unit tests check the order. */
#include "commands_int.h"

#include <stdlib.h>

#define CMD_SUBS(name, arity, flags, group, since, summary, run, subs) \
    { \
        name, arity, flags, 0, 0, 0, 0, group, since, summary, run, subs \
    }

const struct commands_cmd commands_cluster_subs[] = {
    CMD("addslots", -3, ADMIN | STALE, "cluster", "3.0.0", "<slot> [<slot> ...]: takes slots",
        commands_cluster_addslots),
    CMD("addslotsrange", -4, ADMIN | STALE, "cluster", "7.0.0",
        "<first> <last> [<first> <last> ...]: takes ranges of slots",
        commands_cluster_addslotsrange),
    CMD("bumpepoch", 2, ADMIN | STALE, "cluster", "3.0.0", ": raises the config epoch of this node",
        commands_cluster_bumpepoch),
    CMD("cancelslotmigrations", 2, ADMIN | STALE, "cluster", "9.0.0", ": finds none to cancel",
        commands_cmd_ok),
    CMD("count-failure-reports", 3, ADMIN | STALE, "cluster", "3.0.0",
        "<node>: how many masters report it as failing", commands_cluster_count_reports),
    CMD("countkeysinslot", 3, STALE | ALL_KEYS, "cluster", "3.0.0",
        "<slot>: how many keys it has: none", commands_cluster_countkeysinslot),
    CMD("delslots", -3, ADMIN | STALE, "cluster", "3.0.0",
        "<slot> [<slot> ...]: forgets who owns slots", commands_cluster_addslots),
    CMD("delslotsrange", -4, ADMIN | STALE, "cluster", "7.0.0",
        "<first> <last> [<first> <last> ...]: forgets who owns ranges",
        commands_cluster_addslotsrange),
    CMD("failover", -2, ADMIN | STALE, "cluster", "3.0.0",
        "[FORCE|TAKEOVER]: this replica takes its master's place", commands_cluster_failover),
    CMD("flushslot", -3, WRITE | ADMIN, "cluster", "9.0.0",
        "<slot> [SYNC|ASYNC]: deletes its keys: none", commands_cluster_flushslot),
    CMD("flushslots", 2, ADMIN | STALE, "cluster", "3.0.0", ": gives up all slots of this node",
        commands_cluster_flushslots),
    CMD("forget", 3, ADMIN | STALE, "cluster", "3.0.0", "<node>: removes a node",
        commands_cluster_forget),
    CMD("getkeysinslot", 4, STALE | ALL_KEYS, "cluster", "3.0.0", "<slot> <count>: its keys: none",
        commands_cluster_getkeysinslot),
    CMD("getslotmigrations", 2, ADMIN | STALE, "cluster", "9.0.0", ": none", commands_cmd_empty),
    CMD("help", 2, STALE, "cluster", "5.0.0", ": this text", commands_help),
    CMD("info", 2, STALE, "cluster", "3.0.0", ": state, slots, epochs, messages",
        commands_cluster_info),
    CMD("keyslot", 3, STALE, "cluster", "3.0.0", "<key>: the slot of a key",
        commands_cluster_keyslot),
    CMD("links", 2, STALE, "cluster", "7.0.0", ": the bus connections", commands_cluster_links),
    CMD("meet", -4, ADMIN | STALE, "cluster", "3.0.0",
        "<ip> <port> [<bus-port>]: makes contact with a node", commands_cluster_meet),
    CMD("migrateslots", -4, ADMIN | STALE, "cluster", "9.0.0",
        "SLOTSRANGE <first> <last> NODE <node>: refused", commands_cluster_migrateslots),
    CMD("myid", 2, STALE, "cluster", "3.0.0", ": the id of this node", commands_cluster_myid),
    CMD("myshardid", 2, STALE, "cluster", "7.2.0", ": the shard id of this node",
        commands_cluster_myshardid),
    CMD("nodes", 2, STALE, "cluster", "3.0.0", ": all nodes, one per line", commands_cluster_nodes),
    CMD("replicas", 3, ADMIN | STALE, "cluster", "5.0.0", "<node>: the replicas of a master",
        commands_cluster_replicas),
    CMD("replicate", 3, ADMIN | STALE, "cluster", "3.0.0",
        "<node>: becomes a replica of that master", commands_cluster_replicate),
    CMD("reset", -2, ADMIN | STALE, "cluster", "3.0.0", "[HARD|SOFT]: forgets the cluster",
        commands_cluster_reset),
    CMD("saveconfig", 2, ADMIN | STALE, "cluster", "3.0.0", ": writes nodes.conf",
        commands_cluster_saveconfig),
    CMD("set-config-epoch", 3, ADMIN | STALE, "cluster", "3.0.0",
        "<epoch>: sets the config epoch of a node that knows no other",
        commands_cluster_set_config_epoch),
    CMD("setslot", -4, ADMIN | STALE, "cluster", "3.0.0",
        "<slot> MIGRATING|IMPORTING|NODE <node>, or STABLE: moves a slot",
        commands_cluster_setslot),
    CMD("shards", 2, STALE, "cluster", "7.0.0", ": slots and nodes by shard",
        commands_cluster_shards),
    CMD("slaves", 3, ADMIN | STALE, "cluster", "3.0.0", "<node>: as REPLICAS",
        commands_cluster_replicas),
    CMD("slot-stats", -4, STALE | ALL_KEYS, "cluster", "8.0.0",
        "SLOTSRANGE <first> <last>, or ORDERBY key-count [LIMIT <n>] [ASC|DESC]: keys per slot",
        commands_cluster_slot_stats),
    CMD("slots", 2, STALE, "cluster", "3.0.0", ": who serves which slots", commands_cluster_slots),
    CMD("syncslots", -3, ADMIN | STALE, "cluster", "9.0.0", "<word> ...: refused",
        commands_cluster_migrateslots),
    {0},
};

const struct commands_cmd commands_config_subs[] = {
    CMD("get", -3, ADMIN | NOSCRIPT | LOADING | STALE, "server", "2.0.0",
        "<pattern> [<pattern> ...]: directives and values", commands_config_get),
    CMD("help", 2, LOADING | STALE, "server", "5.0.0", ": this text", commands_help),
    CMD("resetstat", 2, ADMIN | NOSCRIPT | LOADING | STALE, "server", "2.0.0",
        ": counters start again", commands_config_resetstat),
    CMD("rewrite", 2, ADMIN | NOSCRIPT | LOADING | STALE, "server", "2.8.0", ": writes the file",
        commands_config_rewrite),
    CMD("set", -4, ADMIN | NOSCRIPT | LOADING | STALE, "server", "2.0.0",
        "<name> <value> [<name> <value> ...]: all or none", commands_config_set),
    {0},
};

const struct commands_cmd commands_command_subs[] = {
    CMD("count", 2, LOADING | STALE, "server", "2.8.13", ": how many there are",
        commands_command_count),
    CMD("docs", -2, LOADING | STALE, "server", "7.0.0", "[<name> ...]: what they do",
        commands_command_docs),
    CMD("getkeys", -3, LOADING | STALE, "server", "2.8.13",
        "<command> [<arg> ...]: the keys among the arguments", commands_command_getkeys),
    CMD("help", 2, LOADING | STALE, "server", "5.0.0", ": this text", commands_help),
    CMD("info", -2, LOADING | STALE, "server", "2.8.13", "[<name> ...]: arity, flags, keys",
        commands_command_info),
    CMD("list", -2, LOADING | STALE, "server", "7.0.0",
        "[FILTERBY PATTERN|ACLCAT|MODULE <value>]: names", commands_command_list),
    {0},
};

const struct commands_cmd commands_debug_subs[] = {
    CMD("close-cluster-link-on-packet-drop", 3, ADMIN | NOSCRIPT | LOADING | STALE, "server",
        "7.2.0", "0|1: whether what the filter drops also closes its link",
        commands_debug_drop_closes),
    CMD("clusterlink", 5, ADMIN | NOSCRIPT | LOADING | STALE, "server", "7.2.0",
        "KILL to|from|all <node>: closes bus links", commands_debug_clusterlink),
    CMD("drop-cluster-packet-filter", 3, ADMIN | NOSCRIPT | LOADING | STALE, "server", "7.0.0",
        "<type>: drops received messages of that type; -1 none, -2 all", commands_debug_drop),
    CMD("help", 2, LOADING | STALE, "server", "1.0.0", ": this text", commands_debug_help),
    CMD("log", 3, ADMIN | NOSCRIPT | LOADING | STALE, "server", "3.0.0",
        "<message>: a line in the log", commands_debug_log),
    CMD("sleep", 3, ADMIN | NOSCRIPT | LOADING | STALE, "server", "1.0.0",
        "<seconds>: stall the owner thread", commands_debug_sleep),
    {0},
};

const struct commands_cmd commands_pubsub_subs[] = {
    CMD("channels", -2, PUBSUB | LOADING | STALE, "pubsub", "2.8.0",
        "[<pattern>]: channels with subscribers", commands_pubsub_channels),
    CMD("help", 2, LOADING | STALE, "pubsub", "6.2.0", ": this text", commands_help),
    CMD("numpat", 2, PUBSUB | LOADING | STALE, "pubsub", "2.8.0",
        ": how many subscriptions to patterns", commands_pubsub_numpat),
    CMD("numsub", -2, PUBSUB | LOADING | STALE, "pubsub", "2.8.0",
        "[<channel> ...]: how many subscribers each has", commands_pubsub_numsub),
    CMD("shardchannels", -2, PUBSUB | LOADING | STALE, "pubsub", "7.0.0",
        "[<pattern>]: shard channels with subscribers", commands_pubsub_channels),
    CMD("shardnumsub", -2, PUBSUB | LOADING | STALE, "pubsub", "7.0.0",
        "[<channel> ...]: how many subscribers each has", commands_pubsub_numsub),
    {0},
};

enum { LISTEN = PUBSUB | NOSCRIPT | LOADING | STALE | SUBSCRIBED | SUBSCRIBES };

static const struct commands_cmd table[] = {
    CMD_SUBS("acl", -2, 0, "server", "6.0.0", "About users", NULL, commands_acl_subs),
    CMD("asking", 1, FAST, "cluster", "3.0.0",
        "Serves the next command although its slot is only being imported", commands_cmd_asking),
    CMD("auth", -2, FAST | NOAUTH | LOADING | STALE, "connection", "1.0.0",
        "Authenticates the connection", commands_cmd_auth),
    CMD_SUBS("client", -2, 0, "connection", "2.4.0", "About client connections", NULL,
             commands_client_subs),
    CMD_SUBS("cluster", -2, 0, "cluster", "3.0.0", "About the cluster", NULL,
             commands_cluster_subs),
    CMD_SUBS("command", -1, LOADING | STALE, "server", "2.8.13", "About the commands",
             commands_command_all, commands_command_subs),
    CMD_SUBS("config", -2, 0, "server", "2.0.0", "About directives", NULL, commands_config_subs),
    CMD("dbsize", 1, READ | FAST | ALL_KEYS, "server", "1.0.0", "The number of keys: none",
        commands_cmd_zero),
    CMD_SUBS("debug", -2, ADMIN | NOSCRIPT | LOADING | STALE, "server", "1.0.0", "For tests", NULL,
             commands_debug_subs),
    CMD("discard", 1, FAST | NOSCRIPT | LOADING | STALE | ATONCE, "transactions", "2.0.0",
        "Drops the transaction", commands_cmd_discard),
    CMD("echo", 2, FAST | LOADING | STALE, "connection", "1.0.0", "Returns its argument",
        commands_cmd_echo),
    CMD("exec", 1, NOSCRIPT | LOADING | STALE | ATONCE | UNLOGGED | MAY_UNSUBSCRIBE, "transactions",
        "1.2.0", "Runs the transaction", commands_cmd_exec),
    CMD("failover", -1, ADMIN | NOSCRIPT | STALE, "server", "6.2.0",
        "Not in a cluster: see CLUSTER FAILOVER", commands_cmd_refused),
    CMD("flushall", -1, WRITE | ALL_KEYS, "server", "1.0.0", "Does nothing: there are no keys",
        commands_cmd_flush),
    CMD("flushdb", -1, WRITE | ALL_KEYS, "server", "1.0.0", "Does nothing: there are no keys",
        commands_cmd_flush),
    CMD_SUBS("function", -2, 0, "scripting", "7.0.0",
             "Accepted for tools that copy functions: none are kept", NULL, commands_function_subs),
    CMD_SUBS("hearsay", -2, 0, "hearsay", "7.2.0", "Commands specific to hearsay", NULL,
             commands_hearsay_subs),
    CMD("hello", -1, FAST | NOAUTH | LOADING | STALE, "connection", "6.0.0",
        "Selects the protocol and authenticates", commands_cmd_hello),
    CMD("info", -1, LOADING | STALE, "server", "1.0.0", "The state of this server",
        commands_cmd_info),
    CMD("keys", 2, READ | ALL_KEYS, "generic", "1.0.0", "No keys", commands_cmd_empty),
    CMD("lastsave", 1, FAST | LOADING | STALE, "server", "1.0.0", "Zero: no data is saved",
        commands_cmd_zero),
    CMD_SUBS("latency", -2, 0, "server", "2.8.13", "About slow events: none are watched", NULL,
             commands_latency_subs),
    CMD("migrate", -6, WRITE, "generic", "2.6.0", "Finds no key to move", commands_cmd_migrate),
    CMD_SUBS("module", -2, 0, "server", "4.0.0", "About modules: there are none", NULL,
             commands_module_subs),
    CMD("multi", 1, FAST | NOSCRIPT | LOADING | STALE | ATONCE, "transactions", "1.2.0",
        "Starts a transaction", commands_cmd_multi),
    CMD("ping", -1, FAST | SUBSCRIBED | GUESTS, "connection", "1.0.0",
        "Checks that the server responds", commands_cmd_ping),
    CMD("psubscribe", -2, LISTEN, "pubsub", "2.0.0", "Listens to channels by pattern",
        commands_cmd_subscribe),
    CMD("psync", -3, ADMIN | NOSCRIPT, "server", "2.8.0",
        "No data to copy: an empty file for tools, refused to replicas", commands_cmd_sync),
    CMD("publish", 3, PUBSUB | FAST | LOADING | STALE, "pubsub", "2.0.0",
        "Sends a message to a channel's subscribers on all nodes", commands_cmd_publish),
    CMD_SUBS("pubsub", -2, 0, "pubsub", "2.8.0", "About channels", NULL, commands_pubsub_subs),
    CMD("punsubscribe", -1, LISTEN, "pubsub", "2.0.0", "Ends PSUBSCRIBE", commands_cmd_unsubscribe),
    CMD("quit", -1, FAST | NOAUTH | LOADING | STALE | ATONCE | SUBSCRIBED | MAY_UNSUBSCRIBE,
        "connection", "1.0.0", "Closes the connection", commands_cmd_quit),
    CMD("randomkey", 1, READ | ALL_KEYS, "generic", "1.0.0", "No key", commands_cmd_null),
    CMD("readonly", 1, FAST | LOADING | STALE, "cluster", "3.0.0", "Allows reads from a replica",
        commands_cmd_readonly),
    CMD("readwrite", 1, FAST | LOADING | STALE, "cluster", "3.0.0", "Ends READONLY",
        commands_cmd_readonly),
    CMD("replconf", -1, ADMIN | NOSCRIPT | LOADING | STALE, "server", "3.0.0",
        "Accepted from replicas on their way to PSYNC", commands_cmd_replconf),
    CMD("replicaof", 3, ADMIN | NOSCRIPT | STALE, "server", "5.0.0",
        "Not in a cluster: see CLUSTER REPLICATE", commands_cmd_refused),
    CMD("reset", 1, FAST | NOAUTH | LOADING | STALE | ATONCE | SUBSCRIBED | MAY_UNSUBSCRIBE,
        "connection", "6.2.0", "Resets the connection", commands_cmd_reset),
    CMD("role", 1, FAST | LOADING | STALE, "server", "2.8.12", "Master or replica",
        commands_cmd_role),
    CMD("scan", -2, READ | ALL_KEYS, "generic", "2.8.0", "No keys", commands_cmd_scan),
    CMD_SUBS("script", -2, 0, "scripting", "2.6.0",
             "Accepted for clients that load scripts everywhere: none are kept", NULL,
             commands_script_subs),
    CMD("select", 2, FAST | LOADING | STALE, "connection", "1.0.0", "Database 0, or any in a fleet",
        commands_cmd_select),
    CMD("shutdown", -1, ADMIN | NOSCRIPT | LOADING | STALE | NOMULTI, "server", "1.0.0",
        "Stops the server", commands_cmd_shutdown),
    CMD("slaveof", 3, ADMIN | NOSCRIPT | STALE, "server", "1.0.0",
        "Not in a cluster: see CLUSTER REPLICATE", commands_cmd_refused),
    CMD_SUBS("slowlog", -2, 0, "server", "2.2.12", "About commands that took long", NULL,
             commands_slowlog_subs),
    {"spublish", 3, PUBSUB | FAST | LOADING | STALE, 1, 1, 1, 0, "pubsub", "7.0.0",
     "Sends a message to a shard channel's subscribers", commands_cmd_publish, NULL},
    {"ssubscribe", -2, LISTEN, 1, -1, 1, 0, "pubsub", "7.0.0", "Listens to shard channels",
     commands_cmd_subscribe, NULL},
    CMD("subscribe", -2, LISTEN, "pubsub", "2.0.0", "Listens to channels", commands_cmd_subscribe),
    {"sunsubscribe", -1, LISTEN, 1, -1, 1, 0, "pubsub", "7.0.0", "Ends SSUBSCRIBE",
     commands_cmd_unsubscribe, NULL},
    CMD("swapdb", 3, WRITE | FAST, "server", "4.0.0", "Not in a cluster", commands_cmd_refused),
    CMD("sync", 1, ADMIN | NOSCRIPT, "server", "1.0.0",
        "No data to copy: an empty file for tools, refused to replicas", commands_cmd_sync),
    CMD("time", 1, FAST | LOADING | STALE, "server", "2.6.0", "The server's clock",
        commands_cmd_time),
    CMD("unsubscribe", -1, LISTEN, "pubsub", "2.0.0", "Ends SUBSCRIBE", commands_cmd_unsubscribe),
    CMD("unwatch", 1, FAST | NOSCRIPT | LOADING | STALE, "transactions", "2.2.0", "Watches no keys",
        commands_cmd_ok),
    CMD("wait", 3, BLOCK, "generic", "3.0.0", "No replica has data to acknowledge",
        commands_cmd_zero),
    CMD("waitaof", 4, BLOCK, "generic", "7.2.0", "No file has data to be written to",
        commands_cmd_waitaof),
    {"watch", -2, FAST | NOSCRIPT | LOADING | STALE | ATONCE, 1, -1, 1, 0, "transactions", "2.2.0",
     "A command on keys", commands_cmd_watch, NULL},
};

enum { TABLES = 3 };

/* All of them; commands are counted through from the first to the last. */
static const struct commands_cmd *table_of(int i, size_t *n)
{
    static const struct commands_cmd *const tables[TABLES] = {table, commands_table_data,
                                                              commands_table_modules};
    const size_t sizes[TABLES] = {sizeof(table) / sizeof(table[0]), commands_table_data_n,
                                  commands_table_modules_n};
    *n = sizes[i];
    return tables[i];
}

static int compare(const struct hs_arg *name, const char *other)
{
    size_t n = strlen(other);
    size_t common = name->n < n ? name->n : n;
    int order = strncasecmp(name->p, other, common);
    if (order != 0)
        return order;
    return name->n < n ? -1 : name->n > n;
}

static int by_name(const void *name, const void *cmd)
{
    return compare(name, ((const struct commands_cmd *)cmd)->name);
}

bool commands_is_named(const struct commands_cmd *cmd, const struct hs_arg *name)
{
    return compare(name, cmd->name) == 0;
}

const struct commands_cmd *commands_find(const struct hs_arg *name)
{
    const struct commands_cmd *found = NULL;
    size_t n;
    for (int i = 0; i < TABLES && found == NULL; i++) {
        const struct commands_cmd *t = table_of(i, &n);
        found = bsearch(name, t, n, sizeof(*t), by_name);
    }
    return found;
}

const struct commands_cmd *commands_find_sub(const struct commands_cmd *cmd,
                                             const struct hs_arg *name)
{
    for (const struct commands_cmd *s = cmd->subs; s->name != NULL; s++)
        if (commands_is_named(s, name))
            return s;
    return NULL;
}

/* Modules put a dot into the names of their commands, and any of those may write. */
bool hs_commands_is_write(struct hs_arg name)
{
    const char *bar = memchr(name.p, '|', name.n);
    struct hs_arg top = {name.p, bar != NULL ? (size_t)(bar - name.p) : name.n};
    const struct commands_cmd *cmd = commands_find(&top);
    if (cmd != NULL && cmd->subs != NULL && bar != NULL)
        cmd = commands_find_sub(cmd, &(struct hs_arg){bar + 1, name.n - top.n - 1});
    return cmd != NULL ? (cmd->flags & WRITE) != 0 : memchr(name.p, '.', name.n) != NULL;
}

size_t commands_n(void)
{
    size_t n, sum = 0;
    for (int i = 0; i < TABLES; i++) {
        table_of(i, &n);
        sum += n;
    }
    return sum;
}

const struct commands_cmd *commands_command(size_t ix)
{
    size_t n;
    for (int i = 0;; i++) {
        HS_ASSERT(i < TABLES);
        const struct commands_cmd *t = table_of(i, &n);
        if (ix < n)
            return &t[ix];
        ix -= n;
    }
}

size_t commands_command_ix(const struct commands_cmd *cmd)
{
    size_t n, before = 0;
    for (int i = 0;; i++) {
        HS_ASSERT(i < TABLES);
        const struct commands_cmd *t = table_of(i, &n);
        if (cmd >= t && cmd < t + n)
            return before + (size_t)(cmd - t);
        before += n;
    }
}

const char *commands_sub_summary(const struct commands_cmd *sub, int *usage_n)
{
    const char *colon = strstr(sub->summary, ": ");
    *usage_n = (int)(colon - sub->summary);
    return colon + 2;
}

void commands_help(struct call *c)
{
    const struct commands_cmd *subs = c->top->subs;
    char line[256];
    char word[64];
    int usage_n;
    size_t n = 0;
    while (subs[n].name != NULL)
        n++;
    hs_resp_array(c->out, 1 + 2 * n);
    commands_upper(c->top->name, word, sizeof(word));
    snprintf(line, sizeof(line),
             "%s <subcommand> [<arg> [value] [opt] ...]. Subcommands are:", word);
    hs_resp_simple(c->out, line);
    for (const struct commands_cmd *s = subs; s->name != NULL; s++) {
        const char *text = commands_sub_summary(s, &usage_n);
        commands_upper(s->name, word, sizeof(word));
        snprintf(line, sizeof(line), "%s%s%.*s", word, usage_n > 0 ? " " : "", usage_n, s->summary);
        hs_resp_simple(c->out, line);
        snprintf(line, sizeof(line), "    %s", text);
        hs_resp_simple(c->out, line);
    }
}

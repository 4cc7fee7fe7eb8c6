/* table_monitors.c - the subcommands that monitoring tools, GUIs and client
 * libraries send to every node of a cluster, whatever it is. */
#include "commands_int.h"

/* What nearly all of them are. */
enum { ANY_TIME = NOSCRIPT | LOADING | STALE, ASK = ADMIN | ANY_TIME };

const struct commands_cmd commands_acl_subs[] = {
    CMD("cat", -2, ANY_TIME, "server", "6.0.0", "[<category>]: categories, or the commands of one",
        commands_acl_cat),
    CMD("deluser", -3, ASK, "server", "6.0.0", "<user> [<user> ...]: deletes users",
        commands_acl_deluser),
    CMD("dryrun", -4, ASK, "server", "7.0.0",
        "<user> <command> [<arg> ...]: whether a user may run it", commands_acl_dryrun),
    CMD("genpass", -2, ANY_TIME, "server", "6.0.0", "[<bits>]: a password nobody can guess",
        commands_acl_genpass),
    CMD("getuser", 3, ASK, "server", "6.0.0", "<user>: what a user may do", commands_acl_getuser),
    CMD("help", 2, LOADING | STALE, "server", "6.0.0", ": this text", commands_help),
    CMD("list", 2, ASK, "server", "6.0.0", ": users and their rules", commands_acl_list),
    CMD("load", 2, ASK, "server", "6.0.0", ": refused, there is no file of users",
        commands_acl_refused),
    CMD("log", -2, ASK, "server", "6.0.0",
        "[<count>|RESET]: who was refused what, 10 or as many as said", commands_acl_log),
    CMD("save", 2, ASK, "server", "6.0.0", ": refused, there is no file of users",
        commands_acl_refused),
    CMD("setuser", -3, ASK, "server", "6.0.0", "<user> [<rule> ...]: makes or changes one",
        commands_acl_setuser),
    CMD("users", 2, ASK, "server", "6.0.0", ": names of users", commands_acl_users),
    CMD("whoami", 2, ANY_TIME, "server", "6.0.0", ": the user of this connection",
        commands_acl_whoami),
    {0},
};

const struct commands_cmd commands_latency_subs[] = {
    CMD("doctor", 2, ASK, "server", "2.8.13", ": says that events are not watched",
        commands_latency_doctor),
    CMD("graph", 3, ASK, "server", "2.8.13", "<event>: no samples", commands_latency_graph),
    CMD("help", 2, LOADING | STALE, "server", "2.8.13", ": this text", commands_help),
    CMD("histogram", -2, ASK, "server", "7.0.0",
        "[<command> ...]: how many calls took how long, or less", commands_latency_histogram),
    CMD("history", 3, ASK, "server", "2.8.13", "<event>: no samples", commands_cmd_empty),
    CMD("latest", 2, ASK, "server", "2.8.13", ": no events", commands_cmd_empty),
    CMD("reset", -2, ASK, "server", "2.8.13", "[<event> ...]: finds none to forget",
        commands_cmd_zero),
    {0},
};

const struct commands_cmd commands_module_subs[] = {
    CMD("help", 2, LOADING | STALE, "server", "5.0.0", ": this text", commands_help),
    CMD("list", 2, ADMIN | NOSCRIPT, "server", "4.0.0", ": none", commands_cmd_empty),
    CMD("load", -3, ADMIN | NOSCRIPT, "server", "4.0.0", "<path> [<arg> ...]: refused",
        commands_module_refused),
    CMD("loadex", -3, ADMIN | NOSCRIPT, "server", "7.0.0", "<path> [<arg> ...]: refused",
        commands_module_refused),
    CMD("unload", 3, ADMIN | NOSCRIPT, "server", "4.0.0", "<name>: refused",
        commands_module_refused),
    {0},
};

const struct commands_cmd commands_slowlog_subs[] = {
    CMD("get", -2, ADMIN | LOADING | STALE, "server", "2.2.12",
        "[<count>]: the last ones, 10 or -1 for all: id, time, microseconds, arguments, client",
        commands_slowlog_get),
    CMD("help", 2, LOADING | STALE, "server", "6.2.0", ": this text", commands_help),
    CMD("len", 2, ADMIN | LOADING | STALE, "server", "2.2.12", ": how many are kept",
        commands_slowlog_len),
    CMD("reset", 2, ADMIN | LOADING | STALE, "server", "2.2.12", ": forgets them",
        commands_slowlog_reset),
    {0},
};

/* table.c - the subcommands that failover adds to HEARSAY. A new subcommand needs only a row. */
#include "handlers.h"

const struct hs_subcommand hs_failover_commands[] = {
    {.name = "guard",
     .arity = -2,
     .help = "[CHECK|PAUSE <seconds> [<reason>]|RESUME|SWITCHOVER <master> [TO <replica>]]: what "
             "this guard sees, and may do",
     .run = failover_guard,
     .access = failover_guard_access},
    {0},
};

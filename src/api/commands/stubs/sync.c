/* sync.c - who asks for a copy of the data: there is none.
 *
 * A replica would wait for it for ever, so it is refused, and the event thread tells of it. A tool
 * that wants a file and nothing else gets one with no keys in it: redis-cli --rdb says so
 * first, --cluster backup says nothing but SYNC, where a replica names its port before. */
#include "commands_int.h"

/* REPLCONF <option> <value> ... */
void commands_cmd_replconf(struct call *c)
{
    for (size_t i = 1; i + 1 < c->argc; i += 2)
        if (commands_arg_is(&c->argv[i], "rdb-only"))
            c->s->rdb_only = commands_arg_is(&c->argv[i + 1], "1");
        else if (commands_arg_is(&c->argv[i], "listening-port"))
            c->s->is_replica = true;
    commands_ok(c);
}

/* The oldest version that has a checksum, whose place may be zeros: any server loads it. */
static void put_empty_rdb(struct call *c)
{
    static const char rdb[] = "REDIS0006\xff\0\0\0\0\0\0\0"; /* and the literal's own zero */
    char head[64];
    int n = 0;
    if (strcmp(c->cmd->name, "psync") == 0)
        n = snprintf(head, sizeof(head), "+FULLRESYNC %s 0\r\n", c->a->run_id);
    n += snprintf(head + n, sizeof(head) - (size_t)n, "$%zu\r\n", sizeof(rdb));
    c->out->put(c->out->ctx, head, (size_t)n);
    c->out->put(c->out->ctx, rdb, sizeof(rdb)); /* no line end behind it */
}

/* SYNC and PSYNC. The refusal is what a stock master says whose own master is away: the one
 * after which a stock replica waits a second. Of any other it would ask again at once. */
void commands_cmd_sync(struct call *c)
{
    bool is_tool = strcmp(c->cmd->name, "sync") == 0 && !c->s->is_replica;
    if (c->s->rdb_only || is_tool) {
        if (!commands_refuse_beside_data(c))
            put_empty_rdb(c);
        return;
    }
    hs_events_asked_for_data(c->a->conf.watch);
    commands_error(c->s, "NOMASTERLINK There is no data to copy: hearsay keeps none");
}

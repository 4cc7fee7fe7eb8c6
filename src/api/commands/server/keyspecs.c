/* keyspecs.c - the key specifications of COMMAND INFO: how to find a command's keys
 * among its arguments, for clients and proxies that route by them.
 *
 * They follow from what the table has to find them here, so both agree. What is done
 * to the keys does not: unless a command only reads, the worst is said of each, as
 * stock servers say where they cannot know either. */
#include "commands_int.h"

static void put_type(struct hs_resp_sink *out, const char *part, const char *type, size_t pairs)
{
    hs_resp_bulk_str(out, part);
    hs_resp_map(out, 2);
    report_text(out, "type", type);
    hs_resp_bulk_str(out, "spec");
    hs_resp_map(out, pairs);
}

static void put_flags(struct hs_resp_sink *out, const struct commands_cmd *cmd)
{
    static const char *const channel[] = {"not_key", NULL};
    static const char *const read[] = {"RO", "access", NULL};
    static const char *const written[] = {"RW", "access", "update", NULL};
    /* A key behind an option STORE is in no specification. */
    static const char *const some_written[] = {"RW", "access", "update", "incomplete", NULL};
    const char *const *flags = (cmd->flags & PUBSUB) != 0  ? channel
                               : (cmd->flags & READ) != 0  ? read
                               : (cmd->flags & STORE) != 0 ? some_written
                                                           : written;
    size_t n = 0;
    while (flags[n] != NULL)
        n++;
    hs_resp_bulk_str(out, "flags");
    hs_resp_set(out, n);
    for (size_t i = 0; i < n; i++)
        hs_resp_simple(out, flags[i]);
}

static void put_begin(struct hs_resp_sink *out, const struct commands_cmd *cmd, int index)
{
    hs_resp_map(out, 3);
    put_flags(out, cmd);
    put_type(out, "begin_search", "index", 1);
    report_number(out, "index", index);
}

static void put_range(struct hs_resp_sink *out, int last, int step, int limit)
{
    put_type(out, "find_keys", "range", 3);
    report_number(out, "lastkey", last);
    report_number(out, "keystep", step);
    report_number(out, "limit", limit);
}

static void put_counted(struct hs_resp_sink *out, const struct commands_cmd *cmd)
{
    put_begin(out, cmd, cmd->numkeys);
    put_type(out, "find_keys", "keynum", 3);
    report_number(out, "keynumidx", 0);
    report_number(out, "firstkey", 1);
    report_number(out, "keystep", (cmd->flags & PAIRS) != 0 ? 2 : 1);
}

static void put_streams(struct hs_resp_sink *out, const struct commands_cmd *cmd)
{
    hs_resp_map(out, 3);
    put_flags(out, cmd);
    put_type(out, "begin_search", "keyword", 2);
    report_text(out, "keyword", "STREAMS");
    report_number(out, "startfrom", 1);
    put_range(out, -1, 1, 2);
}

void commands_put_keyspecs(struct hs_resp_sink *out, const struct commands_cmd *cmd)
{
    bool streams = (cmd->flags & STREAMS) != 0;
    hs_resp_set(out, (size_t)(cmd->first > 0) + (cmd->numkeys > 0) + streams);
    if (cmd->first > 0) {
        put_begin(out, cmd, cmd->first);
        /* From the first key on, or from the end. */
        put_range(out, cmd->last < 0 ? cmd->last : cmd->last - cmd->first, cmd->step, 0);
    }
    if (cmd->numkeys > 0)
        put_counted(out, cmd);
    if (streams)
        put_streams(out, cmd);
}

/* cluster_slots.c - CLUSTER subcommands that give, take and move slots. */
#include "commands_int.h"

/* The command over ranges of slots, with room for n of them. */
static struct commands_request *command_ranges(struct call *c, size_t n, bool del)
{
    struct commands_request *r =
        commands_cluster_command(c, del ? HS_CMD_DELSLOTS : HS_CMD_ADDSLOTS);
    if (r == NULL)
        return NULL;
    r->ranges = hs_alloc(n * sizeof(*r->ranges));
    if (r->ranges == NULL) {
        c->s->request = NULL;
        commands_request_free(r);
        commands_error(c->s, "ERR out of memory");
        return NULL;
    }
    r->base.cmd.slots.ranges = r->ranges;
    return r;
}

/* Appends a range, or notes that what came was none. */
static bool add_range(struct commands_request *r, const struct hs_arg *first,
                      const struct hs_arg *last)
{
    struct hs_slot_range range;
    r->base.cmd.slots.ranges_bad = true;
    if (!commands_arg_slot(first, &range.first) || !commands_arg_slot(last, &range.last))
        return false;
    if (range.first > range.last) {
        snprintf(r->text, sizeof(r->text),
                 "start slot number %u is greater than end slot number %u", range.first,
                 range.last);
        return false;
    }
    r->base.cmd.slots.ranges_bad = false;
    r->ranges[r->base.cmd.slots.ranges_n++] = range;
    return true;
}

static bool is_del(const struct call *c)
{
    return c->cmd->name[0] == 'd';
}

static bool are_slots_refused(struct call *c)
{
    return commands_refused_to_watcher(c, "give its slots to a master that has data");
}

/* Each range takes `words_n` arguments: a slot, or its first and its last slot. */
static void change_slots(struct call *c, size_t words_n)
{
    if (!is_del(c) && are_slots_refused(c))
        return;
    struct commands_request *r = command_ranges(c, (c->argc - 2) / words_n, is_del(c));
    for (size_t i = 2; r != NULL && i < c->argc; i += words_n)
        if (!add_range(r, &c->argv[i], &c->argv[i + words_n - 1]))
            break;
}

void commands_cluster_addslots(struct call *c)
{
    change_slots(c, 1);
}

void commands_cluster_addslotsrange(struct call *c)
{
    if (c->argc % 2 != 0)
        commands_wrong_arity(c);
    else
        change_slots(c, 2);
}

void commands_cluster_flushslots(struct call *c)
{
    commands_cluster_command(c, HS_CMD_FLUSHSLOTS);
}

void commands_cluster_setslot(struct call *c)
{
    static const struct {
        const char *word;
        size_t argc;
        enum hs_cmd_type type;
    } actions[] = {
        {"migrating", 5, HS_CMD_SETSLOT_MIGRATING},
        {"importing", 5, HS_CMD_SETSLOT_IMPORTING},
        {"stable", 4, HS_CMD_SETSLOT_STABLE},
        {"node", 5, HS_CMD_SETSLOT_NODE},
    };
    uint16_t slot;
    if ((c->view->topo->nodes[0].flags & HS_NODE_SLAVE) != 0) {
        commands_error(c->s, "ERR Please use SETSLOT only with masters.");
        return;
    }
    if (!commands_arg_slot(&c->argv[2], &slot)) {
        commands_error(c->s, "ERR Invalid or out of range slot");
        return;
    }
    for (size_t i = 0; i < sizeof(actions) / sizeof(actions[0]); i++) {
        if (c->argc != actions[i].argc || !commands_arg_is(&c->argv[3], actions[i].word))
            continue;
        /* It may hear of slots that others get: redis-cli tells every master. */
        bool is_ours = actions[i].type == HS_CMD_SETSLOT_NODE &&
                       commands_arg_node(c->view->topo, &c->argv[4]) == 0;
        if ((actions[i].type == HS_CMD_SETSLOT_IMPORTING || is_ours) && are_slots_refused(c))
            return;
        struct commands_request *r = commands_cluster_command(c, actions[i].type);
        if (r != NULL && c->argc == 5)
            commands_cluster_take_id(r, &r->base.cmd.setslot.id, &c->argv[4]);
        if (r != NULL)
            r->base.cmd.setslot.slot = slot;
        return;
    }
    commands_error(c->s,
                   "ERR Invalid CLUSTER SETSLOT action or number of arguments. Try CLUSTER HELP");
}

/* Deletes the keys of a slot: there are none. */
void commands_cluster_flushslot(struct call *c)
{
    uint16_t slot;
    if (!commands_arg_slot(&c->argv[2], &slot))
        commands_error(c->s, "ERR Invalid or out of range slot");
    else if (c->argc > 4 || (c->argc == 4 && !commands_arg_is(&c->argv[3], "sync") &&
                             !commands_arg_is(&c->argv[3], "async")))
        commands_syntax(c);
    else
        commands_ok(c);
}

/* MIGRATESLOTS, which hands slots over with their keys, and SYNCSLOTS, by which the node that
 * hands them over speaks to the one that gets them. */
void commands_cluster_migrateslots(struct call *c)
{
    commands_error(c->s,
                   "ERR hearsay keeps no data, so it cannot migrate slots with their keys. Send "
                   "this command to the server that owns the slots");
}

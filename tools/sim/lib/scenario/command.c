/* command.c - the part of a story that is an operator's doing.
 */
#include "sim_int.h"

static bool node_word(const struct hs_sim *s, const char *word, struct hs_node_id *id, uint32_t *ix)
{
    int64_t n;

    if (!words_number(word, &n) || n < 0 || n >= s->n)
        return false;
    *id = s->nodes[n].id;
    *ix = (uint32_t)n;
    return true;
}

bool command_slots(const char *word, struct hs_slot_range *r)
{
    int64_t first, last;

    if (!words_range(&word, HS_SLOTS - 1, &first, &last))
        return false;
    *r = (struct hs_slot_range){(uint16_t)first, (uint16_t)last};
    return *word == '\0';
}

static const struct {
    const char *name;
    enum hs_cmd_type type;
    enum { WITH_NOTHING, WITH_NODE, WITH_ADDRESS, WITH_SLOTS } with;
    bool takes_epoch; /* without asking anybody */
} commands[] = {
    {"meet", HS_CMD_MEET, WITH_ADDRESS, false},
    {"forget", HS_CMD_FORGET, WITH_NOTHING, false},
    {"replicate", HS_CMD_REPLICATE, WITH_NODE, false},
    {"addslots", HS_CMD_ADDSLOTS, WITH_SLOTS, false},
    {"delslots", HS_CMD_DELSLOTS, WITH_SLOTS, false},
    {"flushslots", HS_CMD_FLUSHSLOTS, WITH_NOTHING, false},
    {"bumpepoch", HS_CMD_BUMPEPOCH, WITH_NOTHING, true},
    {"failover", HS_CMD_FAILOVER, WITH_NOTHING, false},
    {"reset", HS_CMD_RESET, WITH_NOTHING, false},
};

/* "setslot SLOTS importing|migrating|node NODE", "setslot SLOTS stable" */
static bool build_setslot(struct hs_sim *s, const struct words *w, struct hs_cmd *cmd,
                          struct hs_slot_range *range)
{
    static const struct {
        const char *name;
        enum hs_cmd_type type;
    } states[] = {
        {"importing", HS_CMD_SETSLOT_IMPORTING},
        {"migrating", HS_CMD_SETSLOT_MIGRATING},
        {"node", HS_CMD_SETSLOT_NODE},
        {"stable", HS_CMD_SETSLOT_STABLE},
    };
    uint32_t who;

    for (uint32_t k = 0; k < sizeof(states) / sizeof(states[0]); k++) {
        if (is(states[k].name, w->w[4])) {
            cmd->type = states[k].type;
            /* who has imported it takes an epoch without asking anybody */
            s->checks.claims_off = s->checks.claims_off || cmd->type == HS_CMD_SETSLOT_NODE;
            return command_slots(w->w[3], range) && (cmd->type == HS_CMD_SETSLOT_STABLE ||
                                                     node_word(s, w->w[5], &cmd->setslot.id, &who));
        }
    }
    return false;
}

/* Fills the command from the words after its node. False if they are none. */
static bool build(struct hs_sim *s, const struct words *w, struct hs_cmd *cmd,
                  struct hs_slot_range *range)
{
    uint32_t who;

    if (is(w->w[2], "setslot"))
        return build_setslot(s, w, cmd, range);
    if (is(w->w[2], "report")) {
        *cmd = (struct hs_cmd){.type = HS_CMD_SELF_REPORT, .self_report = w->w[3]};
        return w->n == 4;
    }
    for (uint32_t k = 0; k < sizeof(commands) / sizeof(commands[0]); k++) {
        if (strcmp(commands[k].name, w->w[2]) != 0)
            continue;
        cmd->type = commands[k].type;
        s->checks.claims_off = s->checks.claims_off || commands[k].takes_epoch;
        if (commands[k].with == WITH_SLOTS) {
            cmd->slots.ranges = range;
            cmd->slots.ranges_n = 1;
            return command_slots(w->w[3], range);
        }
        if (commands[k].with == WITH_NOTHING)
            return true;
        if (!node_word(s, w->w[3], &cmd->id, &who))
            return false;
        if (commands[k].with == WITH_ADDRESS) {
            cmd->meet = (struct hs_cmd_meet){.port = CLIENT_PORT, .cport = BUS_PORT};
            addr_text(s->nodes[who].addr, cmd->meet.ip);
        }
        return true;
    }
    return false;
}

static const char *reason(enum hs_cmd_err err)
{
    static const struct {
        enum hs_cmd_err err;
        const char *text;
    } reasons[] = {
        {HS_CMD_ERR_UNKNOWN_NODE, "it does not know that node"},
        {HS_CMD_ERR_DONT_KNOW_NODE, "it does not know that node"},
        {HS_CMD_ERR_NOT_MASTER, "it is a replica"},
        {HS_CMD_ERR_TARGET_NOT_MASTER, "that is a replica"},
        {HS_CMD_ERR_NOT_OWNER, "a slot is not its own"},
        {HS_CMD_ERR_ALREADY_OWNER, "a slot is its own already"},
        {HS_CMD_ERR_SLOT_BUSY, "a slot has an owner"},
        {HS_CMD_ERR_SLOT_UNASSIGNED, "a slot has no owner"},
        {HS_CMD_ERR_FORGET_MYSELF, "that is itself"},
        {HS_CMD_ERR_FORGET_MASTER, "that is its master"},
        {HS_CMD_ERR_REPLICATE_MYSELF, "that is itself"},
        {HS_CMD_ERR_REPLICATE_REPLICA, "that is a replica"},
        {HS_CMD_ERR_NOT_EMPTY, "it has slots"},
        {HS_CMD_ERR_WATCH_ONLY, "it only watches"},
        {HS_CMD_ERR_FAILOVER_ON_MASTER, "it is a master"},
        {HS_CMD_ERR_MASTER_DOWN, "its master is down"},
        {HS_CMD_ERR_NO_VOTERS, "no master has slots"},
        {HS_CMD_ERR_CUT_OFF, "it may have been replaced"},
        {HS_CMD_ERR_TABLE_FULL, "it knows as many nodes as it can"},
    };

    for (uint32_t k = 0; k < sizeof(reasons) / sizeof(reasons[0]); k++)
        if (reasons[k].err == err)
            return reasons[k].text;
    return "no reason that has words here";
}

static void tell_node(struct hs_sim *s, uint32_t i, struct hs_cmd *cmd, bool must)
{
    enum hs_cmd_err err;
    char text[64];

    if (!s->nodes[i].running) {
        if (must)
            violation(s, i, "is dead and hears no command");
        return;
    }
    if (cmd->type == HS_CMD_RESET) {
        snprintf(text, sizeof(text), "%08x%032llx", i, (unsigned long long)s->now);
        memcpy(cmd->reset.shard_id, text, HS_ID_LEN);
    }
    err = world_command(s, i, cmd);
    snprintf(text, sizeof(text), "node %u answers %d", i, (int)err);
    trace_step(s, text);
    if (cmd->type == HS_CMD_ADDSLOTS && err == HS_CMD_OK)
        races_slots_added(s, i, cmd->slots.ranges);
    if (must && err != HS_CMD_OK && err != HS_CMD_ERR_STILL)
        violation(s, i, "refuses a command of the story: %s", reason(err));
}

/* SETSLOT is for one slot; all others have their slots with them, if any. */
static void tell_slots(struct hs_sim *s, uint32_t i, struct hs_cmd *cmd,
                       const struct hs_slot_range *range, bool must)
{
    for (uint32_t slot = range->first; slot <= range->last && !s->failed; slot++) {
        cmd->setslot.slot = (uint16_t)slot;
        tell_node(s, i, cmd, must);
    }
}

/* Sends one FORGET for each node of `gone`. */
static void tell_forget(struct hs_sim *s, uint32_t i, struct hs_cmd *cmd, const uint8_t *gone,
                        bool must)
{
    for (uint32_t k = 0; k < s->n && !s->failed; k++) {
        cmd->id = s->nodes[k].id;
        if (gone[k] != 0)
            tell_node(s, i, cmd, must);
    }
}

/* "command SET WHAT [...]"; with "try" it is no matter if a node refuses. */
bool command_apply(struct hs_sim *s, struct words *w)
{
    uint8_t *set = must(hs_alloc(2 * (size_t)s->n));
    struct hs_slot_range range = {0};
    struct hs_cmd cmd = {0};
    bool must = is(w->w[0], "command"), good;
    bool is_tag = is(w->w[2], "tag") || is(w->w[2], "untag");
    char tags[HS_TAGS_SIZE];

    good = w->n >= 3 && sets_read(s, w->w + 1, 1, set) &&
           (is_tag ? tags_command(w, 2, &cmd, tags) : build(s, w, &cmd, &range));
    if (good && cmd.type == HS_CMD_FORGET) {
        good = sets_read(s, w->w + 3, 1, set + s->n);
    } else if (good && strcmp(w->w[3], "force") == 0) {
        cmd.failover = HS_FAILOVER_FORCE;
    } else if (good && strcmp(w->w[3], "takeover") == 0) {
        cmd.failover = HS_FAILOVER_TAKEOVER;
        s->checks.claims_off = true; /* it asks nobody: two may take one epoch */
    }
    for (uint32_t i = 0; good && i < s->n; i++)
        if (set[i] != 0 && is(w->w[2], "setslot"))
            tell_slots(s, i, &cmd, &range, must);
        else if (set[i] != 0 && cmd.type == HS_CMD_FORGET)
            tell_forget(s, i, &cmd, set + s->n, must);
        else if (set[i] != 0)
            tell_node(s, i, &cmd, must);
    hs_free(set);
    return good;
}

/* publish.c - sends the messages of local clients to other nodes. */
#include "cluster/calls.h"

enum form { FORM_LIGHT, FORM_FULL, FORMS }; /* the encodings of a message */

uint32_t hs_core_publish_need(const struct hs_publish *p)
{
    return hs_wire_publish_len(p, false) + hs_wire_publish_len(p, true);
}

/* Whether the node gets a direct copy. A shard is identified by its ID, or by a common master
 * for peers without shard IDs. */
static bool hears_publish(const struct hs_core *c, uint16_t ix, bool sharded)
{
    if (!is_used(c, ix) || cold_of(c, ix)->link_state != LINK_UP ||
        has_flag(c, ix, HS_NODE_HANDSHAKE))
        return false;
    if (!sharded && c->mesh.is_sparse && (is_overlay(c, ix) || c->mesh.entries[ix].neighbour != 0))
        return false; /* the broadcast tree reaches this node */
    if (!sharded && c->links[cold_of(c, ix)->outbound.ix].reads_streams)
        return false;
    if (!sharded || shares_our_master(c, ix))
        return true;
    return core_same_shard(c, ix, SELF);
}

/* Whether the node would accept light messages after a PING (see core_ping()). Gossip can make
 * regular PINGs unnecessary for minutes. */
static bool lacks_ping(const struct hs_core *c, uint16_t ix)
{
    return has_flag(c, ix, HS_NODE_LIGHT) && cold_of(c, ix)->has_inbound &&
           !cold_of(c, ix)->light_ok;
}

/* Encodes all messages of the command, and returns their total length. */
static uint32_t build_publishes(struct hs_core *c, const struct hs_cmd *cmd, uint16_t type,
                                bool light)
{
    uint32_t from = c->out->bytes_n;

    for (uint32_t i = 0; i < cmd->publish.n; i++) {
        const struct hs_publish *p = &cmd->publish.v[i];
        uint8_t *at = c->out->bytes + c->out->bytes_n;
        HS_ASSERT(core_bytes_left(c) >= hs_wire_publish_len(p, light));
        if (!light) {
            at = core_msg_begin(c, hs_wire_publish_len(p, false), 0);
            hs_put64(at + HS_OFF_PUBLISH_END, 0);
        }
        core_msg_end(c, hs_wire_build_publish(at, type, p, light));
    }
    return c->out->bytes_n - from;
}

static void fold_marks(uint8_t *frames, uint32_t n)
{
    for (uint32_t i = 0; i < n; i++, frames += hs_get32(frames + HS_OFF_TOTLEN))
        hs_wire_fold_marks(frames);
}

static uint32_t publishes_need(const struct hs_cmd *cmd)
{
    uint32_t need = 0;

    for (uint32_t i = 0; i < cmd->publish.n; i++)
        need += hs_core_publish_need(&cmd->publish.v[i]);
    return need;
}

/* A peer that has not answered yet may get the message through the tree too. Its copy then needs a
 * sequence number, and so a full header. */
static enum form form_of(const struct hs_core *c, uint16_t ix, bool is_relayed)
{
    bool needs_number = is_relayed && !c->links[cold_of(c, ix)->outbound.ix].has_header;

    return !needs_number && has_flag(c, ix, HS_NODE_LIGHT) && cold_of(c, ix)->light_ok ? FORM_LIGHT
                                                                                       : FORM_FULL;
}

/* Sends the messages, encoded at most once in each form. At most one
 * peer also gets a PING (see lacks_ping()), which is sent ahead of the messages. */
uint32_t core_publish(struct hs_core *c, const struct hs_cmd *cmd)
{
    uint16_t type = cmd->publish.sharded ? HS_MSG_PUBLISHSHARD : HS_MSG_PUBLISH;
    uint32_t off[FORMS], len[FORMS] = {0}, n = 0, need = publishes_need(cmd);

    HS_ASSERT(core_bytes_left(c) >= need);
    bool may_ping = core_bytes_left(c) >= hs_core_bytes_need(c) + need;
    bool is_relayed = !cmd->publish.sharded && core_tree_has_readers(c);

    if (is_relayed) {
        core_tree_publish(c, cmd);
        n = c->mesh.overlay_n > c->mesh.down_n ? c->mesh.overlay_n - c->mesh.down_n : 0;
    }
    /* A member cannot answer a direct copy, which is all that a count is for. */
    if (cmd->publish.ask.is_count || (!cmd->publish.sharded && !has_direct_members(c)))
        return n;
    for (uint16_t i = 1; i < c->nodes_hi; i++) {
        if (!hears_publish(c, i, cmd->publish.sharded))
            continue;
        if (may_ping && lacks_ping(c, i)) {
            core_ping(c, i, HS_MSG_PING);
            may_ping = false;
        }
        enum form form = form_of(c, i, is_relayed);
        if (len[form] == 0) {
            off[form] = c->out->bytes_n;
            len[form] = build_publishes(c, cmd, type, form == FORM_LIGHT);
            if (is_relayed && form != FORM_LIGHT) {
                core_tree_send_batch(c); /* a waiting message has no number yet */
                core_tree_number(c, c->out->bytes + off[form], cmd->publish.n);
            }
            if (form == FORM_FULL && c->conf.cluster_name == 0)
                fold_marks(c->out->bytes + off[form], cmd->publish.n);
        }
        core_send(c, cold_of(c, i)->outbound, off[form], len[form], type)->send.messages_n =
            cmd->publish.n;
        c->sent[type] += cmd->publish.n - 1;
        n++;
    }
    return n;
}

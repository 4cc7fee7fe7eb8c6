/* tree_commands.c - handles the owner thread's commands for flow control and shutdown. */
#include "tree.h"

/* While local delivery lags, acknowledgements are withheld, which pauses upstream senders. */
static void set_backlog(struct tree *t, bool has_backlog)
{
    t->has_backlog = has_backlog;
    for (uint32_t left = has_backlog ? 0 : t->open; left != 0;) {
        uint32_t peer = peers_pop(&left);
        t->urgent |= t->peers[peer].received >= ACK_BYTES ? peer_bit(peer) : 0;
    }
}

/* Asks the peers how far they are in this node's stream. */
void tree_flush_ask(struct hs_core *c)
{
    struct stream *s = own_stream(c->mesh.tree);

    s->asked = c->mesh.tree->open;
    tree_owe_now(c, s, s->asked);
    tree_schedule(c);
}

/* The mark makes every peer's reply due. */
static void start_flush(struct hs_core *c)
{
    struct stream *s = own_stream(c->mesh.tree);

    c->mesh.tree->is_flushing = true;
    if (s == NULL)
        return;
    tree_pace_advance(c, s);
    tree_pace_mark(s);
    tree_flush_ask(c);
}

void core_tree_command(struct hs_core *c, const struct hs_cmd *cmd)
{
    struct tree *t = c->mesh.tree;

    if (t == NULL)
        return;
    if (cmd->type == HS_CMD_BACKLOG) {
        set_backlog(t, cmd->has_backlog);
    } else if (cmd->type == HS_CMD_PUBLISH_WAITS) {
        tree_ticket_wanted(c, (uint32_t)cmd->waiting_bytes);
        tree_schedule(c);
    } else {
        core_tree_send_batch(c);
        start_flush(c);
    }
}

bool hs_core_is_flushed(const struct hs_core *c)
{
    const struct tree *t = c->mesh.tree;
    const struct stream *s = t == NULL ? NULL : own_stream(t);

    if (t != NULL && t->window.state != TURN_NONE)
        return false; /* the claim on a large send window must be released first */
    if (t != NULL && t->batch_n > 0)
        return false;
    if (s == NULL)
        return true;
    for (uint32_t left = t->open; left != 0;) {
        uint32_t peer = peers_pop(&left);
        if (s->edges[peer].next < s->next && !tree_pace_is_stuck(c, s, peer))
            return false;
    }
    return t->confirmed >= s->next || !tree_may_have_reader(c);
}

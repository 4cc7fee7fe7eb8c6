/* member_tags.c - this node's tags, and its copies of the other members' tags.
 *
 * An overlay member's tags are a part of its record. A direct member's headers carry only a stamp,
 * which changes with its tags. A node that sees a new stamp asks for the tags in a PING, and gets
 * them in the PONG. Heartbeats therefore do not grow, and servers that never ask never get tags.
 * All answers arrive on the asker's own connection, so an older answer cannot follow a newer one.
 */
#include "core_int.h"

_Static_assert(HS_EXT_TAGS_MAX == HS_X_DATA + (HS_TAGS_SIZE + 7) / 8 * 8, "the largest set fits");

static bool has_tags(const struct hs_core *c, uint32_t ix)
{
    return (c->cold[ix].name_bits & NAME_TAGS) != 0;
}

const char *core_tags_of(const struct hs_core *c, uint32_t ix)
{
    return has_tags(c, ix) ? c->tags[ix].text : "";
}

uint32_t core_tags_size(const struct hs_core *c, uint32_t ix)
{
    return has_tags(c, ix) ? c->tags[ix].size : 1;
}

/* 0 for a member that has had no tags since it started, and for the tags of a record. */
uint32_t core_tags_stamp(const struct hs_core *c, uint32_t ix)
{
    return has_tags(c, ix) ? c->tags[ix].stamp : 0;
}

static void store(struct hs_core *c, uint16_t ix, const char *text, uint32_t stamp)
{
    struct member_tags *t = &c->tags[ix];
    uint32_t size = 1;

    if (text[0] == '\0' && stamp == 0 && !has_tags(c, ix))
        return; /* most of these pages are never touched */
    if (strcmp(text, core_tags_of(c, ix)) != 0)
        core_changed(c);
    while (size < HS_TAGS_SIZE && text[size - 1] != '\0')
        size++;
    memcpy(t->text, text, size);
    t->size = size;
    t->stamp = stamp;
    c->cold[ix].name_bits |= NAME_TAGS;
}

/* ---- our own ---- */

/* Stamps start at a random number, so that peers do not take the tags of an earlier process for
 * ours, whatever the clock says. */
void core_tags_set_own(struct hs_core *c, const char *text)
{
    uint64_t stamp = core_tags_stamp(c, SELF);

    if (strcmp(text, core_tags_of(c, SELF)) == 0)
        return;
    if (stamp == 0)
        stamp = core_mesh_mix(c->opts.seed, (uint64_t)c->now.wall.ms);
    store(c, SELF, text, (uint32_t)(stamp % HS_STAMP_MAX + 1));
    c->mesh.is_own_due = true;
}

/* The reply waits for the disk, so an acknowledged change survives a crash. */
void core_cmd_tags(struct hs_core *c, const struct hs_cmd *cmd)
{
    char text[HS_TAGS_SIZE];
    enum hs_tags_err err = HS_TAGS_OK;

    HS_ASSERT(hs_tags_valid(cmd->tags, HS_TAGS_SIZE));
    memcpy(text, core_tags_of(c, SELF), core_tags_size(c, SELF));
    if (cmd->type == HS_CMD_TAGS_SET)
        err = hs_tags_put_all(text, cmd->tags);
    else
        hs_tags_drop_all(text, cmd->tags);
    if (err != HS_TAGS_OK) {
        core_reply(c, cmd->token, HS_CMD_ERR_TAGS, err);
    } else if (!core_reply_when_saved(c, cmd->token)) {
        core_reply(c, cmd->token, HS_CMD_ERR_SAVES_WAITING, 0);
    } else if (strcmp(text, core_tags_of(c, SELF)) != 0) {
        core_tags_set_own(c, text);
        core_announce(c, false);
    }
}

/* Writes the extension, at most HS_EXT_TAGS_MAX bytes, and returns its length. */
uint32_t core_tags_put(const struct hs_core *c, uint8_t *dst)
{
    return hs_wire_put_ext_tags(dst, core_tags_of(c, SELF), core_tags_size(c, SELF));
}

/* ---- those of others ---- */

/* The message's tags, or NULL if it has none. Malformed tags count as an empty set. */
static const char *tags_in(struct hs_core *c, const struct message *m)
{
    struct hs_ext ext;

    for (uint32_t off = m->view->ext_off; hs_wire_ext_next(m->view, &off, &ext);) {
        if (ext.type != HS_EXT_TAGS)
            continue;
        if (hs_tags_valid((const char *)ext.data, ext.len))
            return (const char *)ext.data;
        COUNT(c, tags_refused);
        return "";
    }
    return NULL;
}

void core_tags_read_record(struct hs_core *c, uint16_t ix, const struct message *m)
{
    const char *text = tags_in(c, m);

    store(c, ix, text == NULL ? "" : text, 0);
    if (c->cold[ix].link_state == LINK_UP) /* the member may become direct again */
        c->links[c->cold[ix].outbound.ix].asked_stamp = 0;
}

/* Once per stamp and connection. The first PONG on a new connection shows the stamp again. */
static void ask(struct hs_core *c, uint16_t ix, uint32_t stamp)
{
    const struct cold *n = &c->cold[ix];

    if (n->link_state != LINK_UP || c->links[n->outbound.ix].asked_stamp == stamp ||
        is_overlay(c, ix) || !core_can_ping(c))
        return;
    c->links[n->outbound.ix].asked_stamp = stamp;
    COUNT(c, tags_asked);
    core_ping_for_tags(c, ix);
}

/* A PING, PONG or MEET of a member without a record. */
void core_tags_read_header(struct hs_core *c, struct hs_link l, uint16_t ix,
                           const struct message *m)
{
    const struct link *link = core_link(c, l);
    uint32_t stamp = hs_get32(m->view->frame + HS_OFF_TAGS_STAMP) & HS_STAMP_MAX;
    bool is_answer = link != NULL && link->outbound && m->type == HS_MSG_PONG;

    if (stamp != 0 && stamp == core_tags_stamp(c, ix))
        return;
    const char *text = !is_answer ? NULL : stamp == 0 ? "" : tags_in(c, m);

    if (text != NULL)
        store(c, ix, text, stamp);
    else if (stamp != 0)
        ask(c, ix, stamp);
}

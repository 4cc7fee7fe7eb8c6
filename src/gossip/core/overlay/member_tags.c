/* member_tags.c - this node's tags, and its copies of the other members' tags.
 */
#include "overlay/overlay.h"

_Static_assert(HS_EXT_TAGS_MAX == HS_X_DATA + (HS_TAGS_SIZE + 1 + HS_SERVICES_SIZE + 7) / 8 * 8,
               "the largest set fits");

static bool has_tags(const struct hs_core *c, uint32_t ix)
{
    return (cold_of(c, ix)->name_bits & NAME_TAGS) != 0;
}

const char *core_tags_of(const struct hs_core *c, uint32_t ix)
{
    return has_tags(c, ix) ? c->tags[ix].text : "";
}

uint32_t core_tags_size(const struct hs_core *c, uint32_t ix)
{
    return has_tags(c, ix) ? c->tags[ix].size : 1;
}

/* The version of the node's tags. 0 if it never had tags, or if they came from a mesh record. */
uint32_t core_tags_stamp(const struct hs_core *c, uint32_t ix)
{
    return has_tags(c, ix) ? c->tags[ix].stamp : 0;
}

void core_tags_store(struct hs_core *c, uint16_t ix, const char *text, uint32_t stamp)
{
    struct member_tags *t = &c->tags[ix];
    uint32_t size = 1;

    if (text[0] == '\0' && stamp == 0 && !has_tags(c, ix))
        return; /* avoid touching an unused page */
    if (strcmp(text, core_tags_of(c, ix)) != 0)
        core_node_changed(c, ix);
    while (size < HS_TAGS_SIZE && text[size - 1] != '\0')
        size++;
    memmove(t->text, text, size);
    t->size = size;
    t->stamp = stamp;
    edit_cold(c, ix)->name_bits |= NAME_TAGS;
}

/* Stamps start at a random number, so that peers do not take the tags of an earlier process for
 * ours, whatever the clock says. */
void core_tags_restamp(struct hs_core *c)
{
    uint64_t stamp = core_tags_stamp(c, SELF);

    if (stamp == 0)
        stamp = hs_wire_mix(c->opts.seed, (uint64_t)c->now.wall.ms);
    core_tags_store(c, SELF, core_tags_of(c, SELF), (uint32_t)(stamp % HS_STAMP_MAX + 1));
    c->mesh.is_own_due = true;
}

/* Sets NAME_TAGS, also for a member without tags. */
void core_tags_reserve(struct hs_core *c, uint16_t ix)
{
    if (!has_tags(c, ix))
        c->tags[ix] = (struct member_tags){.size = 1};
    edit_cold(c, ix)->name_bits |= NAME_TAGS;
}

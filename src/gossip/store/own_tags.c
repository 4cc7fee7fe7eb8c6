/* own_tags.c - the local node's tags and its drain in nodes.conf.
 *
 * Tags are percent-encoded pairs of the vars line, where Redis and Valkey skip unknown names:
 *
 *   hearsayTags            The tags in effect, except those from Consul's node_meta
 *   hearsayConfiguredTags  The `tag` lines
 *   hearsayRepeatedTags    The tags of commands that equal a line
 *
 * A tag that differs from the lines is a command's, and a line without a tag is a deleted one. Each
 * start reads the lines and node_meta from their files again. Earlier releases keep the third pair
 * without updating it, so its entries count only if they are in effect.
 */
#include "store_int.h"

#include <stdio.h>
#include <string.h>

static const char *const names[NODESCONF_TAG_SETS] = {[NODESCONF_CHOSEN] = "hearsayTags",
                                                      [NODESCONF_LINES] = "hearsayConfiguredTags",
                                                      [NODESCONF_REPEATED] = "hearsayRepeatedTags"};

const char **nodesconf_tags_var(struct nodesconf *p, const struct hs_arg *name)
{
    for (int set = 0; set < NODESCONF_TAG_SETS; set++)
        if (strcmp(name->p, names[set]) == 0)
            return &p->tags[set];
    return NULL;
}

bool nodesconf_tags_read(struct nodesconf *p, const struct hs_arg *value, const char **into)
{
    char text[HS_TAGS_SIZE + 1];
    size_t n = hs_percent_decode(value->p, value->n, text, sizeof(text));
    if (strlen(text) != n || !hs_tags_valid(text, n + 1))
        return nodesconf_refuse(p, "'%.*s' is not a set of tags; remove it and its name",
                                nodesconf_clip(value->n), value->p);
    *into = hs_topo_string(p->t, text);
    HS_ASSERT(*into != NULL); /* the area is as large as the file */
    return true;
}

static const char *set_of(const struct nodesconf *p, int set)
{
    return p->tags[set] != NULL ? p->tags[set] : "";
}

void nodesconf_tags_complete(struct nodesconf *p)
{
    struct hs_tag_layers *l = &p->t->tag_layers;
    const char *chosen = set_of(p, NODESCONF_CHOSEN);
    p->t->nodes[0].tags = p->tags[NODESCONF_CHOSEN];
    hs_tags_put_all(l->lines, set_of(p, NODESCONF_LINES));
    hs_tags_put_all(l->deleted, l->lines);
    hs_tags_drop_all(l->deleted, chosen);
    for (struct hs_tag tag; hs_tags_next(&chosen, &tag);)
        if (!hs_tags_have(l->lines, &tag) || hs_tags_have(set_of(p, NODESCONF_REPEATED), &tag))
            hs_tags_put(l->commands, &tag);
}

static size_t put_var(char *to, const char *name, const char *tags)
{
    enum { ROOM = NODESCONF_TAGS_MAX / (NODESCONF_TAG_SETS + 1) };
    if (tags[0] == '\0')
        return 0;
    size_t n = (size_t)snprintf(to, ROOM, " %s ", name);
    return n + hs_percent_encode(tags, to + n, ROOM - n);
}

size_t nodesconf_tags_text(char to[NODESCONF_TAGS_MAX], const struct hs_topo *t)
{
    struct hs_tag_layers l = t->tag_layers;
    struct hs_tag_sum sum = hs_tag_layers_sum(&l);
    char crowded[HS_TAGS_SIZE] = ""; /* such lines would be read as deleted */
    hs_tags_put_all(crowded, l.lines);
    hs_tags_drop_all(crowded, sum.chosen);
    hs_tags_drop_all(crowded, l.deleted);
    hs_tags_drop_all(l.lines, crowded);
    hs_tags_keep_common(l.commands, l.lines);
    size_t n = put_var(to, names[NODESCONF_CHOSEN], sum.chosen);
    if (t->nodes_n > 0 && t->nodes[0].is_drained)
        n += put_var(to + n, NODESCONF_DRAINED, "1");
    n += put_var(to + n, names[NODESCONF_LINES], l.lines);
    return n + put_var(to + n, names[NODESCONF_REPEATED], l.commands);
}

/* tag_layers.c - a node's own tags, as the sum of three layers in a fixed order. */
#include "hearsay/tags.h"

#include <string.h>

static void copy(char to[HS_TAGS_SIZE], const char *from)
{
    memmove(to, from, strlen(from) + 1);
}

struct hs_tag_sum hs_tag_layers_sum(const struct hs_tag_layers *l)
{
    struct hs_tag_sum sum;
    char shown[HS_TAGS_SIZE];
    copy(shown, l->lines);
    hs_tags_drop_all(shown, l->deleted);
    copy(sum.chosen, l->commands);
    sum.crowded_lines_n = hs_tags_add_defaults(sum.chosen, shown);
    copy(sum.all, sum.chosen);
    sum.crowded_meta_n = hs_tags_add_defaults(sum.all, l->meta);
    return sum;
}

enum hs_tags_err hs_tag_layers_set(struct hs_tag_layers *l, const char *tags)
{
    struct hs_tag_sum sum = hs_tag_layers_sum(l);
    enum hs_tags_err err = hs_tags_put_all(sum.chosen, tags);
    if (err != HS_TAGS_OK)
        return err;
    hs_tags_drop_all(l->deleted, tags);
    return hs_tags_put_all(l->commands, tags);
}

void hs_tag_layers_delete(struct hs_tag_layers *l, const char *keys)
{
    struct hs_tag line;
    hs_tags_drop_all(l->commands, keys);
    hs_tags_drop_all(l->meta, keys);
    for (struct hs_tag key; hs_tags_next(&keys, &key);)
        if (hs_tags_find(l->lines, key.key, key.key_n, &line))
            hs_tags_put(l->deleted, &line); /* a subset always fits */
}

void hs_tag_layers_configure(struct hs_tag_layers *l, const char *lines, const char *meta)
{
    copy(l->lines, lines);
    copy(l->meta, meta);
    hs_tags_keep_common(l->deleted, lines);
}

/* tags.c - member tags in a scenario: the commands, and what the nodes know of each other's tags.
 */
#include "sim_int.h"

/* "tag KEY VALUE" or "untag KEY", from word `at` on. False if the tag is invalid. */
bool tags_command(const struct words *w, uint32_t at, struct hs_cmd *cmd, char text[HS_TAGS_SIZE])
{
    const char *key = w->w[at + 1], *value = w->w[at + 2];

    text[0] = '\0';
    cmd->type = is(w->w[at], "tag") ? HS_CMD_TAGS_SET : HS_CMD_TAGS_DEL;
    cmd->tags = text;
    return hs_tags_put(text, &(struct hs_tag){key, value, strlen(key), strlen(value)}) ==
           HS_TAGS_OK;
}

/* Whether every running node has the tags that each running member gives itself. */
bool tags_agree(struct hs_sim *s, char *why, size_t n)
{
    char(*own)[HS_TAGS_SIZE] = hs_alloc((size_t)s->n * HS_TAGS_SIZE);
    bool agree = true;

    HS_ASSERT(own != NULL);
    for (uint32_t i = 0; i < s->n; i++)
        if (s->nodes[i].running)
            snprintf(own[i], HS_TAGS_SIZE, "%s", hs_topo_tags(&view_of(s, i)->nodes[0]));
    for (uint32_t by = 0; agree && by < s->n; by++) {
        const struct hs_topo *t = s->nodes[by].running ? view_of(s, by) : NULL;
        for (uint32_t k = 1; agree && t != NULL && k < t->nodes_n; k++) {
            uint32_t i = ids_find(s, &t->nodes[k].id);
            agree = i == HS_NIL || !s->nodes[i].running || is(own[i], hs_topo_tags(&t->nodes[k]));
            if (!agree)
                snprintf(why, n, "node %u has other tags for node %u", by, i);
        }
    }
    hs_free(own);
    return agree;
}

/* Whether every running node knows the members of the set, with this tag. */
bool tags_known(struct hs_sim *s, const uint8_t *set, const char *key, const char *value)
{
    const struct hs_tag tag = {key, value, strlen(key), strlen(value)};

    for (uint32_t by = 0; by < s->n; by++) {
        const struct hs_topo *t = s->nodes[by].running ? view_of(s, by) : NULL;
        for (uint32_t i = 0; t != NULL && i < s->n; i++) {
            uint16_t k = set[i] != 0 ? hs_topo_find(t, &s->nodes[i].id) : 0;
            if (set[i] != 0 &&
                (k == HS_TOPO_NONE || !hs_tags_have(hs_topo_tags(&t->nodes[k]), &tag)))
                return false;
        }
    }
    return true;
}

/* own_tags.c - the local node's tags and its drain in nodes.conf.
 *
 * Tags are two percent-encoded pairs of the vars line, where Redis and Valkey skip
 * unknown names. One pair holds the tags in effect, except those from Consul's node_meta, because
 * each start reads those from their files. The other pair holds the configured tags, so that the
 * next start can distinguish an edit of the configuration from a change by HEARSAY TAG.
 */
#include "store_int.h"

#include <stdio.h>
#include <string.h>

static const char tags_name[] = "hearsayTags", configured_name[] = "hearsayConfiguredTags";

const char **nodesconf_tags_var(struct nodesconf *p, const struct hs_arg *name)
{
    if (strcmp(name->p, tags_name) == 0)
        return &p->own_tags;
    return strcmp(name->p, configured_name) == 0 ? &p->t->configured_tags : NULL;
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

static size_t put_var(char *to, const char *name, const char *tags)
{
    if (tags == NULL || tags[0] == '\0')
        return 0;
    size_t n = (size_t)snprintf(to, NODESCONF_TAGS_MAX / 3, " %s ", name);
    return n + hs_percent_encode(tags, to + n, NODESCONF_TAGS_MAX / 3 - n);
}

size_t nodesconf_tags_text(char to[NODESCONF_TAGS_MAX], const struct hs_topo *t)
{
    char own[HS_TAGS_SIZE];
    snprintf(own, sizeof(own), "%s", t->nodes_n > 0 ? hs_topo_tags(&t->nodes[0]) : "");
    hs_tags_drop_all(own, t->defaults.tags);
    size_t n = put_var(to, tags_name, own);
    if (t->nodes_n > 0 && t->nodes[0].is_drained)
        n += put_var(to + n, NODESCONF_DRAINED, "1");
    return n + put_var(to + n, configured_name, t->configured_tags);
}

void hs_store_set_configured_tags(struct hs_store *s, const char *configured)
{
    pthread_mutex_lock(&s->lock);
    snprintf(s->configured_tags, sizeof(s->configured_tags), "%s", configured);
    pthread_mutex_unlock(&s->lock);
}

void hs_store_configure_tags(struct hs_store *s, struct hs_topo *boot, const char *configured)
{
    const char *before = boot->configured_tags != NULL ? boot->configured_tags : "";
    hs_store_set_configured_tags(s, configured);
    snprintf(s->boot_tags, sizeof(s->boot_tags), "%s", hs_topo_tags(&boot->nodes[0]));
    enum hs_tags_err err = hs_tags_follow(s->boot_tags, before, configured);
    if (err != HS_TAGS_OK)
        hs_log(HS_LOG_WARNING,
               "The changes of HEARSAY TAG in %s are dropped in favour of cluster-announce-tag, "
               "because %s.",
               s->file.path, hs_tags_err_text(err));
    boot->nodes[0].tags = err == HS_TAGS_OK ? s->boot_tags : s->configured_tags;
}

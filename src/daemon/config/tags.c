/* tags.c - applies the edits of the `tag` lines and the default tags, at the start and on SIGHUP.
 *
 * A plug-in reads the default tags from Consul's node_meta.
 */
#include "daemon_int.h"

static const char STALLED[] = "the owner thread is stalled";

/* The tags of `tags` that `others` lacks: with any value, or with the same value. */
static void subtract(char out[HS_TAGS_SIZE], const char *tags, const char *others, bool by_key)
{
    struct hs_tag tag, other;
    out[0] = '\0';
    while (hs_tags_next(&tags, &tag))
        if (by_key ? !hs_tags_find(others, tag.key, tag.key_n, &other)
                   : !hs_tags_have(others, &tag))
            hs_tags_put(out, &tag); /* a subset always fits */
}

/* The owner borrows the text. It has finished with one order when it accepts the next, so two
 * buffers are enough. */
static bool order_tags(struct daemon *d, enum hs_cmd_type type, const char tags[HS_TAGS_SIZE])
{
    char *lent = memcpy(d->ordered_tags[d->tag_orders_n % 2], tags, strlen(tags) + 1);
    bool is_ordered = daemon_order(d, &(struct hs_cmd){.type = type, .tags = lent});
    d->tag_orders_n += is_ordered;
    return is_ordered;
}

/* As at a start, only the edits are applied, so other changes by HEARSAY TAG stay. `tags` begins
 * as the tags in effect, without the defaults. Returns NULL, or why the edits were not applied. */
static const char *apply_lines(struct daemon *d, char tags[HS_TAGS_SIZE], const char *lines)
{
    char removed[HS_TAGS_SIZE], changed[HS_TAGS_SIZE];
    subtract(removed, d->configured_tags, lines, true);
    subtract(changed, lines, d->configured_tags, false);
    if (removed[0] == '\0' && changed[0] == '\0')
        return NULL;
    enum hs_tags_err err = hs_tags_follow(tags, d->configured_tags, lines);
    if (err != HS_TAGS_OK)
        return hs_tags_err_text(err);
    if ((removed[0] != '\0' && !order_tags(d, HS_CMD_TAGS_DEL, removed)) ||
        (changed[0] != '\0' && !order_tags(d, HS_CMD_TAGS_SET, changed)))
        return STALLED;
    memcpy(d->configured_tags, lines, HS_TAGS_SIZE);
    hs_store_set_configured_tags(d->store, lines);
    hs_log(HS_LOG_NOTICE, "Reloaded the tags; this node has %zu.", hs_tags_count(tags));
    return NULL;
}

/* Unchanged defaults are offered again, because a deletion of their keys has withdrawn them. */
static const char *apply_defaults(struct daemon *d)
{
    bool has_defaults = d->server.tags[0] != '\0';
    if ((has_defaults || d->has_default_tags) &&
        !order_tags(d, HS_CMD_DEFAULT_TAGS, d->server.tags))
        return STALLED;
    d->has_default_tags = has_defaults;
    return NULL;
}

void daemon_reload_tags(struct daemon *d, const char *lines, struct hs_status_reload *outcome)
{
    char tags[HS_TAGS_SIZE];
    uint32_t reader = daemon_reader(d, READER_MAIN);
    const struct hs_published *view = hs_snapshot_begin(d->snapshot, reader);
    subtract(tags, hs_topo_tags(&view->topo->nodes[0]), view->topo->defaults.tags, true);
    hs_snapshot_end(d->snapshot, reader);
    const char *why = apply_lines(d, tags, lines);
    if (why == NULL)
        why = apply_defaults(d);
    if (why != NULL)
        hs_server_reload_failed(outcome, "The reload of the tags is incomplete", why);
}

void daemon_configure_tags(struct daemon *d)
{
    memcpy(d->configured_tags, d->conf.announce_tags, HS_TAGS_SIZE);
    hs_store_configure_tags(d->store, d->boot, d->configured_tags);
    memcpy(d->boot->defaults.tags, d->server.tags, HS_TAGS_SIZE);
    d->has_default_tags = d->server.tags[0] != '\0';
}

/* tags.c - applies the edits of the configured tags, at the start and on SIGHUP.
 *
 * The configured tags are the `tag` lines and the default tags, which a plug-in reads from
 * Consul's node_meta. The removal of a configured tag deletes its key, and so does a start of a
 * release that lacks node_meta. A default therefore counts as configured only while no tag of
 * HEARSAY TAG has its key.
 */
#include "daemon_int.h"

#include <stdio.h>

struct choice {
    char configured[HS_TAGS_SIZE];
    char defaults[HS_TAGS_SIZE]; /* a subset */
};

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
 * as the tags in effect. Returns NULL, or why the edits were not applied. */
static const char *apply_tags(struct daemon *d, char tags[HS_TAGS_SIZE], const struct choice *c)
{
    char removed[HS_TAGS_SIZE], changed[HS_TAGS_SIZE];
    subtract(removed, d->configured_tags, c->configured, true);
    subtract(changed, c->configured, d->configured_tags, false);
    enum hs_tags_err err = hs_tags_follow(tags, d->configured_tags, c->configured);
    if (err != HS_TAGS_OK)
        return hs_tags_err_text(err);
    /* First, because the save after an order would take an edited default for a command's tag. */
    hs_store_set_configured_tags(d->store, c->configured, c->defaults);
    if ((removed[0] != '\0' && !order_tags(d, HS_CMD_TAGS_DEL, removed)) ||
        (changed[0] != '\0' && !order_tags(d, HS_CMD_TAGS_SET, changed))) {
        hs_store_set_configured_tags(d->store, d->configured_tags, d->default_tags);
        return "the owner thread is stalled";
    }
    if (removed[0] != '\0' || changed[0] != '\0')
        hs_log(HS_LOG_NOTICE, "Reloaded the tags; this node has %zu.", hs_tags_count(tags));
    return NULL;
}

/* Adds each default whose key and room are free among `tags`. */
static void add_new_defaults(struct choice *c, const char *defaults, char tags[HS_TAGS_SIZE])
{
    struct hs_tag tag, found;
    while (hs_tags_next(&defaults, &tag)) {
        if (!hs_tags_find(tags, tag.key, tag.key_n, &found) &&
            hs_tags_put(tags, &tag) == HS_TAGS_OK && hs_tags_put(c->configured, &tag) == HS_TAGS_OK)
            hs_tags_put(c->defaults, &tag);
        else if (!hs_tags_have(tags, &tag))
            hs_log(HS_LOG_WARNING,
                   "The node_meta '%.*s' is not served, because a tag of HEARSAY TAG has "
                   "its key or its room.",
                   (int)tag.key_n, tag.key);
    }
}

/* `now` are the tags in effect, and `before` is what was configured for them. */
static enum hs_tags_err choose(struct choice *c, const struct daemon *d, const char *lines,
                               const char *now, const char *before)
{
    char offered[HS_TAGS_SIZE], fresh[HS_TAGS_SIZE], tags[HS_TAGS_SIZE];
    subtract(offered, d->server.tags, lines, true);
    subtract(fresh, offered, before, true);
    subtract(c->defaults, offered, fresh, true);
    snprintf(c->configured, sizeof(c->configured), "%s", lines);
    enum hs_tags_err err = hs_tags_put_all(c->configured, c->defaults);

    snprintf(tags, sizeof(tags), "%s", now);
    hs_tags_follow(tags, before, c->configured); /* the caller gets the same error */
    add_new_defaults(c, fresh, tags);
    return err;
}

static void adopt(struct daemon *d, const struct choice *c)
{
    memcpy(d->configured_tags, c->configured, HS_TAGS_SIZE);
    memcpy(d->default_tags, c->defaults, HS_TAGS_SIZE);
}

void daemon_reload_tags(struct daemon *d, const char *lines, struct hs_status_reload *outcome)
{
    char tags[HS_TAGS_SIZE];
    struct choice c;
    uint32_t reader = daemon_reader(d, READER_MAIN);
    const struct hs_published *view = hs_snapshot_begin(d->snapshot, reader);
    snprintf(tags, sizeof(tags), "%s", hs_topo_tags(&view->topo->nodes[0]));
    hs_snapshot_end(d->snapshot, reader);
    hs_tags_drop_overridden(d->configured_tags, d->default_tags, tags);
    enum hs_tags_err err = choose(&c, d, lines, tags, d->configured_tags);
    const char *why = err == HS_TAGS_OK ? apply_tags(d, tags, &c) : hs_tags_err_text(err);
    if (why == NULL)
        adopt(d, &c);
    else
        hs_server_reload_failed(outcome, "The tags stay as they are", why);
}

void daemon_configure_tags(struct daemon *d)
{
    const char *before = d->boot->configured_tags != NULL ? d->boot->configured_tags : "";
    struct choice c;
    /* The plug-in has left room for the lines. */
    choose(&c, d, d->conf.announce_tags, hs_topo_tags(&d->boot->nodes[0]), before);
    hs_store_configure_tags(d->store, d->boot, c.configured);
    hs_store_set_configured_tags(d->store, c.configured, c.defaults);
    adopt(d, &c);
}

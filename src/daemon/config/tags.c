/* tags.c - gives the core the two layers of tags that come from files, at the start and on SIGHUP.
 *
 * A plug-in reads the lowest layer from Consul's node_meta.
 */
#include "daemon_int.h"

/* The operator would otherwise see an edit without any effect. */
static void log_overridden(const struct hs_tag_layers *l)
{
    struct hs_tag line, set;
    for (const char *at = l->lines; hs_tags_next(&at, &line);)
        if (hs_tags_find(l->commands, line.key, line.key_n, &set) &&
            !hs_tags_have(l->commands, &line))
            hs_log(HS_LOG_NOTICE, "HEARSAY TAG SET overrides the configured tag '%.*s'.",
                   (int)line.key_n, line.key);
}

/* Returns NULL, or why the tags stay. The owner borrows the layers. It has finished with one order
 * when it accepts the next, so two buffers are enough. */
static const char *order_layers(struct daemon *d, const char *lines)
{
    struct hs_tag_layers *l = &d->ordered_tags[d->tag_orders_n % 2];
    uint32_t reader = daemon_reader(d, READER_MAIN);
    const struct hs_published *view = hs_snapshot_begin(d->snapshot, reader);
    *l = view->topo->tag_layers;
    hs_snapshot_end(d->snapshot, reader);
    bool is_edited = strcmp(l->lines, lines) != 0;
    hs_tag_layers_configure(l, lines, d->server.tags);
    struct hs_tag_sum sum = hs_tag_layers_sum(l);
    if (sum.crowded_lines_n > 0)
        return "the tags of HEARSAY TAG SET leave no room for all 'tag' lines; delete a tag";
    if (!daemon_order(d, &(struct hs_cmd){.type = HS_CMD_FILE_TAGS, .tag_layers = l}))
        return "the owner thread is stalled";
    d->tag_orders_n++;
    if (is_edited) {
        hs_log(HS_LOG_NOTICE, "Reloaded the tags; this node has %zu.", hs_tags_count(sum.all));
        log_overridden(l);
    }
    return NULL;
}

void daemon_reload_tags(struct daemon *d, const char *lines, struct hs_status_reload *outcome)
{
    const char *why = order_layers(d, lines);
    if (why != NULL)
        hs_server_reload_failed(outcome, "The tags stay as they are", why);
}

void daemon_configure_tags(struct daemon *d)
{
    struct hs_tag_layers *l = &d->boot->tag_layers;
    hs_tag_layers_configure(l, d->conf.announce_tags, d->server.tags);
    log_overridden(l);
    uint32_t crowded_n = hs_tag_layers_sum(l).crowded_lines_n;
    if (crowded_n > 0)
        hs_log(HS_LOG_WARNING,
               "The tags of HEARSAY TAG SET leave no room for %u of the 'tag' lines. Delete a tag.",
               (unsigned)crowded_n);
}

/* reload.c - SIGHUP: reopens the log, and reloads the settings, the keys, the tags and the
 * plug-ins.
 *
 * The key files and the configuration succeed or fail independently. The health report shows the
 * outcome until the next reload.
 */
#include "daemon_int.h"

#include <stdio.h>

struct reload {
    struct hs_conf written;
    struct hs_conf_result loaded;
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
static const char *apply_tags(struct daemon *d, char tags[HS_TAGS_SIZE], const char *written)
{
    char removed[HS_TAGS_SIZE], changed[HS_TAGS_SIZE];
    subtract(removed, d->configured_tags, written, true);
    subtract(changed, written, d->configured_tags, false);
    if (removed[0] == '\0' && changed[0] == '\0')
        return NULL;
    enum hs_tags_err err = hs_tags_follow(tags, d->configured_tags, written);
    if (err != HS_TAGS_OK)
        return hs_tags_err_text(err);
    if ((removed[0] != '\0' && !order_tags(d, HS_CMD_TAGS_DEL, removed)) ||
        (changed[0] != '\0' && !order_tags(d, HS_CMD_TAGS_SET, changed)))
        return "the owner thread is stalled";
    memcpy(d->configured_tags, written, HS_TAGS_SIZE);
    hs_store_set_configured_tags(d->store, written);
    hs_log(HS_LOG_NOTICE, "Reloaded the tags; this node has %zu.", hs_tags_count(tags));
    return NULL;
}

static void reload_tags(struct daemon *d, const char *written, struct hs_status_reload *outcome)
{
    char tags[HS_TAGS_SIZE], configured[HS_TAGS_SIZE];
    uint32_t reader = daemon_reader(d, READER_MAIN);
    const struct hs_published *view = hs_snapshot_begin(d->snapshot, reader);
    snprintf(tags, sizeof(tags), "%s", hs_topo_tags(&view->topo->nodes[0]));
    hs_snapshot_end(d->snapshot, reader);
    memcpy(configured, d->server.tags, sizeof(configured));
    enum hs_tags_err err = hs_tags_put_all(configured, written);
    const char *why = err == HS_TAGS_OK ? apply_tags(d, tags, configured) : hs_tags_err_text(err);
    if (why != NULL)
        hs_server_reload_failed(outcome, "The tags stay as they are", why);
}

/* A plug-in's files can have tags, so the tags come last. */
/* A plug-in's new tag counts as applied if it would replace or displace a saved tag. The file of
 * that tag may be older than the saved tag, because 1.10.0 did not read node_meta. */
static void spare_saved_tags(const struct daemon *d, char before[HS_TAGS_SIZE])
{
    char tags[HS_TAGS_SIZE];
    struct hs_tag tag, found;
    snprintf(tags, sizeof(tags), "%s", hs_topo_tags(&d->boot->nodes[0]));
    for (const char *at = d->server.tags; hs_tags_next(&at, &tag);) {
        if (hs_tags_find(before, tag.key, tag.key_n, &found) || hs_tags_have(tags, &tag))
            continue;
        if (!hs_tags_find(tags, tag.key, tag.key_n, &found) &&
            hs_tags_put(tags, &tag) == HS_TAGS_OK)
            continue;
        hs_tags_put(before, &tag);
        hs_log(HS_LOG_WARNING,
               "The node_meta '%.*s' is not served, because a tag of HEARSAY TAG has "
               "its key or its room.",
               (int)tag.key_n, tag.key);
    }
}

void daemon_configure_tags(struct daemon *d)
{
    const char *saved = d->boot->configured_tags;
    char before[HS_TAGS_SIZE];
    snprintf(before, sizeof(before), "%s", saved != NULL ? saved : "");
    spare_saved_tags(d, before);
    memcpy(d->configured_tags, d->server.tags, HS_TAGS_SIZE);
    hs_tags_put_all(d->configured_tags, d->conf.announce_tags); /* the plug-in has left room */
    d->boot->configured_tags = before;
    hs_store_configure_tags(d->store, d->boot, d->configured_tags);
    d->boot->configured_tags = saved;
}

static void reload_plugins(struct daemon *d, const struct hs_conf *written,
                           struct hs_status_reload *outcome)
{
    DAEMON_EACH_PLUGIN (p)
        if (p->reload != NULL)
            p->reload(&d->server, written, outcome);
    reload_tags(d, (written != NULL ? written : &d->conf)->announce_tags, outcome);
}

/* The log already has the warnings of the start. */
static void log_new_warnings(const struct hs_conf_result *old, const struct hs_conf_result *loaded)
{
    for (uint32_t i = 0; i < loaded->warnings_n; i++) {
        bool is_new = true;
        for (uint32_t j = 0; j < old->warnings_n; j++)
            is_new = is_new && strcmp(old->warnings[j], loaded->warnings[i]) != 0;
        if (is_new)
            hs_log(HS_LOG_WARNING, "%s", loaded->warnings[i]);
    }
}

static void apply(struct daemon *d, const struct reload *r, struct hs_status_reload *outcome)
{
    log_new_warnings(&d->loaded, &r->loaded);
    daemon_apply_edits(d, &r->written, &r->loaded, outcome);
    reload_plugins(d, &r->written, outcome);
}

static void reload_configuration(struct daemon *d, struct hs_status_reload *outcome)
{
    if (d->loaded.is_from_pipe)
        hs_log(HS_LOG_WARNING, "The settings stay as they are: the configuration is not a "
                               "regular file, so it cannot be read again.");
    /* Flags cannot have changed, but a plug-in's files can. */
    if (d->loaded.files_n == 0 || d->loaded.is_from_pipe) {
        reload_plugins(d, NULL, outcome);
        return;
    }
    struct reload *r = hs_reserve(sizeof(*r));
    if (r != NULL && hs_conf_reload(&d->started, d->argc, d->argv, &r->written, &r->loaded) &&
        hs_commands_check_renamed(&r->written, &r->loaded))
        apply(d, r, outcome);
    else
        hs_server_reload_failed(outcome, "The settings stay as they are",
                                r != NULL ? r->loaded.why : "out of memory");
    hs_free(r);
}

void daemon_reload(struct daemon *d)
{
    struct hs_status_reload outcome = {0};
    char why[1024];
    hs_log_reopen();
    reload_configuration(d, &outcome); /* first, because it may name other TLS files */
    bool has_new_keys = daemon_reload_keys(d, why, sizeof(why));
    if (!has_new_keys)
        hs_server_reload_failed(&outcome, "TLS keeps its old certificates and keys", why);
    if (!daemon_reload_keyring(d, why, sizeof(why)))
        hs_server_reload_failed(&outcome, "The loaded keys stay in force", why);
    DAEMON_EACH_PLUGIN (p)
        if (p->reload_secrets != NULL)
            p->reload_secrets(&d->server, &outcome);
    hs_status_set_reload(d->status, &outcome);
    if (d->metrics != NULL && has_new_keys)
        hs_http_renew(d->metrics);
}

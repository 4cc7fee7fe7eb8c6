/* edits.c - SIGHUP applies the edits of live directives and users, all of them or none. */
#include "daemon_int.h"

#include <stdio.h>

/* A stalled owner may still borrow the request, so this memory lasts as long as the process. */
struct reloads {
    struct hs_conf running, next;
    struct hs_request request;
};

static void note_change(void *ctx, const char *directive, const char *sentence)
{
    struct hs_status_reload *outcome = ctx;
    size_t n = strlen(outcome->restart_for);
    hs_log(HS_LOG_WARNING, "%s.", sentence);
    if (n + strlen(directive) + 2 < sizeof(outcome->restart_for))
        snprintf(outcome->restart_for + n, sizeof(outcome->restart_for) - n, "%s%s",
                 n > 0 ? ", " : "", directive);
}

/* Logs no values, because some are passwords. */
static void log_changes(const struct reloads *r)
{
    if (strcmp(r->next.users, r->running.users) != 0)
        hs_log(HS_LOG_NOTICE, "Reloaded the users.");
    for (uint32_t i = 0; i < hs_conf_count(); i++)
        if (hs_conf_differs(&r->next, &r->running, i))
            hs_log(HS_LOG_NOTICE, "Reloaded '%s'.", hs_conf_name(i));
}

static bool has_changes(const struct reloads *r)
{
    for (uint32_t i = 0; i < hs_conf_count(); i++)
        if (hs_conf_differs(&r->next, &r->running, i))
            return true;
    return strcmp(r->next.users, r->running.users) != 0;
}

static bool changes_tls(const struct reloads *r)
{
    for (uint32_t i = 0; i < hs_conf_count(); i++)
        if (hs_conf_is_tls(i) && hs_conf_differs(&r->next, &r->running, i))
            return true;
    return false;
}

/* Returns NULL, or why the owner has not adopted the configuration. */
static const char *order(struct daemon *d, struct reloads *r)
{
    hs_owner_order_conf(d->owner, &r->request);
    if (!daemon_await_conf_order(d))
        return "the owner thread is stalled";
    if (r->request.err != HS_CMD_OK)
        return "CONFIG SET has changed the settings at the same time; send SIGHUP again";
    log_changes(r);
    hs_commands_review_clients(d->admin);
    return NULL;
}

static const char *adopt(struct daemon *d, struct reloads *r, char *why, size_t why_n)
{
    bool needs_keys = changes_tls(r) && (d->tls != NULL || r->next.metrics_tls);
    struct hs_tls_keys *keys = needs_keys ? hs_tls_load(&r->next, why, why_n) : NULL;
    const char *fault = needs_keys && keys == NULL ? why : order(d, r);
    if (fault == NULL && keys != NULL && d->tls != NULL)
        daemon_adopt_keys(d->tls, keys, "replaced");
    else
        hs_tls_keys_free(keys);
    return fault;
}

static void take_running(struct daemon *d, struct reloads *r)
{
    uint32_t reader = daemon_reader(d, READER_MAIN);
    const struct hs_published *view = hs_snapshot_begin(d->snapshot, reader);
    hs_conf_copy(&r->running, &view->conf);
    hs_conf_copy(&r->next, &view->conf);
    r->request = (struct hs_request){.kind = HS_REQ_CONF, .conf = &r->next, .conf_n = view->conf_n};
    hs_snapshot_end(d->snapshot, reader);
}

static const char *apply(struct daemon *d, const struct hs_conf_changes *x, char *why, size_t why_n)
{
    struct reloads *r = d->reloads;
    if (!daemon_await_conf_order(d))
        return "the owner thread is stalled";
    take_running(d, r);
    if (!hs_conf_take_edits(x, &r->next, why, why_n))
        return why;
    /* An order makes a concurrent CONFIG SET fail. */
    const char *fault = has_changes(r) ? adopt(d, r, why, why_n) : NULL;
    if (fault == NULL)
        hs_conf_note_read(&d->source, &x->disk->conf, &r->next);
    return fault;
}

void daemon_apply_edits(struct daemon *d, const struct hs_conf_files *disk,
                        struct hs_status_reload *outcome)
{
    char why[HS_WHY_MAX];
    const struct hs_conf_changes x = {.read = &d->source.read,
                                      .disk = disk,
                                      .clients_max = d->conf.maxclients,
                                      .report = note_change,
                                      .ctx = outcome};
    if (d->reloads == NULL)
        d->reloads = hs_reserve(sizeof(*d->reloads));
    const char *fault = d->reloads != NULL ? apply(d, &x, why, sizeof(why)) : "out of memory";
    if (fault != NULL)
        hs_server_reload_failed(outcome, "The settings stay as they are", fault);
}

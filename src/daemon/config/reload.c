/* reload.c - SIGHUP: reopens the log, and reloads the settings, the keys, the tags and the
 * plug-ins.
 *
 * The key files and the configuration succeed or fail independently. The health report shows the
 * outcome until the next reload.
 */
#include "daemon_int.h"

enum { REWRITE_WAIT_S = 5 }; /* a hung disk must not keep this thread from other signals */

/* A plug-in's files can have tags, so the tags come last. */
static void reload_plugins(struct daemon *d, const struct hs_conf *written,
                           struct hs_status_reload *outcome)
{
    DAEMON_EACH_PLUGIN (p)
        if (p->reload != NULL)
            p->reload(&d->server, written, outcome);
    daemon_reload_tags(d, (written != NULL ? written : &d->conf)->announce_tags, outcome);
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

/* Returns NULL, or why the files are unusable. CONFIG REWRITE waits meanwhile: if it came between
 * the reading and the comparison, the values that it replaces would pass for edits. */
static const char *read_and_apply(struct daemon *d, struct hs_conf_files *disk,
                                  struct hs_status_reload *outcome)
{
    if (!hs_store_hold_tasks(d->store, REWRITE_WAIT_S))
        return "CONFIG REWRITE is still writing the file; send SIGHUP again";
    bool is_valid =
        hs_conf_reload(&d->source, disk) && hs_commands_check_renamed(&disk->conf, &disk->loaded);
    if (is_valid) {
        log_new_warnings(&d->loaded, &disk->loaded);
        daemon_apply_edits(d, disk, outcome);
    }
    hs_store_release_tasks(d->store);
    return is_valid ? NULL : disk->loaded.why;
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
    struct hs_conf_files *disk = hs_reserve(sizeof(*disk));
    const char *fault = disk != NULL ? read_and_apply(d, disk, outcome) : "out of memory";
    if (fault == NULL)
        reload_plugins(d, &disk->conf, outcome);
    else
        hs_server_reload_failed(outcome, "The settings stay as they are", fault);
    hs_free(disk);
}

struct hs_status_reload daemon_reload(struct daemon *d)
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
    hs_problem_observe(d->status,
                       (struct hs_observation){.code = HS_HEALTH_RELOAD_FAILED,
                                               .is_seen = outcome.error[0] != '\0'},
                       "the last reload failed: %s", outcome.error);
    hs_problem_observe(d->status,
                       (struct hs_observation){.code = HS_HEALTH_RESTART_NEEDED,
                                               .is_seen = outcome.restart_for[0] != '\0'},
                       "the last reload could not apply these changed directives: %s",
                       outcome.restart_for);
    if (d->metrics != NULL && has_new_keys)
        hs_http_renew(d->metrics);
    return outcome;
}

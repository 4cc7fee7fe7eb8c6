/* log_file.c - chooses and opens the log's destination. */
#include "daemon_int.h"

#include <errno.h>
#include <libgen.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* Returns an exit code. A fleet member also starts on a full or read-only disk. */
static int judge_error(const struct daemon *d, int err)
{
    bool is_disk = err == EROFS || err == ENOSPC || err == EDQUOT;
    if (is_disk && hs_conf_is_fleet(&d->conf))
        return daemon_fail(d, DAEMON_OK,
                           "Cannot open the log file '%s': %s. The log goes to standard output.",
                           d->conf.logfile, strerror(err));
    return daemon_fail(d, DAEMON_REFUSED, "Cannot open the log file '%s': %s. Change 'logfile'.",
                       d->conf.logfile, strerror(err));
}

int daemon_check_log(const struct daemon *d)
{
    char copy[HS_PATH_MAX];
    if (d->conf.logfile[0] == '\0' || access(d->conf.logfile, W_OK) == 0)
        return DAEMON_OK;
    int err = errno;
    memcpy(copy, d->conf.logfile, sizeof(copy));
    if (err == ENOENT && access(dirname(copy), W_OK | X_OK) == 0)
        return DAEMON_OK; /* it would be made */
    return judge_error(d, err);
}

/* The operator did not ask for this file, so a failure does not stop the start. */
static void open_own_log(struct daemon *d)
{
    struct stat st;
    int err = hs_log_open(DAEMON_OWN_LOG);
    if (err != 0) {
        hs_log(HS_LOG_WARNING,
               "Cannot open %s/%s: %s. This node runs without a log. Set 'logfile'.", d->conf.dir,
               DAEMON_OWN_LOG, strerror(-err));
        return;
    }
    d->server.has_logfile = true;
    d->own_log_from = stat(DAEMON_OWN_LOG, &st) == 0 && S_ISREG(st.st_mode) ? st.st_size : -1;
}

int daemon_open_log(struct daemon *d)
{
    const struct hs_conf *c = &d->conf;
    hs_log_set_level(c->loglevel);
    hs_log_set_format(c->log_format);
    int err = hs_log_open(c->logfile);
    if (err != 0 && judge_error(d, -err) != DAEMON_OK)
        return DAEMON_REFUSED;
    d->server.has_logfile = err == 0 && c->logfile[0] != '\0';
    if (c->daemonize && c->logfile[0] == '\0' && !c->syslog_enabled)
        open_own_log(d);
    err = c->syslog_enabled ? hs_log_syslog(c->syslog_ident, c->syslog_facility) : 0;
    if (err != 0)
        hs_log(HS_LOG_WARNING,
               "syslog-enabled is yes, but no syslog daemon listens at /dev/log: %s.",
               strerror(-err));
    return DAEMON_OK;
}

void daemon_show_own_log(const struct daemon *d)
{
    static char text[64 << 10]; /* holds the start-up lines and all configuration warnings */
    FILE *f = d->own_log_from >= 0 ? fopen(DAEMON_OWN_LOG, "re") : NULL;
    if (f == NULL)
        return;
    if (fseeko(f, d->own_log_from, SEEK_SET) == 0)
        fwrite(text, 1, fread(text, 1, sizeof(text), f), stdout);
    fclose(f);
    fflush(stdout);
    fprintf(stderr, "hearsayd: The log continues in %s/%s.\n", d->conf.dir, DAEMON_OWN_LOG);
}

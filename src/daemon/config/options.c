/* options.c - reads the command line, and answers the options that only print. */
#include "daemon_int.h"

#include <stdio.h>
#include <unistd.h>

/* More cores than HS_REACTORS_MAX are left alone, as is a larger io-threads. */
void daemon_count_reactors(struct daemon *d)
{
    cpu_set_t cpus;
    uint32_t n = daemon_cpus(&cpus);
    int64_t millicores = hs_cpu_limit_read("").millicores;
    if (millicores != 0)
        n = (uint32_t)hs_min(n, (millicores + 999) / 1000);
    /* One CPU is the owner's. io-threads of an old redis.conf is a wish, too. */
    d->reactors_n = n > 1 && !d->conf.inline_reactor ? n - 1 : 1;
    if (d->conf.reactors != 0)
        d->reactors_n = d->conf.reactors;
    else if (d->conf.io_threads > 1)
        d->reactors_n = d->conf.io_threads;
    if (d->reactors_n > HS_REACTORS_MAX)
        d->reactors_n = HS_REACTORS_MAX;
}

/* What a start with this configuration would refuse, here and now. A start loads keys
 * too, but once it has a log. */
static int check_start(struct daemon *d)
{
    hs_log_set_level(HS_LOG_NOTHING); /* what is only lowered is valid */
    daemon_count_reactors(d);
    int code = daemon_enter_dir(d);
    if (code == DAEMON_OK)
        code = daemon_check_log(d);
    if (code == DAEMON_OK)
        code = daemon_raise_fd_limit(d);
    if (code == DAEMON_OK)
        code = daemon_load_keyring(d);
    if (code == DAEMON_OK)
        code = daemon_plugins_start(d, HS_START_CHECK);
    return code == DAEMON_OK ? daemon_check_keys(d) : code;
}

static int load(struct daemon *d, int argc, char **argv)
{
    hs_conf_defaults(&d->conf);
    if (hs_conf_load(&d->conf, argc, argv, &d->loaded) != 0) {
        fprintf(stderr, "hearsayd: %s\n", d->loaded.why);
        return DAEMON_BAD_CONF;
    }
    hs_conf_copy(&d->source.read, &d->conf);
    if (d->loaded.mode == HS_CONF_HELP || d->loaded.mode == HS_CONF_VERSION ||
        d->loaded.mode == HS_CONF_RELOAD)
        return DAEMON_OK;
    /* Before the check, which looks into the directory too: for it a directory
     * that is missing is a bad configuration, for a start it is the environment. */
    if (d->loaded.mode == HS_CONF_RUN) {
        int code = daemon_enter_dir(d);
        if (code != DAEMON_OK)
            return code;
    }
    char why[1024];
    if (hs_conf_check(&d->conf, &d->loaded, why, sizeof(why)) != 0) {
        fprintf(stderr, "hearsayd: %s\n", why);
        return DAEMON_BAD_CONF;
    }
    if (d->loaded.mode != HS_CONF_EXPLAIN && !hs_commands_check_renamed(&d->conf, &d->loaded)) {
        fprintf(stderr, "hearsayd: %s\n", d->loaded.why);
        return DAEMON_BAD_CONF;
    }
    hs_commands_check_users(&d->conf, &d->loaded);
    return d->loaded.mode == HS_CONF_CHECK ? check_start(d) : DAEMON_OK;
}

static void tell_valid(const struct hs_conf_result *r)
{
    printf("The configuration is valid.\n");
    if (r->ignored[0] != 0)
        printf("Accepted and ignored, since hearsay keeps no data or has no use for them: %s\n",
               r->ignored);
    for (uint32_t i = 0; i < r->warnings_n; i++)
        fprintf(stderr, "hearsayd: %s\n", r->warnings[i]);
}

bool daemon_options(struct daemon *d, int argc, char **argv, int *code)
{
    *code = load(d, argc, argv);
    if (*code != DAEMON_OK)
        return true;
    ssize_t n = readlink("/proc/self/exe", d->executable, sizeof(d->executable) - 1);
    d->executable[n > 0 ? n : 0] = 0;

    switch (d->loaded.mode) {
    case HS_CONF_RUN:
        return false;
    case HS_CONF_HELP:
        hs_conf_print_help();
        break;
    case HS_CONF_VERSION:
        hs_conf_print_version();
        break;
    case HS_CONF_CHECK:
        tell_valid(&d->loaded);
        break;
    case HS_CONF_RELOAD:
        *code = daemon_ask_for_reload(d->loaded.reload_pid);
        break;
    case HS_CONF_EXPLAIN:
        daemon_count_reactors(d);
        *code = daemon_explain(d) ? DAEMON_OK : DAEMON_REFUSED;
        break;
    }
    /* A full disk or a closed pipe is not a success. */
    if (fflush(stdout) != 0 || ferror(stdout))
        *code = DAEMON_REFUSED;
    return true;
}

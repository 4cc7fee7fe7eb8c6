/* shared_keys.c - loads cluster-key-file at the start and on SIGHUP. */
#include "daemon_int.h"

static void log_keys(const struct daemon *d)
{
    struct hs_key_ids ids = hs_keyring_ids(d->keyring);
    char warning[HS_PATH_MAX + 64];
    struct stat st;
    unsigned n = 0;
    while (n < HS_KEYS_MAX && ids.v[n] != 0)
        n++;
    hs_log(HS_LOG_NOTICE, "Loaded %u key%s from %s. This node connects with the key %08x.", n,
           n == 1 ? "" : "s", d->conf.key_file, ids.v[0]);
    if (stat(d->conf.key_file, &st) != 0 || (st.st_mode & S_IROTH) == 0)
        return;
    snprintf(warning, sizeof(warning), "Every local user can read %s. Run chmod o-r on the file.",
             d->conf.key_file);
    if (d->loaded.mode == HS_CONF_CHECK)
        fprintf(stderr, "hearsayd: %s\n", warning);
    else
        hs_log(HS_LOG_WARNING, "%s", warning);
}

int daemon_load_keyring(struct daemon *d)
{
    char why[1024];
    if (!hs_conf_has_key(&d->conf))
        return DAEMON_OK;
    d->keyring = hs_keyring_create();
    if (d->keyring == NULL)
        return daemon_fail(d, DAEMON_REFUSED,
                           "OpenSSL cannot set up TLS 1.3 for cluster-key-file.");
    if (!hs_keyring_load(d->keyring, d->conf.key_file, why, sizeof(why)))
        return daemon_fail(d, DAEMON_BAD_CONF, "%s.", why);
    log_keys(d);
    return DAEMON_OK;
}

void daemon_announce_keys(struct daemon *d)
{
    if (d->keyring != NULL &&
        !daemon_order(d, &(struct hs_cmd){.type = HS_CMD_KEYS, .keys = hs_keyring_ids(d->keyring)}))
        hs_log(HS_LOG_WARNING, "The owner thread is stalled, so the members have not learned which "
                               "keys this node has. Send SIGHUP again.");
}

bool daemon_reload_keyring(struct daemon *d, char *why, size_t why_n)
{
    if (d->keyring == NULL)
        return true;
    if (!hs_keyring_load(d->keyring, d->conf.key_file, why, why_n))
        return false;
    log_keys(d);
    daemon_announce_keys(d);
    for (uint32_t r = 0; r < d->reactors_n; r++)
        hs_net_wake(d->net, r);
    return true;
}

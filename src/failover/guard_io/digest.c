/* digest.c - every setting counts as a difference, unless the list below exempts it. */
#include "guard_io_int.h"

#include "hearsay/buffer.h"

#include <fnmatch.h>
#include <stdio.h>

static bool is_local(const char *name)
{
    static const char *const patterns[] = {
        /* The host. */
        "port", "tls-port", "cluster-port", "rdma-port", "bind", "rdma-bind", "bind-source-addr",
        "*-announce-*", "availability-zone", "dir", "dbfilename", "append*name", "pidfile",
        "aclfile", "cluster-config-file", "unixsocket*", "tls-*-file*", "tls-ca-cert-dir",
        "*cpulist", "proc-title-template", "preload-file", "backupdirname",
        /* The role. */
        "replicaof", "slaveof", "*replica-priority", "slave-priority", "cluster-*-no-failover",
        "repl-diskless-sync-delay",
        /* Logs. */
        "logfile", "loglevel", "log-*", "syslog-*", "slowlog-*", "commandlog-*", "acllog-*",
        "latency-*", "crash-log-enabled", "hide-user-data-from-log", "always-show-logo"};
    for (size_t i = 0; i < sizeof(patterns) / sizeof(patterns[0]); i++)
        if (fnmatch(patterns[i], name, 0) == 0)
            return true;
    return false;
}

uint64_t guard_io_hash_pair(struct hs_arg name, struct hs_arg value)
{
    uint64_t h = (hs_hash(name.p, name.n) | 1) * hs_hash(value.p, value.n);
    return (h ^ h >> 32) * UINT64_C(0x9e3779b97f4a7c15); /* spreads the bits */
}

uint64_t guard_io_digest(struct setting table[SETTINGS_MAX], uint32_t values[SETTINGS_MAX],
                         struct hs_arg name, struct hs_arg value)
{
    uint64_t term = guard_io_hash_pair(name, value), at = hs_hash(name.p, name.n);
    for (uint32_t i = 0; i < SETTINGS_MAX && name.n > 0 && name.n < sizeof(table->name); i++) {
        struct setting *s = &table[(at + i) % SETTINGS_MAX];
        if (s->name[0] == '\0') {
            memcpy(s->name, name.p, name.n);
            s->name[name.n] = '\0';
            s->is_local = is_local(s->name);
        } else if (!hs_text_is(name, s->name)) {
            continue;
        }
        /* An endpoint names the host, but clients fail if the replica has none of that kind. */
        bool is_unset = (value.n == 0 || hs_text_is(value, "0")) &&
                        (hs_text_is(name, "port") || hs_text_is(name, "tls-port") ||
                         hs_text_is(name, "cluster-announce-hostname"));
        term = s->is_local && !is_unset ? 0 : term;
        values[s - table] = (uint32_t)(term >> 32);
        break;
    }
    return term;
}

void hs_guard_io_difference(const struct hs_guard_io *p, hs_ix master,
                            const struct hs_guard_forecast *f, char out[HS_GUARD_IO_DIFFERENCE_LEN])
{
    struct hs_buffer text = hs_buffer_fixed(out, HS_GUARD_IO_DIFFERENCE_LEN);
    hs_buffer_puts(&text, f->difference);
    if (strcmp(f->difference, "settings") != 0 || !p->servers[master].has_settings ||
        !p->servers[f->replica].has_settings)
        return;
    for (uint32_t i = 0; i < SETTINGS_MAX; i++)
        if (p->lanes[master].values[i] != p->lanes[f->replica].values[i])
            hs_buffer_printf(&text, "%c %s", text.n > strlen(f->difference) ? ',' : ':',
                             p->setting_names[i].name);
    if (text.failed)
        memcpy(out + text.max - sizeof("..."), "...", sizeof("..."));
}

/* privileges.c - drops the process's privileges after its start. */
#include "daemon_int.h"

#include <errno.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>

/* Keys, and passwords of ours or of the servers that a guard speaks to. */
static bool has_secrets(const struct hs_conf *c)
{
    return hs_conf_has_tls(c) || hs_conf_has_key(c) || c->metrics_tls ||
           c->requirepass[0] != '\0' || c->guard_auth_pass[0] != '\0' ||
           c->metrics_password[0] != '\0' || c->users[0] != '\0' || c->consul_token_file[0] != '\0';
}

/* The limit alone would not do: the kernel does not apply it to a core that it
 * pipes to a program. Being undumpable also keeps other processes of this user
 * from reading our memory. */
static bool forbid_dumps(void)
{
    struct rlimit none = {0, 0};
    return setrlimit(RLIMIT_CORE, &none) == 0 && prctl(PR_SET_DUMPABLE, 0, 0, 0, 0) == 0;
}

void daemon_drop_privileges(const struct daemon *d)
{
    if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0)
        hs_log(HS_LOG_WARNING, "Cannot set no_new_privs: %s.", strerror(errno));
    if (has_secrets(&d->conf) && !forbid_dumps())
        hs_log(HS_LOG_WARNING,
               "Cannot disable core dumps: %s. A crash would write keys and passwords to disk.",
               strerror(errno));
}

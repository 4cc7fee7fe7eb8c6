/* restrictions.c - ignored directives that restrict access, of Redis, Valkey, Serf and Consul.
 *
 * A node must not be more open than its file says. Such a directive therefore stops the start,
 * unless hearsayd's own directives give the same protection.
 */
#include "conf_int.h"

#include <fnmatch.h>
#include <string.h>
#include <strings.h>

enum need { SECURE_BUS, PASSWORD, BIND, NEAR_CLIENTS, BUS_ALLOW, NEEDS };

static const struct {
    const char *names;
    enum need need;
} restrictions[] = {
    {"cluster-bus-port-protected-mode", SECURE_BUS},
    {"encrypt", SECURE_BUS},
    {"encrypt[-_]key", SECURE_BUS},
    {"encrypt[-_]verify*", SECURE_BUS},
    {"keyring[-_]file", SECURE_BUS},
    {"verify[-_]incoming*", SECURE_BUS},
    {"verify[-_]outgoing", SECURE_BUS},
    {"verify[-_]server[-_]hostname", SECURE_BUS},
    {"rpc[-_]auth", PASSWORD},
    {"acl[-_]default[-_]policy", PASSWORD},
    {"bind[-_]addr", BIND},
    {"client[-_]addr", NEAR_CLIENTS},
    {"rpc[-_]addr", NEAR_CLIENTS},
    {"serf[-_]lan[-_]allowed[-_]cidrs", BUS_ALLOW},
};
_Static_assert(sizeof(restrictions) / sizeof(restrictions[0]) == HS_CONF_NEEDS_MAX,
               "the result has a place for each directive");

static const char *const remedies[NEEDS] = {
    [SECURE_BUS] = ("the bus would be open. Set cluster-key-file (see 'hearsayctl keygen') or "
                    "tls-cluster"),
    [PASSWORD] = "clients would need no password. Set requirepass",
    [BIND] = "this node would listen on all addresses. Set bind",
    [NEAR_CLIENTS] = "the client port would serve all addresses. Set client-allow or bind",
    [BUS_ALLOW] = "the bus would admit other networks. Set bus-allow",
};

/* The commands that show or change this node. Data commands do nothing here. */
static const char *const own_commands[] = {
    "acl",      "client",  "cluster",  "config",     "debug",     "hearsay",
    "info",     "latency", "publish",  "psubscribe", "pubsub",    "role",
    "shutdown", "slowlog", "spublish", "ssubscribe", "subscribe",
};
_Static_assert(sizeof(own_commands) / sizeof(own_commands[0]) == HS_CONF_RENAMED_MAX,
               "the result has a place for each command");

/* Also as the last word of HCL's "= false". */
static bool restricts_nothing(const char *value)
{
    static const char *const values[] = {"", "no", "false", "allow", "0.0.0.0", "::", "[::]"};
    value += strncmp(value, "= ", 2) == 0 ? 2 : 0;
    for (size_t i = 0; i < sizeof(values) / sizeof(values[0]); i++)
        if (strcasecmp(value, values[i]) == 0)
            return true;
    return false;
}

static void note(struct hs_conf_restriction *to, const struct conf_loader *l, const char *name)
{
    snprintf(to->name, sizeof(to->name), "%.*s", (int)sizeof(to->name) - 1, name);
    to->at = (struct hs_conf_place){l->file, l->line, true};
}

void conf_note_restriction(struct conf_loader *l, const char *name, const char *value)
{
    size_t n = strcspn(value, " ");
    for (size_t i = 0; i < HS_CONF_RENAMED_MAX && strcmp(name, "rename-command") == 0; i++)
        if (strlen(own_commands[i]) == n && strncasecmp(own_commands[i], value, n) == 0)
            note(&l->r->renamed[i], l, own_commands[i]);
    for (size_t i = 0; i < HS_CONF_NEEDS_MAX; i++) {
        if (fnmatch(restrictions[i].names, name, 0) != 0)
            continue;
        note(&l->r->needs[i], l, name);
        l->r->needs[i].at.is_set = !restricts_nothing(value); /* the last line wins */
    }
}

bool conf_needs_login(const struct hs_conf *c)
{
    struct hs_user u;
    hs_user_get(c, "default", 7, &u);
    return !u.is_on || strstr(u.part[HS_USER_FLAGS], "nopass") == NULL;
}

bool conf_check_restrictions(const struct conf_loader *l)
{
    char why[512];
    const bool is_met[NEEDS] = {
        [SECURE_BUS] = l->c->tls_cluster || hs_conf_has_key(l->c),
        [PASSWORD] = conf_needs_login(l->c),
        [BIND] = hs_conf_was_set(l->r, "bind"),
        [NEAR_CLIENTS] = hs_conf_was_set(l->r, "bind") || !l->c->client_allow.automatic ||
                         (l->c->protected_mode && !conf_needs_login(l->c)),
        [BUS_ALLOW] = !l->c->bus_allow.automatic,
    };
    for (int i = 0; i < HS_CONF_NEEDS_MAX; i++) {
        const struct hs_conf_restriction *need = &l->r->needs[i];
        if (!need->at.is_set || is_met[restrictions[i].need])
            continue;
        snprintf(why, sizeof(why), "'%s' has no effect here, so %s, or remove '%s'", need->name,
                 remedies[restrictions[i].need], need->name);
        return hs_conf_refuse(l->r, &need->at, why);
    }
    if (l->r->login_mark.is_set && !is_met[PASSWORD])
        return hs_conf_refuse(l->r, &l->r->login_mark,
                              "CONFIG REWRITE left the password out of this file, so clients would "
                              "need none. Give the password as before, or remove this comment");
    return true;
}

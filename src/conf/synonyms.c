/* synonyms.c - the directive that somebody wants who writes another product's name for it.
 *
 * Spelling cannot connect 'retry-join' with 'join'. An unknown name with a hyphen may be a newer
 * server's, and never stops a start. A fleet member without seeds or without a key therefore keeps
 * such a name, for its health report.
 */
#include "conf_int.h"

#include <fnmatch.h>
#include <stdio.h>

static const char JOIN[] = "join", KEY_FILE[] = "cluster-key-file";

/* The first match counts. */
static const struct {
    const char *names, *directive;
} synonyms[] = {
    {"*join*", JOIN},        {"*seed*", JOIN},
    {"*peers", JOIN},        {"*encrypt*", KEY_FILE},
    {"*keyring*", KEY_FILE}, {"tls*", NULL},
    {"*key", KEY_FILE},      {"*key*file", KEY_FILE},
    {"*secret*", KEY_FILE},  {"zone", "availability-zone"},
    {"node", "name"},        {"node[-_]name", "name"},
    {"data[-_]dir", "dir"},  {"advertise*", "cluster-announce-ip"},
    {"datacenter", "fleet"}, {"password", "requirepass"},
};

const char *conf_synonym(const char *name)
{
    for (size_t i = 0; i < sizeof(synonyms) / sizeof(synonyms[0]); i++)
        if (fnmatch(synonyms[i].names, name, 0) == 0)
            return synonyms[i].directive;
    return NULL;
}

bool conf_may_be_key(const char *name)
{
    return conf_synonym(name) == KEY_FILE;
}

void conf_keep_synonym(struct hs_conf *c, const char *name)
{
    const char *directive = conf_synonym(name);

    if (directive == JOIN || directive == KEY_FILE)
        snprintf(directive == JOIN ? c->ignored_join : c->ignored_key, HS_IGNORED_NAME_SIZE, "%.*s",
                 HS_IGNORED_NAME_SIZE - 1, name);
}

void conf_settle_synonyms(struct hs_conf *c)
{
    if (!hs_conf_is_fleet(c) || c->join_n > 0)
        c->ignored_join[0] = '\0';
    if (!hs_conf_is_fleet(c) || hs_conf_has_key(c) || c->tls_cluster)
        c->ignored_key[0] = '\0';
}

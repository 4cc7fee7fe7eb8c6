/* secrets.c - which directives have a secret value, and where its owner has put it. */
#include "conf_int.h"

#include <ctype.h>
#include <string.h>

enum { MAIN_FILE = 1 }; /* in hs_conf_result.files */

bool conf_is_secret(const struct conf_row *row)
{
    return row->off == offsetof(struct hs_conf, requirepass) ||
           row->off == offsetof(struct hs_conf, tls_key_file_pass) ||
           row->off == offsetof(struct hs_conf, tls_client_key_file_pass) ||
           row->off == offsetof(struct hs_conf, guard_auth_pass) ||
           row->off == offsetof(struct hs_conf, metrics_password);
}

/* ---- the command line ---- */

/* An ignored or unknown directive may have a secret of a server, or of another product. */
static bool has_secret_value(const char *name)
{
    uint32_t i = hs_conf_find(name, strlen(name));
    if (i != HS_NIL)
        return conf_is_secret(&conf_table[i]);
    return conf_may_be_secret(name) || conf_may_be_key(name) || strstr(name, "token") != NULL ||
           strcmp(name, "rename-command") == 0;
}

void hs_conf_hide_secrets(int argc, char **argv)
{
    char name[HS_IGNORED_NAME_SIZE] = "";
    for (int i = 1; i < argc; i++) {
        const char *value = argv[i];
        if (strncmp(value, "--", 2) == 0) {
            size_t n = strcspn(value + 2, "= \t");
            snprintf(name, sizeof(name), "%.*s", (int)n, value + 2);
            for (char *p = name; *p != '\0'; p++)
                *p = (char)tolower((unsigned char)*p);
            value += 2 + n + (value[2 + n] != '\0');
        }
        if (has_secret_value(name))
            hs_arguments_hide(value);
        else if (strcmp(name, "service") == 0 && strchr(value, '?') != NULL)
            hs_arguments_hide(strchr(value, '?') + 1); /* a check's query may have a token */
    }
}

/* ---- CONFIG REWRITE ---- */

static enum conf_home home_of(const struct hs_conf_place *at, bool is_changed)
{
    if (!at->is_set || at->file == MAIN_FILE)
        return CONF_HOME_HERE;
    if (!is_changed)
        return CONF_HOME_ELSEWHERE;
    return at->line == 0 ? CONF_HOME_HERE : CONF_HOME_STALE;
}

enum conf_home conf_home_of_row(const struct hs_conf *c, uint32_t i)
{
    const struct conf_row *row = &conf_table[i];
    if (c->start.conf == NULL || !conf_is_secret(row))
        return CONF_HOME_HERE;
    const char *now = (const char *)c + row->off, *then = (const char *)c->start.conf + row->off;
    enum conf_home home = home_of(&c->start.loaded->places[i], strcmp(now, then) != 0);
    return home == CONF_HOME_STALE && now[0] == '\0' ? CONF_HOME_HERE : home;
}

const struct hs_conf_place *conf_place_of_user(const struct hs_conf *c, const char *line)
{
    size_t n = strcspn(line, " ");
    if (c->start.conf == NULL || hs_conf_user(c->start.conf, line, n) == NULL)
        return NULL;
    return &c->start.loaded->users[conf_user_ix(c->start.conf, line, n)];
}

enum conf_home conf_home_of_user(const struct hs_conf *c, const char *line)
{
    const struct hs_conf_place *at = conf_place_of_user(c, line);
    if (at == NULL)
        return CONF_HOME_HERE;
    enum conf_home home = home_of(at, !conf_has_user(c->start.conf, line));
    bool has_password = memmem(line, strcspn(line, "\n"), " #", 2) != NULL;
    return home == CONF_HOME_STALE && !has_password ? CONF_HOME_HERE : home;
}

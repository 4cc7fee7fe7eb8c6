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

static bool is_in_other_file(const struct hs_conf_place *at)
{
    return at->line != 0 && at->file != MAIN_FILE;
}

/* The default user's line and requirepass hold the same password, so each one that no file has
 * belongs with the other. */
const struct hs_conf_place *conf_place_of_user(const struct hs_conf_files *disk, const char *line)
{
    static const struct hs_conf_place nowhere;
    size_t n = strcspn(line, " ");
    if (hs_conf_user(&disk->conf, line, n) != NULL)
        return &disk->loaded.users[conf_user_ix(&disk->conf, line, n)];
    if (strncmp(line, "default ", strlen("default ")) == 0)
        return &disk->loaded.places[hs_conf_find("requirepass", strlen("requirepass"))];
    return &nowhere;
}

enum conf_home conf_home_of_row(const struct hs_conf *c, const struct hs_conf_files *disk,
                                uint32_t i)
{
    const struct conf_row *row = &conf_table[i];
    const struct hs_conf_place *at = &disk->loaded.places[i];
    if (!conf_is_secret(row))
        return CONF_HOME_HERE;
    if (row->off == offsetof(struct hs_conf, requirepass) && !at->is_set &&
        is_in_other_file(conf_place_of_user(disk, "default ")))
        return CONF_HOME_ELSEWHERE;
    enum conf_home home = home_of(at, conf_differs(c, &disk->conf, row));
    return home == CONF_HOME_STALE && ((const char *)c)[row->off] == '\0' ? CONF_HOME_HERE : home;
}

enum conf_home conf_home_of_user(const struct hs_conf_files *disk, const char *line)
{
    enum conf_home home =
        home_of(conf_place_of_user(disk, line), !conf_has_user(&disk->conf, line));
    bool has_password = memmem(line, strcspn(line, "\n"), " #", 2) != NULL;
    return home == CONF_HOME_STALE && !has_password ? CONF_HOME_HERE : home;
}

/* reload.c - applies the edits of the files to the running configuration, or lets them wait.
 *
 * Only edits apply, so a value from CONFIG SET stays until the file changes that directive.
 * Messages name directives but never their values, which may be passwords.
 */
#include "conf_int.h"

bool hs_conf_reload(const struct hs_conf_source *s, struct hs_conf_files *disk)
{
    struct hs_conf_result *r = &disk->loaded;
    return hs_conf_read(s, disk) && conf_check_again(&disk->conf, r, r->why, sizeof(r->why)) == 0;
}

static void report(const struct hs_conf_changes *x, const char *name,
                   const struct hs_conf_place *at)
{
    char text[HS_CONF_WARNING_LEN];
    int n = at->file == 0
                ? 0
                : snprintf(text, sizeof(text), "%s:%u: ", x->disk->loaded.files[at->file - 1],
                           (unsigned)at->line);
    snprintf(text + n, sizeof(text) - (size_t)n, "'%s' %s, which needs a restart", name,
             at->is_set ? "has changed" : "is no longer set");
    x->report(x->ctx, name, text);
}

static bool has_edit_of(const struct hs_conf_changes *x, const char *name)
{
    return hs_conf_differs(&x->disk->conf, x->read, hs_conf_find(name, strlen(name)));
}

/* A file is safe only as a whole. While an edit of these barriers awaits a restart, a live edit
 * that relies on the new barrier could open the running node. */
static bool awaits_barrier(const struct hs_conf_changes *x)
{
    return has_edit_of(x, "bind") || has_edit_of(x, "cluster-key-file") ||
           has_edit_of(x, "tls-cluster");
}

static bool grants_access(const struct conf_row *row)
{
    return row->off == offsetof(struct hs_conf, protected_mode) ||
           row->off == offsetof(struct hs_conf, requirepass) ||
           row->off == offsetof(struct hs_conf, client_allow) ||
           row->off == offsetof(struct hs_conf, bus_allow);
}

static bool may_restrict(const struct conf_row *row)
{
    return grants_access(row) || strcmp(row->name, "guard-auth-networks") == 0 ||
           strncmp(row->name, "tls-", strlen("tls-")) == 0;
}

/* The client tables are sized at the start, and so are a guard's threads. A missing line opens
 * nothing, because its file may be incomplete for a moment. */
static bool needs_restart(const struct hs_conf_changes *x, const struct conf_row *row,
                          const struct hs_conf *running)
{
    if (may_restrict(row) && !x->disk->loaded.places[row - conf_table].is_set)
        return true;
    if (row->off == offsetof(struct hs_conf, maxclients))
        return x->disk->conf.maxclients > x->clients_max;
    if (row->off == offsetof(struct hs_conf, guard))
        return x->disk->conf.guard == HS_GUARD_NO || running->guard == HS_GUARD_NO;
    return !row->live || (grants_access(row) && awaits_barrier(x));
}

static bool has_default_line(const struct hs_conf *c)
{
    return hs_conf_user(c, "default", strlen("default")) != NULL;
}

/* As at a start, requirepass does not change a default user that has a line. */
static bool take_row(const struct hs_conf *disk, struct hs_conf *next, uint32_t i, char *why,
                     size_t why_n)
{
    char value[CONF_VALUE_MAX];
    if (conf_table[i].off == offsetof(struct hs_conf, requirepass) && has_default_line(disk)) {
        conf_copy_row(next, disk, &conf_table[i]);
        return true;
    }
    return hs_conf_set(next, i, value, hs_conf_get(disk, i, value, sizeof(value)), why, why_n) == 0;
}

/* A default user that needs no login may appear without any edit of its line: it is in the ACL
 * file, and the `user` line that overrode it is missing. */
static bool users_need_restart(const struct hs_conf_changes *x, const struct conf_sides *s)
{
    return awaits_barrier(x) || has_edit_of(x, "aclfile") ||
           (has_default_line(s->disk) && conf_is_user_edited(s, "default ") &&
            conf_needs_login(s->running) && !conf_needs_login(s->disk));
}

/* Without a line, the default user may do anything. */
static bool is_live_edit(const struct conf_sides *s, const char *line)
{
    return conf_is_user_edited(s, line) &&
           (strncmp(line, "default ", strlen("default ")) != 0 || has_default_line(s->disk));
}

bool hs_conf_take_edits(const struct hs_conf_changes *x, struct hs_conf *next, char *why,
                        size_t why_n)
{
    const struct conf_sides s = {x->read, &x->disk->conf, next};
    for (uint32_t i = 0; i < conf_table_n; i++) {
        const struct conf_row *row = &conf_table[i];
        if (!conf_is_edited(&s, row))
            continue;
        if (needs_restart(x, row, next))
            report(x, row->name, &x->disk->loaded.places[i]);
        else if (!take_row(s.disk, next, i, why, why_n))
            return false;
    }
    const char *fault = users_need_restart(x, &s) ? NULL : conf_copy_users(next, &s, is_live_edit);
    if (fault != NULL) {
        snprintf(why, why_n, "%s", fault);
        return false;
    }
    if (conf_find_user(&s, is_live_edit) != NULL)
        report(x, "user", &(struct hs_conf_place){.is_set = true});
    else if (conf_is_user_edited(&s, "default "))
        report(x, "user default", &(struct hs_conf_place){0});
    return hs_conf_check_values(next, why, why_n) == 0;
}

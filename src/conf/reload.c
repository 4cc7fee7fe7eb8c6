/* reload.c - reads the configuration again, and applies its edits to the running configuration.
 *
 * Only edits apply, so a value from CONFIG SET stays until the file changes that directive.
 * Messages name directives but never their values, which may be passwords.
 */
#include "conf_int.h"

bool conf_is_reloaded(const struct conf_row *row)
{
    return row->kind == CONF_SERVICES || row->kind == CONF_TAGS ||
           row->off == offsetof(struct hs_conf, services.interval_ms);
}

bool hs_conf_reload(const struct hs_conf *started, int argc, char **argv, struct hs_conf *out,
                    struct hs_conf_result *r)
{
    struct conf_loader l = {.c = out, .r = r, .place = "command line", .from = started->started_in};
    HS_ASSERT(argc > 1);
    memset(r, 0, sizeof(*r));
    return conf_load_again(&l, argc, argv) && conf_check_again(out, r, r->why, sizeof(r->why)) == 0;
}

bool conf_differs(const struct hs_conf *a, const struct hs_conf *b, const struct conf_row *row)
{
    char in_a[CONF_VALUE_MAX], in_b[CONF_VALUE_MAX];
    conf_value_get(a, row, in_a, sizeof(in_a));
    conf_value_get(b, row, in_b, sizeof(in_b));
    return strcmp(in_a, in_b) != 0;
}

static void report(const struct hs_conf_changes *x, const char *name,
                   const struct hs_conf_place *at)
{
    char text[HS_CONF_WARNING_LEN];
    int n = at->file == 0 ? 0
                          : snprintf(text, sizeof(text), "%s:%u: ", x->loaded->files[at->file - 1],
                                     (unsigned)at->line);
    snprintf(text + n, sizeof(text) - (size_t)n, "'%s' %s, which needs a restart", name,
             at->is_set ? "has changed" : "is no longer set");
    x->report(x->ctx, name, text);
}

static bool has_edit_of(const struct hs_conf_changes *x, const char *name)
{
    return hs_conf_differs(x->written, x->started, hs_conf_find(name, strlen(name)));
}

/* A file is safe only as a whole. While an edit of these barriers awaits a restart, a live edit
 * that relies on the new barrier could open the running node. */
static bool awaits_barrier(const struct hs_conf_changes *x)
{
    return has_edit_of(x, "bind") || has_edit_of(x, "cluster-key-file") ||
           has_edit_of(x, "tls-cluster") || has_edit_of(x, "fleet");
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

/* The client tables are sized at the start, and so are a guard's threads. Another `fleet` has other
 * defaults. A missing line opens nothing, because its file may be empty for a moment. */
static bool needs_restart(const struct hs_conf_changes *x, const struct conf_row *row,
                          const struct hs_conf *running)
{
    if (has_edit_of(x, "fleet") ||
        (may_restrict(row) && !x->loaded->places[row - conf_table].is_set))
        return true;
    if (row->off == offsetof(struct hs_conf, maxclients))
        return x->written->maxclients > x->clients_max;
    if (row->off == offsetof(struct hs_conf, guard))
        return x->written->guard == HS_GUARD_NO || running->guard == HS_GUARD_NO;
    return !row->live || (grants_access(row) && awaits_barrier(x));
}

static bool take_row(const struct hs_conf *from, struct hs_conf *to, uint32_t i, char *why,
                     size_t why_n)
{
    char value[CONF_VALUE_MAX];
    return hs_conf_set(to, i, value, hs_conf_get(from, i, value, sizeof(value)), why, why_n) == 0;
}

/* A default user that needs no login may appear without any edit of its line: it is in the ACL
 * file, and the `user` line that overrode it is missing. The users of an ACL file that the running
 * node does not have would pass for users of commands, which CONFIG REWRITE saves. */
static bool users_need_restart(const struct hs_conf_changes *x, const struct hs_conf *running)
{
    const char *rules = hs_conf_user(x->written, "default", strlen("default"));
    bool is_edited = rules != NULL && !conf_has_user(x->applied, rules - strlen("default "));

    return awaits_barrier(x) || has_edit_of(x, "aclfile") ||
           (is_edited && conf_needs_login(running) && !conf_needs_login(x->written));
}

/* requirepass has just replaced the default user's password, which a `user` line may override. */
static const char *take_users(const struct hs_conf_changes *x, struct hs_conf *next)
{
    bool has_new_password = strcmp(x->written->requirepass, x->applied->requirepass) != 0;
    const char *why = NULL;
    for (const char *p = x->applied->users; *p != '\0'; p += strcspn(p, "\n") + 1) {
        bool is_missing = hs_conf_user(x->written, p, strcspn(p, " ")) == NULL;
        if (is_missing && strncmp(p, "default ", 8) == 0) /* without a line, it may do anything */
            report(x, "user default", &(struct hs_conf_place){0});
        else if (is_missing)
            hs_user_drop(next, p, strcspn(p, " "));
    }
    for (const char *p = x->written->users; *p != '\0' && why == NULL; p += strcspn(p, "\n") + 1) {
        struct hs_user u;
        if (conf_has_user(x->applied, p) && !(has_new_password && strncmp(p, "default ", 8) == 0))
            continue;
        hs_user_get(x->written, p, strcspn(p, " "), &u);
        why = hs_user_put(next, p, strcspn(p, " "), &u);
    }
    return why;
}

bool hs_conf_take_edits(const struct hs_conf_changes *x, struct hs_conf *next, char *why,
                        size_t why_n)
{
    for (uint32_t i = 0; i < conf_table_n; i++) {
        const struct conf_row *row = &conf_table[i];
        if (conf_is_reloaded(row) || !conf_differs(x->written, next, row) ||
            !conf_differs(x->written, x->applied, row))
            continue;
        if (needs_restart(x, row, next))
            report(x, row->name, &x->loaded->places[i]);
        else if (!take_row(x->written, next, i, why, why_n))
            return false;
    }
    bool users_wait = users_need_restart(x, next);
    if (users_wait && strcmp(x->written->users, x->applied->users) != 0)
        report(x, "user", &(struct hs_conf_place){.is_set = true});
    const char *fault = users_wait ? NULL : take_users(x, next);
    if (fault != NULL)
        snprintf(why, why_n, "%s", fault);
    return fault == NULL && hs_conf_check_values(next, why, why_n) == 0;
}

void hs_conf_note_applied(struct hs_conf *applied, const struct hs_conf_changes *x,
                          const struct hs_conf *running)
{
    for (uint32_t i = 0; i < conf_table_n; i++) {
        const struct conf_row *row = &conf_table[i];
        if (!needs_restart(x, row, running))
            memcpy((char *)applied + row->off, (const char *)x->written + row->off, row->size);
    }
    if (!users_need_restart(x, running))
        memcpy(applied->users, x->written->users, sizeof(applied->users));
}

/* An option or an included file overrides the rewritten line, and an ACL file is never written. */
void hs_conf_note_rewritten(struct hs_conf *applied, const struct hs_conf *rewritten,
                            const struct hs_conf_result *loaded)
{
    for (uint32_t i = 0; i < conf_table_n; i++) {
        const struct conf_row *row = &conf_table[i];
        bool is_overridden = loaded->places[i].is_set && loaded->places[i].file != 1;
        if (row->live && !conf_is_reloaded(row) && !is_overridden)
            memcpy((char *)applied + row->off, (const char *)rewritten + row->off, row->size);
    }
    if (rewritten->aclfile[0] == '\0')
        memcpy(applied->users, rewritten->users, sizeof(applied->users));
}

bool hs_conf_differs(const struct hs_conf *a, const struct hs_conf *b, uint32_t i)
{
    return conf_differs(a, b, &conf_table[i]);
}

/* reload.c - reads the configuration again, and finds the changes that SIGHUP cannot apply.
 *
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

static bool differs(const struct hs_conf *a, const struct hs_conf *b, const struct conf_row *row)
{
    char in_a[CONF_VALUE_MAX], in_b[CONF_VALUE_MAX];
    conf_value_get(a, row, in_a, sizeof(in_a));
    conf_value_get(b, row, in_b, sizeof(in_b));
    return strcmp(in_a, in_b) != 0;
}

static void report(const struct hs_conf_changes *x, const char *name,
                   const struct hs_conf_place *at, const char *command)
{
    char text[HS_CONF_WARNING_LEN];
    int n = at->file == 0 ? 0
                          : snprintf(text, sizeof(text), "%s:%u: ", x->loaded->files[at->file - 1],
                                     (unsigned)at->line);
    snprintf(text + n, sizeof(text) - (size_t)n, "'%s' %s, which needs a restart%s%s", name,
             at->is_set ? "has changed" : "is no longer set", command[0] != '\0' ? " or " : "",
             command);
    x->report(x->ctx, name, text);
}

static void report_users(const struct hs_conf_changes *x)
{
    char name[HS_USER_NAME_LEN + 8];
    const struct hs_conf_place *at = x->loaded->users;
    for (const char *p = x->written->users; *p != '\0'; p += strcspn(p, "\n") + 1, at++) {
        snprintf(name, sizeof(name), "user %.*s", (int)strcspn(p, " "), p);
        if (!conf_has_user(x->started, p) && !conf_has_user(x->running, p))
            report(x, name, at, "ACL SETUSER");
    }
    for (const char *p = x->started->users; *p != '\0'; p += strcspn(p, "\n") + 1) {
        size_t n = strcspn(p, " ");
        snprintf(name, sizeof(name), "user %.*s", (int)n, p);
        if (hs_conf_user(x->written, p, n) == NULL && hs_conf_user(x->running, p, n) != NULL)
            report(x, name, &(struct hs_conf_place){0}, "ACL DELUSER");
    }
}

void hs_conf_report_changes(const struct hs_conf_changes *x)
{
    for (uint32_t i = 0; i < conf_table_n; i++) {
        const struct conf_row *row = &conf_table[i];
        if (!conf_is_reloaded(row) && differs(x->written, x->started, row) &&
            differs(x->written, x->running, row))
            report(x, row->name, &x->loaded->places[i], row->live ? "CONFIG SET" : "");
    }
    report_users(x);
}

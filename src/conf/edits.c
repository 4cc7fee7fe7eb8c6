/* edits.c - tells an edit of the files from the change of a command.
 *
 * A node keeps two configurations: the one that it last read, and the running one. A reload and a
 * rewrite both read the files, and treat each directive and each user by the same table:
 *
 *   The files      The running value   Reload        Rewrite
 *   are as read    any                 keeps it      saves it
 *   differ         equals the files'   keeps it      keeps the files
 *   differ         is as read          applies it    keeps the files
 *   differ         is a third value    applies it    fails
 *
 * The last two rows are edits. Afterwards the files count as read, except for each edit that is not
 * in effect, which therefore stays an edit.
 */
#include "conf_int.h"

bool hs_conf_read(const struct hs_conf_source *s, struct hs_conf_files *disk)
{
    const struct hs_conf *read = &s->read;
    struct hs_conf_result *r = &disk->loaded;
    if (!conf_load_again(s, NULL, disk))
        return false;
    if (read->has_directives && !disk->conf.has_directives)
        snprintf(r->why, sizeof(r->why), "%s has no directive; restore the file", r->files[0]);
    else if (strcmp(read->fleet, disk->conf.fleet) != 0)
        snprintf(r->why, sizeof(r->why),
                 "%s: 'fleet' has changed from '%s' to '%s'; restore that line, or restart",
                 r->files[0], read->fleet, disk->conf.fleet);
    return r->why[0] == '\0';
}

bool conf_is_reloaded(const struct conf_row *row)
{
    return row->kind == CONF_SERVICES || row->kind == CONF_TAGS ||
           row->off == offsetof(struct hs_conf, services.interval_ms);
}

/* ---- directives ---- */

bool conf_is_edited(const struct conf_sides *s, const struct conf_row *row)
{
    return !conf_is_reloaded(row) && conf_differs(s->disk, s->read, row) &&
           conf_differs(s->disk, s->running, row);
}

void conf_copy_row(struct hs_conf *to, const struct hs_conf *from, const struct conf_row *row)
{
    char value[CONF_VALUE_MAX], why[256];
    conf_value_get(from, row, value, sizeof(value));
    conf_value_set(to, row, value, why, sizeof(why)); /* the loader has accepted that value */
}

/* ---- users ---- */

bool conf_user_differs(const struct hs_conf *a, const struct hs_conf *b, const char *line)
{
    size_t n = strcspn(line, " ");
    const char *rules = hs_conf_user(a, line, n);
    return rules != NULL ? !conf_has_user(b, rules - n - 1) : hs_conf_user(b, line, n) != NULL;
}

bool conf_is_user_edited(const struct conf_sides *s, const char *line)
{
    return conf_user_differs(s->disk, s->read, line) &&
           conf_user_differs(s->disk, s->running, line);
}

const char *conf_find_user(const struct conf_sides *s, conf_user_test *test)
{
    const char *const lists[] = {s->read->users, s->disk->users};
    for (size_t i = 0; i < sizeof(lists) / sizeof(lists[0]); i++)
        for (const char *p = lists[i]; *p != '\0'; p = conf_next_user(p))
            if (test(s, p))
                return p;
    return NULL;
}

/* Deletions come first, because they make room. */
const char *conf_copy_users(struct hs_conf *to, const struct conf_sides *s, conf_user_test *test)
{
    const char *why = NULL;
    struct hs_user u;
    for (const char *p = to->users; *p != '\0';)
        if (hs_conf_user(s->disk, p, strcspn(p, " ")) == NULL && test(s, p))
            hs_user_drop(to, p, strcspn(p, " "));
        else
            p = conf_next_user(p);
    for (const char *p = s->disk->users; *p != '\0' && why == NULL; p = conf_next_user(p)) {
        if (conf_has_user(to, p) || !test(s, p))
            continue;
        hs_user_get(s->disk, p, strcspn(p, " "), &u);
        why = hs_user_put(to, p, strcspn(p, " "), &u);
    }
    return why;
}

bool conf_is_user_saved(const struct hs_conf *disk, const struct hs_conf *running, const char *line)
{
    size_t n = strcspn(line, " ");
    const char *rules = hs_conf_user(disk, line, n);
    if (rules == NULL || hs_conf_user(running, line, n) != NULL)
        return !conf_user_differs(disk, running, line);
    return strncmp(rules, CONF_DELETED_RULES, strlen(CONF_DELETED_RULES)) == 0;
}

static bool is_user_settled(const struct conf_sides *s, const char *line)
{
    return conf_is_user_saved(s->disk, s->running, line);
}

/* ---- the configuration that was last read ---- */

void hs_conf_note_read(struct hs_conf_source *source, const struct hs_conf *disk,
                       const struct hs_conf *running)
{
    struct hs_conf *read = &source->read;
    for (const struct conf_row *row = conf_table; row < conf_table + conf_table_n; row++)
        if (!conf_is_reloaded(row) && conf_differs(disk, read, row) &&
            !conf_differs(disk, running, row))
            conf_copy_row(read, disk, row);
    conf_copy_users(read, &(struct conf_sides){read, disk, running}, is_user_settled);
    read->has_directives = disk->has_directives;
}

/* rewrite_file.c - CONFIG REWRITE: reads the files, chooses the values to save, and replaces the
 * main file atomically. edits.c has the rule for that choice. */
#include "conf_int.h"

#include "hearsay/file.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

struct saving {
    struct hs_conf_source *source;
    const struct hs_conf *running;
    struct hs_conf_files disk, later;
    struct hs_conf wanted; /* the running values, with the edits that are not in effect yet */
    char *why;
    size_t why_n;
};

static bool refuse(struct saving *v, const char *text)
{
    snprintf(v->why, v->why_n, "%s", text);
    return false;
}

static bool refuse_file(struct saving *v, const char *what, const char *path, int err)
{
    snprintf(v->why, v->why_n, "%s '%.300s': %s", what, path, strerror(-err));
    return false;
}

/* Nothing tells which of the two changes is the later one. */
static bool refuse_conflict(struct saving *v, const char *kind, const char *name)
{
    snprintf(v->why, v->why_n,
             "a command has changed '%s%.*s', and so has an edit of the files. Reload to use the "
             "edit, or put the running value into the files",
             kind, (int)strcspn(name, " "), name);
    return false;
}

static bool has_conflict(const struct conf_sides *s, const char *line)
{
    return conf_is_user_edited(s, line) && !conf_is_user_saved(s->read, s->running, line);
}

/* A new line for the default user would override the edited requirepass with the old password. */
static bool hides_new_password(const struct conf_sides *s)
{
    return hs_conf_user(s->disk, "default", strlen("default")) == NULL &&
           conf_user_differs(s->running, s->read, "default ") &&
           conf_is_edited(s, &conf_table[hs_conf_find("requirepass", strlen("requirepass"))]);
}

static bool choose_values(struct saving *v)
{
    struct hs_conf *wanted = &v->wanted;
    const struct conf_sides s = {&v->source->read, &v->disk.conf, wanted};
    hs_conf_copy(wanted, v->running);
    wanted->nodes_max = s.read->nodes_max; /* the limit of open files lowers both for one run */
    if (wanted->maxclients_asked != 0)
        wanted->maxclients = s.read->maxclients;
    const char *user = hides_new_password(&s) ? "default" : conf_find_user(&s, has_conflict);
    if (user != NULL)
        return refuse_conflict(v, "user ", user);
    for (const struct conf_row *row = conf_table; row < conf_table + conf_table_n; row++) {
        if (!conf_is_edited(&s, row))
            continue;
        if (row->live && conf_differs(wanted, s.read, row))
            return refuse_conflict(v, "", row->name);
        conf_copy_row(wanted, s.disk, row);
    }
    const char *fault = conf_copy_users(wanted, &s, conf_is_user_edited);
    return fault != NULL ? refuse(v, fault) : hs_conf_check_values(wanted, v->why, v->why_n) == 0;
}

/* The new text would override an edit that came while the rewrite read the files. */
static bool check_unchanged(struct saving *v)
{
    bool is_same =
        hs_conf_read(v->source, &v->later) && strcmp(v->disk.conf.users, v->later.conf.users) == 0;
    for (uint32_t i = 0; is_same && i < conf_table_n; i++)
        is_same = !hs_conf_differs(&v->disk.conf, &v->later.conf, i);
    return is_same || refuse(v, "the files have just changed; send CONFIG REWRITE again");
}

/* Makes v->disk what the next start would read. A file from --include overrides the main file. */
static bool load_new(struct saving *v, const struct hs_buffer *text)
{
    if (!conf_load_again(v->source, text, &v->disk))
        return refuse(v, v->disk.loaded.why);
    for (const char *p = v->disk.conf.users; *p != '\0'; p = conf_next_user(p)) {
        const struct hs_conf_place *at = conf_place_of_user(&v->disk, p);
        if (at->line == 0 || conf_is_user_saved(&v->disk.conf, &v->wanted, p))
            continue;
        snprintf(v->why, v->why_n, "'user %.*s' would return from another file. Change it there",
                 (int)strcspn(p, " "), p);
        return false;
    }
    return true;
}

/* Returns 0 or a negative errno. */
static int read_old(const char *path, struct hs_buffer *bytes, struct stat *st)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return -errno;
    int err = fstat(fd, st) == 0 ? hs_text_read_bytes(fd, CONF_FILE_MAX, bytes) : -errno;
    close(fd);
    return err;
}

/* A symbolic link stays, and its target is replaced. */
static bool replace(struct saving *v, const char *name, const struct hs_buffer *text, mode_t mode)
{
    char path[PATH_MAX];
    if (realpath(name, path) == NULL)
        return refuse_file(v, "cannot find", name, -errno);
    int err = hs_file_replace(path, ".rewrite.tmp", text->p, text->n, mode);
    return err == 0 || refuse_file(v, "cannot write", path, err);
}

static bool save(struct saving *v)
{
    char path[CONF_MAIN_PATH_MAX];
    struct hs_buffer old = {0}, text = {0};
    struct stat st = {0};
    conf_main_path(v->source, path);
    int err = read_old(path, &old, &st);
    bool ok = (err == 0 || refuse_file(v, "cannot read", path, err)) &&
              (hs_conf_read(v->source, &v->disk) || refuse(v, v->disk.loaded.why)) &&
              choose_values(v);
    if (ok)
        text.p =
            hs_conf_rewrite_text(&v->wanted, &v->disk, old.p, old.n, &text.n, v->why, v->why_n);
    ok = text.p != NULL && check_unchanged(v) && load_new(v, &text) &&
         replace(v, path, &text, st.st_mode & 0777);
    hs_buffer_free(&old);
    hs_free(text.p);
    return ok;
}

bool hs_conf_rewrite(struct hs_conf_source *s, const struct hs_conf *running, char *why,
                     size_t why_n)
{
    struct saving *v = hs_alloc(sizeof(*v));
    if (v == NULL) {
        snprintf(why, why_n, "out of memory");
        return false;
    }
    v->source = s;
    v->running = running;
    v->why = why;
    v->why_n = why_n;
    bool ok = save(v);
    if (ok)
        hs_conf_note_read(s, &v->disk.conf, running);
    hs_free(v);
    return ok;
}

/* user_lines.c - loads `user` lines, from a configuration or from an ACL file.
 *
 * An ACL file has a simpler syntax than redis.conf: only a space separates two words, and quotes,
 * backslashes and '#' inside a line are ordinary characters. Its users load last, but a `user` line
 * of the configuration wins, so that a node can differ from the server whose file it shares.
 */
#include "conf_int.h"

#include <string.h>

enum { WORDS_MAX = HS_USER_LEN / 3 }; /* the shortest rule takes three bytes, with its space */

uint32_t conf_user_ix(const struct hs_conf *c, const char *name, size_t n)
{
    uint32_t ix = 0;
    const char *rules = hs_conf_user(c, name, n);
    for (const char *p = strchr(c->users, '\n'); p < rules; p = strchr(p + 1, '\n'))
        ix++;
    return ix;
}

static bool read_rules(struct conf_loader *l, const struct hs_arg *args, int n, struct hs_user *u)
{
    if (n < 1)
        return conf_refuse(l, "user takes a name and rules: user builder on >password +@read");
    hs_user_reset(u);
    for (int i = 1; i < n; i++) {
        const char *why = hs_user_rule(u, args[i].p, args[i].n);
        if (why == NULL)
            continue;
        /* Any other word may be a password, with or without its '>'. */
        if (args[i].n > 0 && strchr("+-~%&", args[i].p[0]) != NULL)
            return conf_refuse(l, "user '%.100s', rule '%.200s': %s", args[0].p, args[i].p, why);
        return conf_refuse(l, "user '%.100s', rule %d: %s", args[0].p, i, why);
    }
    return true;
}

/* A line says all of a user: nothing is left of one before it. */
bool conf_load_user(struct conf_loader *l, const struct hs_arg *args, int n)
{
    struct hs_user u;
    if (!read_rules(l, args, n, &u))
        return false;
    bool is_new = hs_conf_user(l->c, args[0].p, args[0].n) == NULL;
    if (!is_new && conf_user_ix(l->c, args[0].p, args[0].n) < l->fixed_users_n)
        return true;
    const char *why = hs_user_put(l->c, args[0].p, args[0].n, &u);
    if (why != NULL)
        return conf_refuse(l, "user '%.100s': %s", args[0].p, why);
    struct hs_conf_place *place = &l->r->users[conf_user_ix(l->c, args[0].p, args[0].n)];
    struct conf_loader first = *l;
    first.line = place->line;
    if (!is_new && l->file != 0 && place->file == l->file)
        conf_warn(&first,
                  "this 'user %.100s' has no effect: line %u defines the user again, and the last "
                  "line wins",
                  args[0].p, (unsigned)l->line);
    *place = (struct hs_conf_place){l->file, l->line, true};
    return true;
}

/* ---- the syntax of an ACL file ---- */

struct acl_line {
    char text[HS_USER_NAME_LEN + 2 * HS_USER_LEN];
    struct hs_arg words[WORDS_MAX];
    int words_n; /* 0 for a blank line or a comment */
};

/* False if the line is too long. */
static bool split(struct acl_line *line, const char *text, size_t n)
{
    static const char blanks[] = " \t\r\n";
    if (n >= sizeof(line->text))
        return false;
    memcpy(line->text, text, n);
    line->text[n] = '\0';
    line->words_n = 0;
    char *p = line->text + strspn(line->text, blanks);
    if (*p == '#')
        return true;
    for (; *p != '\0' && line->words_n < WORDS_MAX; p += strspn(p, blanks)) {
        char *word = p;
        size_t len = strcspn(word, " \r\n");
        p += len + (word[len] != '\0');
        while (word[len - 1] == '\t')
            len--;
        word[len] = '\0';
        line->words[line->words_n++] = (struct hs_arg){word, len};
    }
    return *p == '\0';
}

typedef bool take_line(struct conf_loader *l, const struct acl_line *line);

static bool each_line(struct conf_loader *l, const char *text, size_t n, take_line *take)
{
    if (memchr(text, '\0', n) != NULL)
        return conf_refuse(l, "a NUL byte: save the file as UTF-8 text");
    struct acl_line *line = hs_alloc(sizeof(*line));
    bool ok = line != NULL || conf_refuse(l, "out of memory");
    for (size_t at = 0, len; ok && at < n; at += len) {
        len = hs_text_line_len(text + at, n - at);
        l->line++;
        if (!split(line, text + at, len))
            ok = conf_refuse(l, "a line of more than %zu bytes or %d words", sizeof(line->text) - 1,
                             WORDS_MAX);
        else if (line->words_n > 0)
            ok = take(l, line);
    }
    hs_free(line);
    return ok;
}

static bool load_line(struct conf_loader *l, const struct acl_line *line)
{
    if (strcmp(line->words[0].p, "role") == 0) { /* Valkey's roles are ignored */
        conf_warn(l, "'role' has no effect here: %s", conf_ignored_warning("role", ""));
        return true;
    }
    if (strcmp(line->words[0].p, "user") != 0)
        return conf_refuse(l, "write each line of an ACL file as 'user NAME RULES', with spaces "
                              "between the words");
    return conf_load_user(l, line->words + 1, line->words_n - 1);
}

bool conf_load_acl_text(struct conf_loader *l, const char *text, size_t n)
{
    return each_line(l, text, n, load_line);
}

/* A quoted name or a tab between rules would be valid, but is meant as in redis.conf. */
static bool is_acl_line(struct conf_loader *l, const struct acl_line *line)
{
    struct hs_user u;
    for (int i = 0; i < line->words_n; i++)
        if (strchr("\"'", line->words[i].p[0]) != NULL || strchr(line->words[i].p, '\t') != NULL)
            return false;
    return strcmp(line->words[0].p, "user") == 0 &&
           read_rules(l, line->words + 1, line->words_n - 1, &u);
}

/* >"word" is valid in both syntaxes, with two meanings, so the file's name counts too. */
bool conf_is_acl_file(const struct conf_loader *l, const char *text, size_t n)
{
    struct conf_loader trial = *l;
    const char *dot = strrchr(l->place, '.');
    bool is_acl = l->is_included && (dot == NULL || strcmp(dot, ".conf") != 0) &&
                  each_line(&trial, text, n, is_acl_line);
    l->r->why[0] = '\0';
    return is_acl;
}

bool conf_load_aclfile(const struct conf_loader *l, const char *dir)
{
    char path[2 * HS_PATH_MAX], full[3 * HS_PATH_MAX], why[sizeof(l->r->why)];
    const char *name = l->c->aclfile;
    if (name[0] == '\0')
        return true;
    bool is_relative = name[0] != '/' && strcmp(dir, ".") != 0;
    snprintf(path, sizeof(path), "%s%s%s", is_relative ? dir : "",
             is_relative && strcmp(dir, "/") != 0 ? "/" : "", name);
    hs_conf_full_path(path, full, sizeof(full));
    struct conf_loader inner = {.c = l->c, .r = l->r, .place = full};
    for (const char *p = l->c->users; *p != '\0'; p++)
        inner.fixed_users_n += *p == '\n';
    struct hs_buffer text = {0};
    int err = hs_text_file_read(path, CONF_FILE_MAX, &text);
    if (err != 0) {
        hs_buffer_free(&text);
        snprintf(why, sizeof(why),
                 "cannot read the aclfile '%.400s': %s. Give its full path and let this user read "
                 "it, or set 'aclfile \"\"' after this line to run without its users",
                 full, strerror(-err));
        return hs_conf_refuse(l->r, &l->r->places[hs_conf_find("aclfile", strlen("aclfile"))], why);
    }
    inner.file = conf_add_file(l->r, full);
    bool ok = conf_load_acl_text(&inner, text.p, text.n);
    hs_buffer_free(&text);
    return ok;
}

/* rewrite.c - the text that CONFIG REWRITE writes: the given values, in the main file.
 *
 * The file stays the reader's: comments, blank lines, order and what we do not
 * know are kept byte for byte, and so is a line that says what holds anyway.
 * A line that says something else is replaced; what no line says and is not a
 * default is appended, under a mark that is written once. A secret that a flag
 * or another file has given stays there.
 */
#include "conf_int.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

enum {
    LINE_N = 16384, /* the loader refuses longer lines */
};

static const char mark[] = CONF_REWRITE_MARK;

struct rewrite {
    const struct hs_conf *now;
    const struct hs_conf_files *disk;
    struct hs_conf other; /* the defaults, with one value replaced by a line's */
    struct hs_conf left;  /* its users have no line yet */
    struct hs_conf_result loaded;
    bool seen[HS_CONF_ROWS_MAX];
    bool marked;
    struct hs_buffer out;
    char *why;
    size_t why_n;
};

static void put(struct rewrite *w, const char *p, size_t n)
{
    hs_buffer_put(&w->out, p, n);
}

/* As hs_resp_split() reads it back. */
static void put_quoted(struct rewrite *w, const char *value, size_t n)
{
    put(w, "\"", 1);
    for (const char *p = value; p < value + n; p++)
        if (*p == '"' || *p == '\\')
            hs_buffer_printf(&w->out, "\\%c", *p);
        else if (isprint((unsigned char)*p))
            put(w, p, 1);
        else
            hs_buffer_printf(&w->out, "\\x%02x", (unsigned char)*p);
    put(w, "\"", 1);
}

static bool needs_quotes(const struct conf_row *row, const char *value)
{
    if (row->kind != CONF_TEXT)
        return *value == '\0';
    for (const char *p = value; *p != '\0'; p++)
        if (!isgraph((unsigned char)*p) || strchr("\"'\\#", *p) != NULL)
            return true;
    return *value == '\0';
}

static void put_comment(struct rewrite *w, const char *comment)
{
    if (comment[0] != '\0')
        put(w, " ", 1);
    put(w, comment, strcspn(comment, "\r\n"));
    put(w, "\n", 1);
}

static void put_line(struct rewrite *w, const struct conf_row *row, const char *comment)
{
    char value[CONF_VALUE_MAX];
    conf_value_get(w->now, row, value, sizeof(value));
    hs_buffer_printf(&w->out, "%s ", row->name);
    if (needs_quotes(row, value))
        put_quoted(w, value, strlen(value));
    else
        put(w, value, strlen(value));
    put_comment(w, comment);
}

/* Whether w->other and the values in use agree on a row. */
static bool agrees(const struct rewrite *w, const struct conf_row *row)
{
    return !conf_differs(&w->other, w->now, row);
}

/* ---- users ---- */

/* From a line of hs_conf.users. */
static void put_user(struct rewrite *w, const char *line, const char *comment)
{
    put(w, "user", 4);
    for (size_t n; *line != '\n'; line += n + (line[n] == ' ')) {
        n = strcspn(line, " \n");
        put(w, " ", 1);
        if (strcspn(line, "\"'\\\xa0") < n) /* unquoted, U+00A0 is a blank */
            put_quoted(w, line, n);
        else
            put(w, line, n);
    }
    put_comment(w, comment);
}

/* A line that says what holds is kept, with its password as it stands there. Whoever is gone
 * has none, nor has anybody two. */
static void take_user(struct rewrite *w, const char *line, size_t n, char *copy,
                      const char *comment)
{
    struct conf_loader l = {.c = &w->other, .r = &w->loaded, .place = ""};
    struct hs_arg args[CONF_WORDS_MAX];
    int args_n = conf_line_split(copy, args);
    if (args_n < 2 || !conf_load_words(&l, args, args_n)) {
        put(w, line, n);
        return;
    }
    const char *rules = hs_conf_user(&w->left, args[1].p, args[1].n);
    if (rules == NULL)
        return;
    rules -= args[1].n + 1;
    if (conf_has_user(&w->other, rules) || conf_home_of_user(w->disk, rules) != CONF_HOME_HERE)
        put(w, line, n);
    else
        put_user(w, rules, comment);
    hs_user_drop(&w->left, args[1].p, args[1].n);
}

/* The row a line sets, or HS_NIL; its value goes to w->other. */
static uint32_t read_line(struct rewrite *w, char *line)
{
    char value[CONF_VALUE_MAX], why[256];
    struct hs_arg args[CONF_WORDS_MAX];
    int args_n = conf_line_split(line, args);
    uint32_t i = args_n >= 2 ? hs_conf_find(args[0].p, args[0].n) : HS_NIL;
    if (i != HS_NIL && (conf_is_reloaded(&conf_table[i]) ||
                        conf_home_of_row(w->now, w->disk, i) != CONF_HOME_HERE ||
                        !conf_words_join(args + 1, args_n - 1, value) ||
                        !conf_value_set(&w->other, &conf_table[i], value, why, sizeof(why))))
        return HS_NIL;
    return i;
}

static void take_line(struct rewrite *w, const char *line, size_t n)
{
    char copy[LINE_N] = "", comment[LINE_N];
    if (n < sizeof(copy))
        memcpy(copy, line, n);
    copy[n < sizeof(copy) ? n : 0] = '\0';
    snprintf(comment, sizeof(comment), "%s", conf_line_comment(copy));
    if (conf_is_login_mark(copy))
        return; /* append_rest() writes it again while it is true */
    if (conf_is_user_line(copy)) {
        take_user(w, line, n, copy, comment);
        return;
    }
    uint32_t i = read_line(w, copy);
    if (n >= strlen(mark) && memcmp(line, mark, strlen(mark)) == 0)
        w->marked = true;
    if (i == HS_NIL) {
        put(w, line, n);
    } else if (!w->seen[i]) {
        w->seen[i] = true;
        if (agrees(w, &conf_table[i]))
            put(w, line, n);
        else
            put_line(w, &conf_table[i], comment);
    } else if (conf_table[i].kind == CONF_LIMITS && agrees(w, &conf_table[i])) {
        /* Each has a class of its own; of all others one line is enough. */
        put(w, line, n);
    }
}

/* Writes the comment that precedes the appended directives, once. */
static void put_mark(struct rewrite *w)
{
    if (w->out.n > 0 && w->out.p[w->out.n - 1] != '\n')
        put(w, "\n", 1);
    if (!w->marked)
        hs_buffer_printf(&w->out, "\n%s\n", mark);
    w->marked = true;
}

/* The tags from flags that the lines so far do not give. */
static void append_tags(struct rewrite *w, const struct conf_row *row)
{
    struct hs_tag tag;
    for (const char *at = w->disk->conf.announce_tags; hs_tags_next(&at, &tag);) {
        if (hs_tags_have(w->other.announce_tags, &tag))
            continue;
        put_mark(w);
        hs_buffer_printf(&w->out, "%s ", row->name);
        conf_tag_put(&w->out, &tag);
        put(w, "\n", 1);
    }
}

/* Copying the new secret here would expose it, and override every later edit of its file. */
static bool refuse_stale(struct rewrite *w, const char *name, const struct hs_conf_place *at)
{
    snprintf(
        w->why, w->why_n,
        "the value of '%s' differs from line %u of %.200s, and a password is not copied out of "
        "its file. Put the new value there, and send CONFIG REWRITE again",
        name, (unsigned)at->line,
        at->file != 0 ? w->disk->loaded.files[at->file - 1] : "an included file");
    return false;
}

/* What an included file says otherwise gets a line behind it, even if it is a default:
 * an address that was struck from bus-allow must not be back after a restart. */
static bool append_rows(struct rewrite *w)
{
    for (uint32_t i = 0; i < conf_table_n; i++) {
        const struct conf_row *row = &conf_table[i];
        enum conf_home home = conf_home_of_row(w->now, w->disk, i);
        if (row->kind == CONF_TAGS)
            append_tags(w, row);
        if (conf_is_reloaded(row) || home == CONF_HOME_ELSEWHERE || agrees(w, row))
            continue;
        if (home == CONF_HOME_STALE)
            return refuse_stale(w, row->name, &w->disk->loaded.places[i]);
        put_mark(w);
        put_line(w, row, "");
    }
    return true;
}

static bool append_users(struct rewrite *w)
{
    char name[HS_USER_NAME_LEN + 8];
    for (const char *line = w->now->users; *line != '\0'; line = conf_next_user(line)) {
        enum conf_home home = conf_home_of_user(w->disk, line);
        if (home == CONF_HOME_ELSEWHERE || conf_has_user(&w->other, line))
            continue;
        snprintf(name, sizeof(name), "user %.*s", (int)strcspn(line, " "), line);
        if (home == CONF_HOME_STALE)
            return refuse_stale(w, name, conf_place_of_user(w->disk, line));
        put_mark(w);
        put_user(w, line, "");
    }
    return true;
}

/* A deleted user that has a line in another file may not log in after a restart. */
static void overrule_deleted(struct rewrite *w)
{
    char line[HS_USER_NAME_LEN + sizeof(" " CONF_DELETED_RULES)];
    for (const char *p = w->disk->conf.users; *p != '\0'; p = conf_next_user(p)) {
        size_t n = strcspn(p, " ");
        if (hs_conf_user(w->now, p, n) != NULL || conf_is_user_saved(&w->other, w->now, p))
            continue;
        snprintf(line, sizeof(line), "%.*s " CONF_DELETED_RULES, (int)n, p);
        put_mark(w);
        put_user(w, line, "");
    }
}

static void reset_other(struct rewrite *w)
{
    hs_conf_defaults(&w->other);
    conf_fleet_defaults(&w->other, w->now->fleet, NULL);
}

/* Loads the new text into w->other, with the files that it names, but without the flags. */
static bool read_back(struct rewrite *w)
{
    struct conf_loader l = {.c = &w->other, .r = &w->loaded, .place = "the new file", .depth = 1};
    struct hs_conf *c = &w->other;
    char written[sizeof(c->aclfile)];
    if (w->now->started_in[0] != '\0')
        l.from = w->now->started_in;
    memset(&w->loaded, 0, sizeof(w->loaded));
    reset_other(w);
    size_t mark_n = hs_text_mark_len(w->out.p, w->out.n);
    bool ok = !w->out.failed && conf_load_text(&l, w->out.p + mark_n, w->out.n - mark_n);
    memcpy(written, c->aclfile, sizeof(written));
    memcpy(c->aclfile, w->now->aclfile, sizeof(c->aclfile)); /* a flag's file gets its line later */
    ok = ok && conf_load_aclfile(&l, ".");
    memcpy(c->aclfile, written, sizeof(written));
    if (!ok)
        snprintf(w->why, w->why_n, "the next start would refuse %s", w->loaded.why);
    return ok;
}

/* Appends what the files do not give. */
static bool append_rest(struct rewrite *w)
{
    if (!read_back(w) || !append_rows(w) || !append_users(w))
        return false;
    overrule_deleted(w);
    if (!read_back(w))
        return false;
    /* A start without the flag that has the password must fail, instead of being open. */
    if (conf_needs_login(w->now) && !conf_needs_login(&w->other)) {
        put_mark(w);
        put(w, CONF_LOGIN_MARK "\n", strlen(CONF_LOGIN_MARK "\n"));
    }
    return true;
}

char *hs_conf_rewrite_text(const struct hs_conf *c, const struct hs_conf_files *disk,
                           const char *text, size_t n, size_t *out_n, char *why, size_t why_n)
{
    HS_ASSERT(conf_table_n <= HS_CONF_ROWS_MAX);
    struct rewrite *w = hs_alloc(sizeof(*w));
    if (w == NULL) {
        snprintf(why, why_n, "out of memory");
        return NULL;
    }
    struct hs_buffer old = {0};
    hs_text_decode(text, n, &old);
    w->now = c;
    w->disk = disk;
    w->why = why;
    w->why_n = why_n;
    hs_conf_copy(&w->left, c);
    reset_other(w);
    put(w, text, hs_text_mark_len(text, n));
    for (size_t at = 0, len; at < old.n; at += len) {
        len = hs_text_line_len(old.p + at, old.n - at);
        take_line(w, old.p + at, len);
    }
    bool ok = append_rest(w) && !old.failed && !w->out.failed;
    if (old.failed || w->out.failed)
        snprintf(why, why_n, "out of memory");
    if (!ok)
        hs_buffer_free(&w->out);
    char *out = w->out.p;
    *out_n = w->out.n;
    hs_buffer_free(&old);
    hs_free(w);
    return out;
}

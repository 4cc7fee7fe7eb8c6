/* From the command line and configuration files to a struct hs_conf.
 *
 * Files first, then the command line, which wins. Every error names the place
 * and quotes what was found there.
 */
#include "conf_int.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

enum {
    LINE_MAX_N = 16384,    /* bytes of a line; a longer one is refused */
    INCLUDE_DEPTH_MAX = 16 /* files that include files; also ends a circle */
};

/* False if list has the name already. A name that does not fit is left out. */
static bool add_name(char *list, size_t size, const char *name)
{
    size_t used = strlen(list), n = strlen(name);
    for (const char *p = list; (p = strstr(p, name)) != NULL; p += n) {
        bool starts = p == list || p[-1] == ' ';
        if (starts && (p[n] == '\0' || p[n] == ' '))
            return false;
    }
    if (used + n + 2 <= size)
        snprintf(list + used, size - used, "%s%s", used == 0 ? "" : " ", name);
    return true;
}

/* Each directive is named once, where it is first. */
static void note_ignored(struct conf_loader *l, const char *name, const char *value)
{
    struct hs_conf_result *r = l->r;
    const char *warning = conf_ignored_warning(name, value);
    if (warning == NULL)
        add_name(r->ignored, sizeof(r->ignored), name);
    else if (add_name(r->warned, sizeof(r->warned), name))
        conf_warn(l, "'%s' has no effect here: %s", name, warning);
}

static const char FILE_FIRST[] = "; a configuration file comes before all options";
static const char TAKEN_FOR_FILE[] =
    "; a first argument without -- is read as a configuration file";

static bool include(const struct conf_loader *outer, const char *pattern)
{
    struct conf_loader including = *outer, *l = &including;
    l->is_included = true;
    glob_t found;
    char whole[HS_PATH_MAX + CONF_VALUE_MAX + 1];
    if (l->from != NULL && pattern[0] != '/') {
        snprintf(whole, sizeof(whole), "%s/%s", l->from, pattern);
        pattern = whole;
    }
    if (l->depth == INCLUDE_DEPTH_MAX)
        return conf_refuse(l, "include '%s': more than %d files deep", pattern, INCLUDE_DEPTH_MAX);
    /* A pattern may match nothing; a plain name is tried, and its error told. */
    bool pattern_used = strpbrk(pattern, "*?[") != NULL;
    if (!pattern_used)
        return conf_load_file(l, pattern);
    if (glob(pattern, 0, NULL, &found) != 0)
        return true;
    bool ok = true;
    for (size_t i = 0; ok && i < found.gl_pathc; i++)
        ok = conf_load_file(l, found.gl_pathv[i]);
    globfree(&found);
    return ok;
}

static bool is_list(const struct conf_row *row)
{
    return row->kind == CONF_BIND || row->kind == CONF_RANGES || row->kind == CONF_LIMITS ||
           row->kind == CONF_HOSTS || row->kind == CONF_PORTS || row->valid == conf_dns_bind;
}

static bool is_repeated_flag(const struct conf_loader *l, uint32_t i)
{
    return l->line == 0 && l->r->places[i].is_set && l->r->places[i].line == 0;
}

static void warn_of_value(struct conf_loader *l, const struct conf_row *row, const char *value)
{
    int64_t v;
    char read_as[HS_ENDPOINT_TEXT_LEN];
    if (row->kind == CONF_HOSTS && conf_hosts_doubt(value, read_as))
        conf_warn(l, "'%s' reads an address as %s; write it in that form if this is what you mean",
                  row->name, read_as);
    if (conf_is_capped(row) && conf_duration(value, "s", &v) && v > row->max)
        conf_warn(l, "'%s %.200s' is above the maximum; using %lld", row->name, value,
                  (long long)row->max);
    if (row->off == offsetof(struct hs_conf, cluster_name) && value[0] == '\0')
        conf_warn(l, "cluster-name is empty, so this node talks to any node without a name");
    /* Stock servers take a name, and connect to it. */
    if (row->off == offsetof(struct hs_conf, announce_ip) && value[0] != '\0' &&
        !hs_wire_ip_valid(value))
        conf_warn(l,
                  "'%s %.200s' is not an IP address: hearsayd peers will use the source address of "
                  "this node's connections. Put a host name in cluster-announce-hostname.",
                  row->name, value);
}

static bool ignored(struct conf_loader *l, const char *name, const char *value, int values_n)
{
    /* In a file the rest of the line is lost, here it may have been the file. */
    if (l->line == 0 && values_n > 1 && !conf_ignored_is_list(name))
        return conf_refuse(l, "%s takes one value%s", name, FILE_FIRST);
    note_ignored(l, name, value);
    return true;
}

/* Of two lines in a file, or of two flags, the last one counts. Their author may not know that. */
static void warn_of_first(struct conf_loader *l, uint32_t i, const char *before)
{
    const struct conf_row *row = &conf_table[i];
    const struct hs_conf_place *earlier = &l->r->places[i];
    struct conf_loader first = *l;
    char now[CONF_VALUE_MAX];
    first.line = earlier->line;
    conf_value_get(l->c, row, now, sizeof(now));
    if (strcmp(before, now) == 0 || row->kind == CONF_LIMITS)
        return;
    if (is_repeated_flag(l, i))
        conf_warn(l, "only the last --%s has an effect%s", row->name,
                  is_list(row) ? ". List all values after one flag" : "");
    else if (l->file != 0 && earlier->file == l->file)
        conf_warn(
            &first, "this '%s' has no effect: line %u sets it again, and the last line wins%s",
            row->name, (unsigned)l->line, is_list(row) ? ". List all values on one line" : "");
}

static bool is_blank(const char *value)
{
    return value[strspn(value, " \t\r\n")] == '\0';
}

/* An unset shell variable must not turn a protection off. Earlier releases accepted the empty
 * values, so a file from their CONFIG REWRITE only gets a warning. */
static bool check_not_empty(struct conf_loader *l, const struct conf_row *row, const char *value)
{
    const char *effect = row->off == offsetof(struct hs_conf, key_file) ? "leaves the bus open"
                         : row->off == offsetof(struct hs_conf, consul_token_file)
                             ? "takes writes without a token"
                         : row->off == offsetof(struct hs_conf, fleet) ? "joins no fleet"
                                                                       : NULL;
    if (effect == NULL || !is_blank(value))
        return true;
    if (!l->is_rewritten)
        return conf_refuse(l, "%s is empty; give a value, or leave the directive out", row->name);
    conf_warn(l, "%s is empty, so this node %s; give a value, or remove the line", row->name,
              effect);
    return true;
}

/* " (1-100 ms; default 50)" */
static void put_amounts(const struct conf_row *row, char *buf, size_t n)
{
    char range[64];
    buf[0] = '\0';
    if (row->kind != CONF_INT && row->kind != CONF_MEMORY)
        return;
    conf_value_range(row, range, sizeof(range));
    snprintf(buf, n, " (%s%s%s; default %s)%s", range, row->unit[0] != '\0' ? " " : "", row->unit,
             row->initial,
             conf_is_duration(row) ? "; a duration may have a unit, as in 1.5s or 2min" : "");
}

/* As in "cluster-node-timeout 15 s". */
static bool is_spaced_duration(const struct conf_row *row, const char *value)
{
    int64_t us;
    return conf_is_duration(row) && hs_duration_parse(value, 0, &us);
}

static bool directive(struct conf_loader *l, const char *name, const char *value, int values_n)
{
    char why[256], amounts[128], redacted[256], before[CONF_VALUE_MAX], all[2 * CONF_VALUE_MAX];
    if (strcasecmp(name, "include") == 0 && values_n == 1)
        return include(l, value);
    uint32_t i = hs_conf_find(name, strlen(name));
    if (i == HS_NIL) {
        conf_note_restriction(l, name, value);
        return hs_conf_is_ignored(name, strlen(name)) ? ignored(l, name, value, values_n)
                                                      : conf_unknown(l, name, value, values_n);
    }
    const struct conf_row *row = &conf_table[i];
    /* A password stays out of the log even when it is wrong. */
    const char *shown = conf_is_secret(row) ? "..." : hs_redact(value, redacted, sizeof(redacted));
    if (values_n == 0 || (values_n > 1 && !is_list(row) && !is_spaced_duration(row, value)))
        return conf_refuse(l, "'%.100s %.200s': %s takes %s value%s", name, shown, row->name,
                           is_list(row) ? "at least one" : "one",
                           l->line == 0 && values_n > 1 ? FILE_FIRST : "");
    if (row->off == offsetof(struct hs_conf, join) && is_blank(value))
        return conf_skip_empty_join(l, i);
    if (!check_not_empty(l, row, value))
        return false;
    HS_ASSERT(i < HS_CONF_ROWS_MAX);
    conf_value_get(l->c, row, before, sizeof(before));
    bool adds_up = row->off == offsetof(struct hs_conf, join) && is_repeated_flag(l, i);
    snprintf(all, sizeof(all), "%s%s%s", adds_up ? before : "", adds_up ? " " : "", value);
    if (!conf_value_set(l->c, row, all, why, sizeof(why))) {
        put_amounts(row, amounts, sizeof(amounts));
        return conf_refuse(l, "'%.100s %.200s': %s%s", name, shown, why, amounts);
    }
    if (!adds_up)
        warn_of_first(l, i, before);
    l->r->places[i] = (struct hs_conf_place){l->file, l->line, true};
    warn_of_value(l, row, value);
    return true;
}

static bool load_tag(struct conf_loader *l, const struct hs_arg *args, int n)
{
    const char *why = conf_tags_add(l->c->announce_tags, args + 1, n - 1);
    if (why != NULL)
        return conf_refuse(l, "'cluster-announce-tag %.100s': %s", n > 1 ? args[1].p : "", why);
    l->r->places[hs_conf_find(args[0].p, args[0].n)] =
        (struct hs_conf_place){l->file, l->line, true};
    return true;
}

static bool load_service(struct conf_loader *l, const struct hs_arg *args, int n)
{
    const char *why = conf_services_add(&l->c->services, args + 1, n - 1);
    return why == NULL || conf_refuse(l, "'service %.100s': %s", n > 1 ? args[1].p : "", why);
}

static bool exposes_key(const char *name, const struct hs_arg *args, int n)
{
    for (int i = 1; i < n; i++)
        if (conf_exposes_key(name, args[i].p))
            return true;
    return false;
}

bool conf_load_words(struct conf_loader *l, const struct hs_arg *args, int n)
{
    char name[CONF_VALUE_MAX], value[CONF_VALUE_MAX], why[80];
    if (!conf_words_join(args, 1, name))
        return conf_refuse(l, "the directive's name is too long");
    for (char *p = name; *p != '\0'; p++)
        *p = (char)tolower((unsigned char)*p);
    if (exposes_key(name, args, n))
        return conf_refuse(l,
                           "the value of '%.100s' is a secret key; save the key in a file, and "
                           "give the path of that file",
                           name);
    uint32_t i = hs_conf_find(name, strlen(name));
    if (i != HS_NIL && conf_is_omitted(&conf_table[i], why, sizeof(why)))
        return conf_refuse(l, "'%s': %s; remove the directive, or use a full build", name, why);
    if (strcmp(name, "user") == 0)
        return conf_load_user(l, args + 1, n - 1);
    if (strcmp(name, "service") == 0)
        return load_service(l, args, n);
    if (conf_is_tags(&args[0]))
        return load_tag(l, args, n);
    /* Long lists (save points) belong to directives we ignore. */
    if (!conf_words_join(args + 1, n - 1, value) && i != HS_NIL)
        return conf_refuse(l, "the value of '%.100s' is too long", name);
    return directive(l, name, value, n - 1);
}

static bool is_known(const char *name)
{
    return hs_conf_find(name, strlen(name)) != HS_NIL || hs_conf_is_ignored(name, strlen(name)) ||
           strcasecmp(name, "user") == 0 || strcasecmp(name, "include") == 0;
}

/* The n bytes include the line end. */
static bool file_line(struct conf_loader *l, const char *text, size_t n)
{
    struct hs_arg args[CONF_WORDS_MAX];
    char line[LINE_MAX_N], name[64];
    if (memchr(text, '\0', n) != NULL)
        return conf_refuse(l, "a NUL byte: this is not a text file");
    if (n >= sizeof(line))
        return conf_refuse(l, "a line of more than %d bytes", LINE_MAX_N - 1);
    memcpy(line, text, n);
    line[n] = '\0';
    if (conf_is_login_mark(line))
        l->r->login_mark = (struct hs_conf_place){l->file, l->line, true};
    snprintf(name, sizeof(name), "%s", line + strspn(line, " \t"));
    name[strcspn(name, " \t\r\n")] = '\0'; /* the rest may be a password */
    int args_n = conf_line_split(line, args);
    if (args_n < 0)
        return conf_refuse_line(l, is_known(name) ? name : "...", text, n);
    if (args_n > 0 && !l->is_included)
        l->c->has_directives = true;
    return args_n == 0 || conf_load_words(l, args, args_n);
}

bool conf_load_text(struct conf_loader *l, const char *text, size_t n)
{
    l->line = 1;
    l->is_rewritten = memmem(text, n, CONF_REWRITE_MARK, strlen(CONF_REWRITE_MARK)) != NULL;
    for (size_t at = 0; at < n; l->line++) {
        size_t len = hs_text_line_len(text + at, n - at);
        if (!file_line(l, text + at, len))
            return false;
        at += len;
    }
    l->line = 0;
    return true;
}

bool conf_load_file(struct conf_loader *l, const char *path)
{
    struct conf_loader inner = *l;
    inner.place = path;
    inner.line = 0;
    inner.depth++;
    bool standard = strcmp(path, "-") == 0 && l->depth == 0;
    int fd = standard ? STDIN_FILENO : open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return l->depth == 0 ? conf_refuse(&inner, "cannot open it: %s%s", strerror(errno),
                                           strpbrk(path, "./") == NULL ? TAKEN_FOR_FILE : "")
                             : conf_refuse(l, "cannot open '%.300s': %s", path, strerror(errno));
    }
    if (standard)
        inner.place = "standard input";
    inner.file = conf_add_file(l->r, inner.place);
    struct hs_buffer bytes = {0}, text = {0};
    int err = hs_text_read_bytes(fd, CONF_FILE_MAX, &bytes);
    if (!standard)
        close(fd);
    if (err == 0)
        hs_text_decode(bytes.p, bytes.n, &text);
    hs_buffer_free(&bytes);
    bool ok = err != 0 || text.failed
                  ? conf_refuse(&inner, "cannot read it: %s", strerror(err != 0 ? -err : ENOMEM))
              : conf_is_acl_file(&inner, text.p, text.n)
                  ? conf_load_acl_text(&inner, text.p, text.n)
                  : conf_load_text(&inner, text.p, text.n);
    hs_buffer_free(&text);
    return ok;
}

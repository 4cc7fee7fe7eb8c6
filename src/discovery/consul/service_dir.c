/* service_dir.c - reads Consul's service definition files.
 *
 * The files also hold the settings of Consul's agent, which are skipped. One faulty definition
 * fails the whole directory, so that no instance is ever listed without one of its checks. A
 * check can refer to an instance in a later file, so the files are read in two passes.
 */
#include "reader.h"

#include "hearsay/file.h"
#include "hearsay/text_file.h"

#include <dirent.h>
#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>

/* Both limits are far beyond what the 64 instances of a member need. */
enum { FILE_MAX = 1 << 20, FILES_MAX = 1024 };

struct loader {
    const char *dir;
    struct hs_field_buffer *fields;
    const struct hs_consul_dir_report *to;
    enum dir_pass pass;
    size_t names_n;
    char names[FILES_MAX][NAME_MAX + 1];
    char text[FILE_MAX + 1];
};

/* Reads each byte that is not UTF-8 as Latin-1. Such bytes occur only in strings. */
static void escape_latin1(const char *text, size_t n, struct hs_buffer *out)
{
    for (size_t i = 0, len; i<n; i += len> 0 ? len : 1)
        if ((len = hs_utf8_len(text + i, n - i)) > 0)
            hs_buffer_put(out, text + i, len);
        else
            hs_buffer_printf(out, "\\u%04x", (uint8_t)text[i]);
}

static void put_check(const struct reader *r, json_t *check)
{
    const char *instance = reader_text(r, check, "ServiceID");
    struct hs_fields before = hs_fields_of(r->out), found;
    if (instance[0] != '\0' && !hs_fields_find(before, "service=", "id=", instance, &found))
        reader_complain(r, "ServiceID", "names no configured instance");
    hs_fields_put(r->out, "service=");
    hs_fields_put(r->out, "id=%s", instance);
    check_json_put(r, check);
    struct hs_fields added = {before.end, hs_fields_of(r->out).end};
    if (hs_fields_find(before, "check=", "check=", hs_fields_get(added, "check=", ""), &found))
        reader_complain(r, "ID", "is the ID of another check too");
}

/* The key may have one definition, or an array of them. */
static void put_each(const struct reader *r, json_t *file, const char *key,
                     void (*put)(const struct reader *, json_t *))
{
    json_t *v = reader_find(file, key);
    size_t n = json_is_array(v) ? json_array_size(v) : !reader_is_empty(v);
    for (size_t i = 0; i < n && r->refusal->status == 0; i++) {
        json_t *one = json_is_array(v) ? json_array_get(v, i) : v;
        const char *name = json_string_value(reader_find(one, "Name"));
        if (json_is_object(one))
            put(r, one);
        else
            reader_complain(r, key, "must be an object, or an array of objects");
        if (r->refusal->status != 0 && name != NULL) {
            struct refusal inner = *r->refusal;
            refuse(r->refusal, inner.status, "%s '%.64s': %s",
                   put == put_check ? "check" : "service", name, inner.why);
        }
    }
}

static bool parse_utf8(const char *text, size_t n, enum dir_pass pass, struct hs_field_buffer *out,
                       struct refusal *r)
{
    const struct reader reader = {out, r, true};
    json_error_t error;
    size_t blank_n = 0;
    while (blank_n < n && memchr(" \t\r\n", text[blank_n], strlen(" \t\r\n")) != NULL)
        blank_n++;
    if (blank_n == n)
        return true;
    json_t *file = json_loadb(text, n, 0, &error);
    if (file == NULL)
        return refuse(r, MHD_HTTP_BAD_REQUEST, "line %d is not JSON: %s", error.line,
                      reader_syntax_error(&error));
    if (!json_is_object(file))
        refuse(r, MHD_HTTP_BAD_REQUEST, "the file must hold a JSON object");
    else if (reader_find(file, "Name") != NULL)
        refuse(r, MHD_HTTP_BAD_REQUEST, "a definition must stand within {\"service\": ...}");
    reader_refuse_twins(&reader, file, "service services check checks");
    if (pass == PASS_INSTANCES) {
        put_each(&reader, file, "services", service_json_put);
        put_each(&reader, file, "service", service_json_put);
    } else {
        put_each(&reader, file, "checks", put_check);
        put_each(&reader, file, "check", put_check);
    }
    json_decref(file);
    return r->status == 0;
}

bool service_dir_parse(const char *text, size_t n, enum dir_pass pass, struct hs_field_buffer *out,
                       struct refusal *r)
{
    struct hs_buffer decoded = {0}, utf8 = {0};
    hs_text_decode(text, n, &decoded);
    escape_latin1(decoded.p, decoded.n, &utf8);
    bool ok = decoded.failed || utf8.failed
                  ? refuse(r, MHD_HTTP_SERVICE_UNAVAILABLE, "out of memory")
                  : parse_utf8(utf8.p, utf8.n, pass, out, r);
    hs_buffer_free(&decoded);
    hs_buffer_free(&utf8);
    return ok;
}

static bool load_file(struct loader *l, const char *path, struct refusal *r)
{
    struct stat st;
    if (stat(path, &st) == 0 && !S_ISREG(st.st_mode)) /* a pipe would block */
        return S_ISDIR(st.st_mode) || refuse(r, MHD_HTTP_BAD_REQUEST, "not a regular file");
    ssize_t n = hs_file_read(path, l->text, sizeof(l->text));
    if (n < 0 || n > FILE_MAX)
        return refuse(r, MHD_HTTP_BAD_REQUEST, "%s",
                      n < 0 ? strerror((int)-n) : "the file exceeds the limit of 1 MiB");
    return service_dir_parse(l->text, (size_t)n, l->pass, l->fields, r);
}

static bool has_suffix(const char *name, const char *suffix)
{
    return strlen(name) > strlen(suffix) &&
           strcmp(strchr(name, '\0') - strlen(suffix), suffix) == 0;
}

/* The name of a file can have any bytes. */
static void report(const struct hs_consul_dir_report *to, bool is_error, char *sentence)
{
    hs_make_printable(sentence);
    to->report(to->ctx, is_error, sentence);
}

/* Consul skips such a file too. */
static bool has_miscased_suffix(const char *name)
{
    const char *dot = strrchr(name, '.');
    return dot != NULL && strcasecmp(dot, ".json") == 0 && strcmp(dot, ".json") != 0;
}

/* A faulty file adds nothing, so that the errors of the later files are their own. */
static bool load_entry(struct loader *l, const char *name)
{
    char path[HS_PATH_MAX + NAME_MAX + 2], sentence[sizeof(path) + WHY_SIZE + 2];
    struct refusal r = {0};
    uint32_t before_n = l->fields->n;
    snprintf(path, sizeof(path), "%s/%s", l->dir, name);
    if (l->pass == PASS_INSTANCES && has_suffix(name, ".hcl")) {
        snprintf(
            sentence, sizeof(sentence),
            "%s is not loaded, because hearsayd does not read HCL; convert its services to JSON",
            path);
        report(l->to, false, sentence);
    }
    if (l->pass == PASS_INSTANCES && has_miscased_suffix(name)) {
        snprintf(sentence, sizeof(sentence),
                 "%s is not loaded; its name must end in lower-case .json", path);
        report(l->to, false, sentence);
    }
    if (!has_suffix(name, ".json") || load_file(l, path, &r))
        return true;
    l->fields->n = before_n;
    l->fields->is_full = false;
    snprintf(sentence, sizeof(sentence), "%s: %s", path, r.why);
    report(l->to, true, sentence);
    return false;
}

static int compare_names(const void *a, const void *b)
{
    return strcmp(a, b);
}

/* Returns NULL, or the error. Emacs locks a file with a dangling link named .#FILE, and macOS keeps
 * a file's attributes in ._FILE. */
static const char *list_files(struct loader *l, const char *path)
{
    const char *why = NULL;
    DIR *dir = opendir(path);
    if (dir == NULL)
        return strerror(errno);
    errno = 0;
    for (const struct dirent *e; why == NULL && (e = readdir(dir)) != NULL;) {
        if (!(has_suffix(e->d_name, ".json") || has_suffix(e->d_name, ".hcl") ||
              has_miscased_suffix(e->d_name)) ||
            strncmp(e->d_name, ".#", 2) == 0 || strncmp(e->d_name, "._", 2) == 0)
            continue;
        if (l->names_n == FILES_MAX)
            why = "the directory exceeds the limit of 1024 definition files";
        else
            snprintf(l->names[l->names_n++], sizeof(l->names[0]), "%s", e->d_name);
    }
    why = why == NULL && errno != 0 ? strerror(errno) : why;
    closedir(dir);
    qsort(l->names, l->names_n, sizeof(l->names[0]), compare_names);
    return why;
}

bool hs_consul_load_dir(const char *dir, struct hs_field_buffer *fields,
                        const struct hs_consul_dir_report *to)
{
    char sentence[HS_PATH_MAX + WHY_SIZE];
    struct loader *l = hs_reserve(sizeof(*l));
    const char *why = l != NULL ? list_files(l, dir) : "out of memory";
    if (why != NULL) {
        snprintf(sentence, sizeof(sentence), "consul-service-dir %s: %s", dir, why);
        report(to, true, sentence);
        hs_free(l);
        return false;
    }
    bool ok = true;
    l->dir = dir;
    l->fields = fields;
    l->to = to;
    for (l->pass = PASS_INSTANCES; l->pass <= PASS_CHECKS; l->pass++)
        for (size_t i = 0; i < l->names_n; i++)
            if (!load_entry(l, l->names[i])) {
                l->names[i][0] = '\0'; /* so that the second pass does not repeat the error */
                ok = false;
            }
    hs_free(l);
    return ok;
}

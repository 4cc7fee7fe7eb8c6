/* service_dir.c - reads Consul's service definition files.
 *
 * The files also hold the settings of Consul's agent (dir_file.c). One faulty definition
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

/* Both limits are far beyond what the 256 instances of a member need. */
enum { FILE_MAX = 1 << 20, FILES_MAX = 1024 };

struct loader {
    const char *dir;
    struct hs_field_buffer *fields;
    const struct hs_consul_dir_report *to;
    enum dir_pass pass;
    struct agent_tls tls;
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

static void read_node_meta(const struct reader *r, json_t *meta)
{
    const struct dir_file *f = r->file;
    if (!json_is_object(meta) && !reader_is_empty(meta))
        dir_file_skip(f, "'node_meta' is not served, because it is not an object");
    for (void *it = json_object_iter(meta); it != NULL; it = json_object_iter_next(meta, it)) {
        const char *key = json_object_iter_key(it);
        const char *value = json_string_value(json_object_iter_value(it));
        const char *why = value != NULL ? f->to->put_node_meta(f->to->ctx, key, value)
                                        : "its value is not a string";
        if (why != NULL)
            dir_file_skip(f, "the node_meta '%.64s' is not served, because %s", key, why);
    }
}

/* Passes node_meta on, and reports the other settings. */
static void read_settings(const struct reader *r, json_t *file)
{
    for (void *it = json_object_iter(file); it != NULL; it = json_object_iter_next(file, it)) {
        const char *key = json_object_iter_key(it);
        agent_tls_read(r->file, key, json_object_iter_value(it));
        if (reader_is_among(key, "NodeMeta"))
            read_node_meta(r, reader_object(r, json_object_iter_value(it)));
        else if (!reader_is_among(key, DIR_DEFINITION_KEYS) && !agent_tls_has_key(key))
            dir_file_ignore(r->file, key);
    }
}

/* Only the second pass knows whether the settings of TLS are used. */
static void name_unused_tls(const struct dir_file *f, json_t *file)
{
    for (void *it = json_object_iter(file); it != NULL; it = json_object_iter_next(file, it))
        if (agent_tls_has_key(json_object_iter_key(it)) && (f->tls == NULL || !f->tls->is_enabled))
            dir_file_ignore(f, json_object_iter_key(it));
}

/* Of a repeated key, only the last value counts, as in Consul. */
static json_t *load_json(const struct dir_file *f, const char *text, size_t n, enum dir_pass pass,
                         json_error_t *error)
{
    json_t *file = json_loadb(text, n, JSON_REJECT_DUPLICATES, error);
    if (file != NULL || json_error_code(error) != json_error_duplicate_key)
        return file;
    if (pass == PASS_INSTANCES)
        dir_file_skip(f, "line %d repeats a key, whose earlier value is not loaded", error->line);
    return json_loadb(text, n, 0, error);
}

static bool parse_utf8(const struct dir_file *f, const char *text, size_t n, enum dir_pass pass,
                       struct hs_field_buffer *out, struct refusal *r)
{
    const struct reader reader = {out, r, true, f};
    json_error_t error;
    size_t blank_n = 0;
    while (blank_n < n && memchr(" \t\r\n", text[blank_n], strlen(" \t\r\n")) != NULL)
        blank_n++;
    if (blank_n == n)
        return true;
    json_t *file = load_json(f, text, n, pass, &error);
    if (file == NULL)
        return refuse(r, MHD_HTTP_BAD_REQUEST, "line %d is not JSON: %s", error.line,
                      reader_syntax_error(&error));
    if (!json_is_object(file))
        refuse(r, MHD_HTTP_BAD_REQUEST, "the file must hold a JSON object");
    else if (reader_find(file, "Name") != NULL)
        refuse(r, MHD_HTTP_BAD_REQUEST, "a definition must stand within {\"service\": ...}");
    reader_refuse_twins(&reader, file, DIR_DEFINITION_KEYS);
    if (pass == PASS_INSTANCES) {
        put_each(&reader, file, "services", service_json_put);
        put_each(&reader, file, "service", service_json_put);
        if (r->status == 0)
            read_settings(&reader, file);
    } else {
        put_each(&reader, file, "checks", put_check);
        put_each(&reader, file, "check", put_check);
        name_unused_tls(f, file);
    }
    json_decref(file);
    return r->status == 0;
}

bool service_dir_parse(const struct dir_file *f, const char *text, size_t n, enum dir_pass pass,
                       struct hs_field_buffer *out, struct refusal *r)
{
    struct hs_buffer decoded = {0}, utf8 = {0};
    hs_text_decode(text, n, &decoded);
    escape_latin1(decoded.p, decoded.n, &utf8);
    bool ok = decoded.failed || utf8.failed
                  ? refuse(r, MHD_HTTP_SERVICE_UNAVAILABLE, "out of memory")
                  : parse_utf8(f, utf8.p, utf8.n, pass, out, r);
    hs_buffer_free(&decoded);
    hs_buffer_free(&utf8);
    return ok;
}

/* Returns the length of the text, or -1 after a refusal. A directory counts as empty. */
static ssize_t read_file(struct loader *l, const char *path, struct refusal *r)
{
    struct stat st;
    bool is_special = stat(path, &st) == 0 && !S_ISREG(st.st_mode); /* a pipe would block */
    ssize_t n = is_special ? 0 : hs_file_read(path, l->text, sizeof(l->text));
    if (is_special && !S_ISDIR(st.st_mode))
        refuse(r, MHD_HTTP_BAD_REQUEST, "not a regular file");
    else if (n < 0 || n > FILE_MAX)
        refuse(r, MHD_HTTP_BAD_REQUEST, "%s",
               n < 0 ? strerror((int)-n) : "the file exceeds the limit of 1 MiB");
    return r->status == 0 ? n : -1;
}

static void scan_file(struct loader *l, const struct dir_file *f)
{
    struct refusal r = {0};
    struct hs_buffer decoded = {0};
    ssize_t n = read_file(l, f->path, &r);
    if (n > 0)
        hs_text_decode(l->text, (size_t)n, &decoded);
    if (n < 0 || decoded.failed)
        dir_file_skip(f, "the file is not loaded, and may define a service: %.200s",
                      n < 0 ? r.why : "out of memory");
    else if (decoded.n > 0)
        foreign_file_scan(f, decoded.p, decoded.n);
    hs_buffer_free(&decoded);
}

static bool has_suffix(const char *name, const char *suffix)
{
    return strlen(name) > strlen(suffix) &&
           strcmp(strchr(name, '\0') - strlen(suffix), suffix) == 0;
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
    char path[HS_PATH_MAX + NAME_MAX + 2], why[2 * WHY_SIZE];
    const struct dir_file f = {path, l->to, &l->tls};
    struct refusal r = {0};
    uint32_t before_n = l->fields->n;
    snprintf(path, sizeof(path), "%s/%s", l->dir, name);
    if (!has_suffix(name, ".json")) {
        if (l->pass == PASS_INSTANCES)
            scan_file(l, &f);
        return true;
    }
    ssize_t n = read_file(l, path, &r);
    if (n >= 0 && service_dir_parse(&f, l->text, (size_t)n, l->pass, l->fields, &r))
        return true;
    l->fields->n = before_n;
    l->fields->is_full = false;
    dir_file_fail(&f, refusal_text(&r, why));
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

bool hs_consul_load_dir(const char *dir, struct hs_field_buffer *fields, struct hs_check_tls *tls,
                        const struct hs_consul_dir_report *to)
{
    char subject[HS_PATH_MAX + sizeof("consul-service-dir ")];
    struct loader *l = hs_reserve(sizeof(*l));
    const char *why = l != NULL ? list_files(l, dir) : "out of memory";
    snprintf(subject, sizeof(subject), "consul-service-dir %s", dir);
    if (why != NULL) {
        dir_file_fail(&(struct dir_file){subject, to, NULL}, why);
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
    agent_tls_finish(&(struct dir_file){subject, to, &l->tls}, tls);
    hs_free(l);
    return ok;
}

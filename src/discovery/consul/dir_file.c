/* dir_file.c - what a file of consul-service-dir has besides its definitions.
 *
 * Nothing is dropped silently. A lost definition or a lost entry of node_meta changes answers, so
 * it counts as skipped. Any other setting of Consul's agent is only named.
 */
#include "reader.h"

#include <limits.h>
#include <stdarg.h>

static void report(const struct dir_file *f, enum hs_consul_finding kind, const char *key,
                   const char *what)
{
    char sentence[HS_PATH_MAX + NAME_MAX + 2 * WHY_SIZE];
    snprintf(sentence, sizeof(sentence), "%s: %s", f->path, what);
    hs_make_printable(sentence); /* the name of a file can have any bytes */
    f->to->report(f->to->ctx, kind, key, sentence);
}

void dir_file_fail(const struct dir_file *f, const char *why)
{
    report(f, HS_CONSUL_FAULTY, "", why);
}

void dir_file_skip(const struct dir_file *f, const char *fmt, ...)
{
    char what[WHY_SIZE];
    va_list args;
    va_start(args, fmt);
    vsnprintf(what, sizeof(what), fmt, args);
    va_end(args);
    report(f, HS_CONSUL_SKIPPED, "", what);
}

void dir_file_ignore(const struct dir_file *f, const char *key)
{
    char what[WHY_SIZE];
    snprintf(what, sizeof(what), "the setting '%.*s' is ignored", DIR_KEY_SIZE - 1, key);
    report(f, HS_CONSUL_IGNORED, key, what);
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

void dir_file_read_settings(const struct reader *r, json_t *file)
{
    for (void *it = json_object_iter(file); it != NULL; it = json_object_iter_next(file, it)) {
        const char *key = json_object_iter_key(it);
        if (reader_is_among(key, "NodeMeta"))
            read_node_meta(r, reader_object(r, json_object_iter_value(it)));
        else if (!reader_is_among(key, DIR_DEFINITION_KEYS))
            dir_file_ignore(r->file, key);
    }
}

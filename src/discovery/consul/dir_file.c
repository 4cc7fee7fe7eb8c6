/* dir_file.c - reports the parts of a file of consul-service-dir that are not loaded.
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
    char sentence[HS_PATH_MAX + NAME_MAX + 3 * WHY_SIZE];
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

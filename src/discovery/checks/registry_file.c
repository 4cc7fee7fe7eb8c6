/* registry_file.c - keeps the registered instances in a file (docs/reference/consul.md).
 *
 * The file has a line with its version, a line for each field, and a last line, which shows that
 * the file is whole. '%' and control characters are written as %XX.
 */
#include "checks_int.h"

#include "hearsay/file.h"

#include <errno.h>

#define FIRST_LINE "hearsay-services 1\n"
#define LAST_LINE "end\n"

enum {
    FILE_MAX = 3 * HS_DEFINITIONS_MAX + sizeof(FIRST_LINE LAST_LINE),
    RETRY_MS = 1000,
    STOP_WAIT_MS = 1000,
};

static size_t encode(struct hs_fields f, char *text)
{
    char *p = stpcpy(text, FIRST_LINE);
    for (; f.p < f.end; f.p++)
        if (*f.p == '\0')
            *p++ = '\n';
        else if (*f.p == '%' || (unsigned char)*f.p < ' ')
            p += snprintf(p, sizeof("%XX"), "%%%02X", (unsigned char)*f.p);
        else
            *p++ = *f.p;
    return (size_t)(stpcpy(p, LAST_LINE) - text);
}

/* Checks the instances so far at the end of each, so that an error has a line. `text` ends with a
 * NUL. Returns NULL, or what is wrong at *line. */
static const char *decode(const char *text, struct hs_field_buffer *b, uint32_t *line)
{
    uint32_t next_line = 2;
    *line = 1;
    if (strncmp(text, FIRST_LINE, strlen(FIRST_LINE)) != 0)
        return "this version of hearsayd reads only the format 'hearsay-services 1'";
    for (text += strlen(FIRST_LINE);; next_line++) {
        size_t n = strcspn(text, "\n");
        bool is_last = strcmp(text, LAST_LINE) == 0;
        if (is_last || strncmp(text, "service=", strlen("service=")) == 0) {
            const char *why = hs_definitions_check_buffer(b);
            if (why != NULL || is_last)
                return why;
            *line = next_line;
        }
        if (text[n] != '\n' || b->n + 1 >= sizeof(b->p)) {
            *line = next_line;
            return "the file is cut off, or exceeds 96 KiB of definitions";
        }
        b->n += (uint32_t)hs_percent_decode(text, n, b->p + b->n, sizeof(b->p) - b->n) + 1;
        text += n + 1;
    }
}

bool hs_checks_restore(struct hs_checks *k, const char *path, char *why, size_t why_n)
{
    struct hs_field_buffer *b = &k->registry.scratch;
    char *text = hs_reserve(FILE_MAX + 1);
    ssize_t n = text != NULL ? hs_file_read(path, text, FILE_MAX) : -ENOMEM;
    uint32_t line = 0;
    hs_fields_clear(b);
    const char *wrong = n >= 0 ? decode(text, b, &line) : NULL;
    hs_free(text);
    wrong = wrong != NULL ? wrong : registry_restore(k, hs_fields_of(b));
    if (n < 0 && n != -ENOENT)
        snprintf(why, why_n, "%s: %s", path, strerror((int)-n));
    else if (wrong != NULL)
        snprintf(why, why_n, "%s:%u: %s", path, line, wrong);
    else
        return snprintf(k->file.path, sizeof(k->file.path), "%s", path) > 0;
    return false;
}

static void end_save(struct hs_checks *k, int err, int64_t now)
{
    struct registry_file *f = &k->file;
    if (err != 0 && atomic_load(&f->lost) <= atomic_load(&f->saved))
        hs_log(HS_LOG_WARNING,
               "Cannot save the registered services in '%s': %s. They stay in effect, and the "
               "save is retried every second.",
               f->path, strerror(-err));
    f->retry_at = err != 0 ? now + RETRY_MS : 0;
    atomic_store(err == 0 ? &f->saved : &f->lost, f->saving);
    if (k->conf.progress != NULL)
        hs_wake_force(k->conf.progress);
}

void registry_file_advance(struct hs_checks *k, int64_t now)
{
    struct registry_file *f = &k->file;
    struct registry *r = &k->registry;
    int err;
    if (f->save != NULL && hs_save_collect(&f->save, &err))
        end_save(k, err, now);
    if (f->path[0] == '\0' || f->save != NULL || now < f->retry_at)
        return;
    hs_lock_take(r->lock);
    bool is_due = r->last_to_save > atomic_load(&f->saved);
    char *text =
        is_due ? hs_alloc_raw(3 * (size_t)r->registered.n + sizeof(FIRST_LINE LAST_LINE)) : NULL;
    size_t n = text != NULL ? encode(hs_fields_of(&r->registered), text) : 0;
    f->saving = r->changes_n;
    hs_lock_release(r->lock);
    if (!is_due)
        return;
    f->retry_at = 0;
    err = text != NULL ? hs_save_begin(&f->save, f->path, text, n, k->wake.fd) : -ENOMEM;
    hs_free(text);
    if (err != 0)
        end_save(k, err, now);
}

void registry_file_fini(struct hs_checks *k)
{
    hs_mono until = {hs_clock().mono.ms + STOP_WAIT_MS};
    hs_save_wait(k->file.save, until);
    registry_file_advance(k, hs_clock().mono.ms);
    hs_save_wait(k->file.save, until);
    hs_save_release(k->file.save);
    k->file.save = NULL;
}

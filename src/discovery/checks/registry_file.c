/* registry_file.c - keeps the registrations in a file that only its owner can read. */
#include "checks_int.h"

#include "hearsay/file.h"

#include <errno.h>
#include <sys/stat.h>

enum {
    FILE_MAX = REGISTRY_TEXT_SIZE(HS_DEFINITIONS_MAX),
    FILE_MODE = 0600, /* the headers of checks may hold credentials */
    RETRY_MS = 1000,
    STOP_WAIT_MS = 1000,
};

bool hs_checks_restore(struct hs_checks *k, const char *path, char *why, size_t why_n)
{
    struct registry *r = &k->registry;
    char *text = hs_reserve(FILE_MAX + 1);
    ssize_t n = text != NULL ? hs_file_read(path, text, FILE_MAX) : -ENOMEM;
    uint32_t line = 0;
    const char *wrong =
        n >= 0 ? registry_text_read(text, (size_t)n, &r->scratch, &r->composition, &line) : NULL;
    hs_free(text);
    if (n < 0 && n != -ENOENT) {
        snprintf(why, why_n, "%s: %s", path, strerror((int)-n));
        return false;
    }
    if (n >= 0 && chmod(path, FILE_MODE) != 0)
        hs_log(HS_LOG_WARNING, "Cannot make '%s' private: %s. The next save replaces the file.",
               path, strerror(errno));
    if (wrong != NULL) {
        snprintf(why, why_n, "%s:%u: %s", path, line, wrong);
        return false;
    }
    registry_restore(k, hs_fields_of(&r->scratch));
    snprintf(k->file.path, sizeof(k->file.path), "%s", path);
    return true;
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
    char *text = is_due ? hs_alloc_raw(REGISTRY_TEXT_SIZE((size_t)r->registered.n)) : NULL;
    size_t n = text != NULL ? registry_text_write(hs_fields_of(&r->registered), text) : 0;
    f->saving = r->changes_n;
    hs_lock_release(r->lock);
    if (!is_due)
        return;
    f->retry_at = 0;
    err = text != NULL ? hs_save_begin_with_mode(&f->save, f->path, text, n, FILE_MODE, k->wake.fd)
                       : -ENOMEM;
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

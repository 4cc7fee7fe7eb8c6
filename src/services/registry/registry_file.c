/* registry_file.c - keeps the registrations and the reports in two files that only their owner can
 * read. */
#include "registry_int.h"

#include "hearsay/file.h"
#include "hearsay/text_file.h"

#include <errno.h>
#include <sys/stat.h>

enum {
    FILE_MAX = REGISTRY_TEXT_SIZE(HS_DEFINITIONS_MAX),
    FILE_MODE = 0600, /* the headers of checks may hold credentials */
    RETRY_MS = 1000,
    TIMES_PAUSE_MS = 1000, /* between saves that only renew times; a crash loses that much */
    STOP_WAIT_MS = 1000,
};

static void restore_reports(struct hs_registry *r, const char *path)
{
    char text[REPORTS_TEXT_SIZE] = "";
    ssize_t n = hs_file_load(path, text, sizeof(text) - 1);
    r->has_saved = n != -ENOENT;
    r->has_lost_reports = r->has_saved && !reports_text_read(text, hs_clock().mono, hs_boot_now(),
                                                             &r->saved, r->drain_reason);
    if (r->has_lost_reports)
        hs_log(HS_LOG_WARNING,
               "Cannot read all reports in '%s': %s. A TTL check whose report is lost "
               "fails until its next report.",
               path,
               n < 0    ? strerror((int)-n)
               : n == 0 ? "the last save has failed"
                        : "the file is damaged");
}

bool hs_registry_restore(struct hs_registry *r, const char *stem, char *why, size_t why_n)
{
    char *path = r->files[FILE_SERVICES].path, *text = hs_reserve(FILE_MAX + 1);
    snprintf(path, sizeof(r->files[0].path), "%s.services", stem);
    snprintf(r->files[FILE_REPORTS].path, sizeof(r->files[0].path), "%s.reports", stem);
    ssize_t n = text != NULL ? hs_file_load(path, text, FILE_MAX) : -ENOMEM;
    uint32_t line = 0;
    struct hs_buffer decoded = {0}; /* users may edit this file */
    hs_text_decode(text, (size_t)hs_max(n, 0), &decoded);
    hs_free(text);
    n = decoded.failed ? -ENOMEM : n;
    const char *wrong =
        n >= 0 ? registry_text_read(decoded.p, decoded.n, &r->scratch, &r->composition, &line)
               : NULL;
    hs_buffer_free(&decoded);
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
    restore_reports(r, r->files[FILE_REPORTS].path);
    registry_restore(r, hs_fields_of(&r->scratch));
    r->has_format_2 = registry_text_needs_format_2(hs_fields_of(&r->registered));
    return true;
}

static void end_save(struct hs_registry *r, struct registry_file *f, int err, int64_t now)
{
    if (err != 0 && f->retry_at == 0)
        hs_log(HS_LOG_WARNING,
               "Cannot save the registered services in '%s': %s. They stay in effect, and the "
               "save is retried every second.",
               f->path, strerror(-err));
    f->retry_at = err != 0 ? now + RETRY_MS : 0;
    atomic_store(err == 0 ? &f->saved : &f->lost, f->saving);
    if (r->conf.progress != NULL)
        hs_wake_force(r->conf.progress);
}

/* The caller holds the lock, also for the next two functions. */
static int64_t due_at(const struct hs_registry *r, enum file_kind kind)
{
    const struct registry_file *f = &r->files[kind];
    if (f->path[0] == '\0' || f->save != NULL)
        return INT64_MAX;
    if (f->retry_at != 0 || r->last_to_save[kind] > atomic_load(&f->saved))
        return f->retry_at;
    return kind == FILE_REPORTS && r->has_new_times ? r->times_at : INT64_MAX;
}

static size_t write_services(struct hs_registry *r, char *text)
{
    bool had_format_2 = r->has_format_2;
    r->has_format_2 = registry_text_needs_format_2(hs_fields_of(&r->registered));
    if (r->has_format_2 && !had_format_2)
        hs_log(HS_LOG_WARNING,
               "The file '%s' now takes format 2, which blocks a downgrade to hearsay 1.5. The "
               "guide to upgrading lists the registrations that need this format.",
               r->files[FILE_SERVICES].path);
    hs_fields_clear(&r->scratch);
    hs_fields_append(&r->scratch, hs_fields_of(&r->registered));
    beats_put_results(&r->scratch, &r->beats);
    return registry_text_write(hs_fields_of(&r->scratch), text);
}

static size_t write_reports(struct hs_registry *r, char *text, int64_t now)
{
    r->has_new_times = false;
    r->times_at = now + TIMES_PAUSE_MS;
    return reports_text_write(&r->beats, r->drain_reason, hs_clock().mono, hs_boot_now(), text);
}

static int64_t advance(struct hs_registry *r, enum file_kind kind, int64_t now)
{
    struct registry_file *f = &r->files[kind];
    int err;
    if (f->save != NULL && hs_save_collect(&f->save, &err))
        end_save(r, f, err, now);
    hs_lock_take(r->lock);
    int64_t at = due_at(r, kind);
    if (now < at) {
        hs_lock_release(r->lock);
        return at;
    }
    char *text = hs_alloc_raw(kind == FILE_SERVICES ? REGISTRY_TEXT_SIZE((size_t)r->registered.n)
                                                    : REPORTS_TEXT_SIZE);
    size_t n = text == NULL            ? 0
               : kind == FILE_SERVICES ? write_services(r, text)
                                       : write_reports(r, text, now);
    f->saving = r->changes_n;
    hs_lock_release(r->lock);
    if (text == NULL)
        err = -ENOMEM;
    else if (kind == FILE_SERVICES)
        err = hs_save_begin_with_mode(&f->save, f->path, text, n, FILE_MODE, r->conf.work->fd);
    else /* an outdated report could let a failed instance pass after a restart */
        err = hs_save_begin_or_empty(&f->save, f->path, text, n, FILE_MODE, r->conf.work->fd);
    hs_free(text);
    if (err != 0)
        end_save(r, f, err, now);
    return err != 0 ? f->retry_at : INT64_MAX;
}

int64_t hs_registry_save(struct hs_registry *r, int64_t now)
{
    int64_t at = advance(r, FILE_REPORTS, now);
    return hs_min(at, advance(r, FILE_SERVICES, now));
}

void hs_registry_finish_saves(struct hs_registry *r)
{
    hs_mono until = {hs_clock().mono.ms + STOP_WAIT_MS};
    for (struct registry_file *f = r->files; f < r->files + FILE_KINDS; f++)
        hs_save_wait(f->save, until);
    r->times_at = 0;
    hs_lock_take(r->lock);
    for (uint32_t i = 0; i < r->beats.n; i++) /* the wall clock may have stepped since the save */
        r->has_new_times |= r->beats.v[i].ttl_ms != 0;
    hs_lock_release(r->lock);
    hs_registry_save(r, hs_clock().mono.ms);
    for (struct registry_file *f = r->files; f < r->files + FILE_KINDS; f++) {
        hs_save_wait(f->save, until);
        hs_save_release(f->save);
        f->save = NULL;
    }
}

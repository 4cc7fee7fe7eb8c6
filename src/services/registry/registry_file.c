/* registry_file.c - keeps the registrations and the reports in two files that only their owner can
 * read. */
#include "registry_int.h"

#include "hearsay/deadline.h"
#include "hearsay/text_file.h"

#include <errno.h>
#include <sys/stat.h>

enum {
    FILE_MAX = REGISTRY_TEXT_SIZE(HS_DEFINITIONS_MAX),
    FILE_MODE = 0600, /* the headers of checks may hold credentials */
    RETRY_MS = 1000,
    TIMES_PAUSE_MS = 1000, /* between saves that only renew times; a crash loses that much */
};

/* ---- writing ---- */

static void end_save(void *file, int err)
{
    struct registry_file *f = file;
    if (err != 0 && f->file.error == 0)
        hs_log(HS_LOG_WARNING,
               "Cannot save the registered services in '%s': %s. They stay in effect, and the "
               "save is retried every second.",
               f->path, strerror(-err));
    atomic_store(err == 0 ? &f->saved : &f->lost, f->saving);
    if (f->registry->conf.progress != NULL)
        hs_wake_force(f->registry->conf.progress);
}

/* The caller holds the lock, also for the next function. */
static void write_services(struct hs_registry *r, struct hs_buffer *text)
{
    if (hs_buffer_reserve(text, REGISTRY_TEXT_SIZE((size_t)r->registered.n)))
        hs_buffer_advance(text, registry_text_write(hs_fields_of(&r->registered), text->p));
}

static void write_reports(struct hs_registry *r, struct hs_buffer *text)
{
    hs_mono now = hs_clock().mono;
    r->has_new_times = false;
    r->times_at = now.ms + TIMES_PAUSE_MS;
    if (hs_buffer_reserve(text, REPORTS_TEXT_SIZE))
        hs_buffer_advance(
            text, reports_text_write(&r->beats, r->drain_reason, now, hs_boot_now(), text->p));
}

static bool write_text(void *file, struct hs_buffer *text)
{
    struct registry_file *f = file;
    struct hs_registry *r = f->registry;
    hs_lock_take(r->lock);
    (f == &r->files[FILE_SERVICES] ? write_services : write_reports)(r, text);
    f->saving = r->changes_n;
    hs_lock_release(r->lock);
    return true;
}

int64_t hs_registry_save(struct hs_registry *r, int64_t now)
{
    hs_lock_take(r->lock);
    for (enum file_kind kind = 0; kind < FILE_KINDS; kind++)
        if (r->last_to_save[kind] > r->files[kind].saving)
            hs_saved_file_mark(&r->files[kind].file, 0);
    if (r->has_new_times)
        hs_saved_file_mark(&r->files[FILE_REPORTS].file, r->times_at);
    hs_lock_release(r->lock);
    int64_t at = hs_saved_file_step(&r->files[FILE_REPORTS].file, now);
    return hs_min(at, hs_saved_file_step(&r->files[FILE_SERVICES].file, now));
}

void hs_registry_finish_saves(struct hs_registry *r, hs_mono deadline)
{
    r->times_at = 0;
    hs_lock_take(r->lock);
    for (uint32_t i = 0; i < r->beats.n; i++) /* the wall clock may have stepped since the save */
        r->has_new_times |= r->beats.v[i].ttl_ms != 0;
    hs_lock_release(r->lock);
    hs_registry_save(r, hs_clock().mono.ms); /* starts both saves side by side */
    hs_saved_file_finish(&r->files[FILE_REPORTS].file, hs_deadline_part(deadline, 2));
    hs_saved_file_finish(&r->files[FILE_SERVICES].file, deadline);
}

/* ---- the start ---- */

static void init_file(struct hs_registry *r, enum file_kind kind, const char *stem)
{
    struct registry_file *f = &r->files[kind];
    snprintf(f->path, sizeof(f->path), "%s.%s", stem,
             kind == FILE_REPORTS ? "reports" : "services");
    f->registry = r;
    f->file = (struct hs_saved_file){
        .path = f->path,
        /* An outdated report could let a failed instance pass after a restart. */
        .method = {.mode = FILE_MODE, .empties_on_failure = kind == FILE_REPORTS},
        .done_fd = r->conf.work != NULL ? r->conf.work->fd : -1,
        .retry_ms = RETRY_MS,
        .write = write_text,
        .ended = end_save,
        .ctx = f,
    };
}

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
    init_file(r, FILE_SERVICES, stem);
    init_file(r, FILE_REPORTS, stem);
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
    return true;
}

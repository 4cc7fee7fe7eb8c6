/* results.c - keeps the results of the probes for the next process, so that a quick restart changes
 * no answer. Each change is saved. An unchanged file is renewed rarely, to spare the disk, so its
 * age gives only an upper bound of the time since a crash. A restored result holds until the first
 * new probe has ended. */
#include "checks_int.h"

enum {
    RENEW_MS = 300000, /* a save costs ext4 about 30 KiB, which makes 3 GB a year */
    EXIT_MS = 5000,    /* from the last save to the exit */
    FILE_MODE = 0600,  /* as the files of the registry */
};

/* Only a planned restart hands this time over, because a crash may hide a later success or
 * registration. The downtime does not count, because no client could report meanwhile. */
static void suspend_failure(struct hs_checks *k, struct check *c)
{
    if (c->failing_at != 0)
        c->failed_ms = hs_clock().mono.ms -
                       hs_max(c->failing_at, hs_registry_registered_at(k->registry, c->target));
}

static void resume_failure(struct hs_checks *k, struct check *c)
{
    if (c->failed_ms == 0)
        return;
    c->failing_at = hs_max(hs_clock().mono.ms - c->failed_ms, 1);
    c->failed_ms = 0;
    hs_registry_note_failure(k->registry, c->target, c->failing_at);
}

void results_restore(struct hs_checks *k, uint32_t pause_ms)
{
    char text[RESULTS_TEXT_SIZE];
    ssize_t n = k->conf.stem != NULL ? hs_file_load(k->results.path, text, sizeof(text) - 1) : 0;
    if (n <= 0)
        return;
    text[n] = '\0';
    k->results.may_exist = true;
    k->results.inherited =
        results_text_read(text, hs_boot_now(), EXIT_MS + (int64_t)pause_ms, k->v, k->n);
    for (uint32_t i = 0; i < k->n; i++)
        resume_failure(k, k->v[i]);
}

static void end_save(void *checks, int err)
{
    struct hs_checks *k = checks;
    if (err != 0 && k->results.file.error == 0)
        hs_log(HS_LOG_NOTICE,
               "Cannot save the check results in '%s': %s. After a restart, each instance is "
               "missing until its first probe.",
               k->results.path, strerror(-err));
    k->results.may_exist |= err != 0;
}

/* An inherited result keeps its age, or repeated restarts could renew it for ever. */
static struct results_date date_of_results(const struct hs_checks *k, struct results_date own)
{
    for (uint32_t i = 0; i < k->n; i++)
        if (k->v[i]->is_inherited)
            return k->results.inherited;
    return own;
}

/* A node without results needs no file. */
static bool write_text(void *checks, struct hs_buffer *out)
{
    struct hs_checks *k = checks;
    struct results *r = &k->results;
    char text[RESULTS_TEXT_SIZE];
    struct results_date own = {hs_boot_now(), atomic_load(&k->stop) ? 0 : RENEW_MS};
    size_t len = results_text_write(k->v, r->is_dropped ? 0 : k->n, date_of_results(k, own), text);
    bool is_needed = len > 0 || r->may_exist;
    hs_buffer_put(out, text, len);
    r->may_exist = len > 0;
    if (is_needed)
        hs_saved_file_mark(&r->file, hs_clock().mono.ms + RENEW_MS);
    return is_needed;
}

void results_init(struct hs_checks *k)
{
    struct results *r = &k->results;
    if (k->conf.stem == NULL)
        return;
    snprintf(r->path, sizeof(r->path), "%s.results", k->conf.stem);
    r->file = (struct hs_saved_file){
        .path = r->path,
        .method = {.mode = FILE_MODE, .empties_on_failure = true, .skips_sync = true},
        .done_fd = k->wake.fd,
        .write = write_text,
        .ended = end_save,
        .ctx = k,
    };
    hs_saved_file_mark(&r->file, 0);
}

void results_finish(struct hs_checks *k, bool keeps, hs_mono deadline)
{
    struct results *r = &k->results;
    for (uint32_t i = 0; i < k->n; i++)
        suspend_failure(k, k->v[i]);
    r->is_dropped = !keeps;
    hs_saved_file_mark(&r->file, 0);
    hs_saved_file_finish(&r->file, deadline);
}

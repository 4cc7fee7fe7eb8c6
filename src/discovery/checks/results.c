/* results.c - keeps the results of the probes for the next process, so that a quick restart changes
 * no answer. Each change is saved. An unchanged file is renewed rarely, to spare the disk, so its
 * age gives only an upper bound of the time since a crash. A copy in shared memory has the exact
 * time, unless the next process gets a new /dev/shm, as a container of Docker does. */
#include "checks_int.h"

#include "hearsay/file.h"

#include <limits.h>

enum {
    RENEW_MS = 300000, /* a save costs ext4 about 30 KiB, which makes 3 GB a year */
    COPY_MS = 5000,    /* between two renewals of the copy, and from the last save to the exit */
    DOUBTED_MS = 250,  /* bridges a start and the first probe of a healthy service */
    FILE_MODE = 0600,  /* as the files of the registry */
    STOP_WAIT_MS = 500,
};

static const char *path_of(const struct hs_checks *k, char path[PATH_MAX])
{
    snprintf(path, PATH_MAX, "%s.results", k->conf.stem);
    return path;
}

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
    char path[PATH_MAX], text[RESULTS_TEXT_SIZE] = "";
    if (k->conf.stem == NULL || hs_file_load(path_of(k, path), text, sizeof(text) - 1) <= 0)
        return;
    k->results.may_exist = true;
    results_copy_read(k->results.copy_fd, text);
    k->results.inherited =
        results_text_read(text, hs_boot_now(), COPY_MS + (int64_t)pause_ms, k->v, k->n);
    for (uint32_t i = 0; i < k->n; i++) {
        struct check *c = k->v[i];
        resume_failure(k, c);
        if (c->is_doubted && !hs_services_is_critical(c->damping.announced))
            c->lapses_at = hs_clock().mono.ms + DOUBTED_MS;
    }
}

static void end_save(struct hs_checks *k, int err)
{
    char path[PATH_MAX];
    if (err != 0 && !k->results.has_failed)
        hs_log(HS_LOG_NOTICE,
               "Cannot save the check results in '%s': %s. After a restart, each instance is "
               "missing until its first probe.",
               path_of(k, path), strerror(-err));
    k->results.has_failed = err != 0;
    k->results.copy_at = 0;
}

/* An inherited result keeps its age, or repeated restarts could renew it for ever. */
static struct results_date date_of_results(const struct hs_checks *k, struct results_date own)
{
    for (uint32_t i = 0; i < k->n; i++)
        if (k->v[i]->is_inherited)
            return k->results.inherited;
    return own;
}

/* Saves the results of the first n checks. A node without results needs no file. */
static void begin_save(struct hs_checks *k, uint32_t n)
{
    struct results *r = &k->results;
    char path[PATH_MAX], text[RESULTS_TEXT_SIZE];
    struct results_date own = {hs_boot_now(), atomic_load(&k->stop) ? 0 : RENEW_MS};
    size_t len = results_text_write(k->v, n, date_of_results(k, own), text);
    r->saved_at = own.at;
    r->text_hash = hs_hash(text, len);
    int err = len > 0 || r->may_exist ? hs_save_begin_unsynced(&r->save, path_of(k, path), text,
                                                               len, FILE_MODE, k->wake.fd)
                                      : 0;
    if (err != 0)
        end_save(k, err);
    r->may_exist = len > 0 || err != 0;
}

/* Returns the mono ms of the next renewal. Until a running save has ended, the file's text is
 * unknown. The first copy after a save has the time of that save. */
static int64_t renew_copy(struct hs_checks *k, int64_t now)
{
    struct results *r = &k->results;
    char text[RESULTS_TEXT_SIZE];
    if (r->copy_fd < 0 || r->save != NULL || !r->may_exist || r->has_failed)
        return INT64_MAX;
    if (now >= r->copy_at) {
        struct results_date own = {.at = r->copy_at == 0 ? r->saved_at : hs_boot_now()};
        size_t len = results_text_write(k->v, k->n, date_of_results(k, own), text);
        if (!results_copy_write(r->copy_fd, r->text_hash, text, len))
            hs_log(HS_LOG_VERBOSE, "Cannot copy the check results to /dev/shm, which may be full.");
        r->copy_at = now + COPY_MS;
    }
    return r->copy_at;
}

int64_t results_save(struct hs_checks *k, int64_t now)
{
    struct results *r = &k->results;
    int err;
    if (hs_save_collect(&r->save, &err))
        end_save(k, err);
    if (k->conf.stem == NULL || r->save != NULL)
        return INT64_MAX;
    if (now >= r->save_at) {
        begin_save(k, k->n);
        r->save_at = r->may_exist ? now + RENEW_MS : INT64_MAX;
    }
    return hs_min(r->save_at, renew_copy(k, now));
}

void results_finish(struct hs_checks *k, bool keeps)
{
    struct results *r = &k->results;
    hs_mono until = {hs_clock().mono.ms + STOP_WAIT_MS};
    int err;
    for (uint32_t i = 0; i < k->n; i++)
        suspend_failure(k, k->v[i]);
    hs_save_wait(r->save, until);
    if (k->conf.stem != NULL && (r->save == NULL || hs_save_collect(&r->save, &err)))
        begin_save(k, keeps ? k->n : 0);
    hs_save_wait(r->save, until);
    hs_save_release(r->save);
    r->save = NULL;
    results_copy_discard(r->copy_fd);
}

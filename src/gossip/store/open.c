/* open.c - opens and closes the store, and decides what a bad file or disk means at the start. */
#include "store_int.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

static int refuse_open(const struct hs_store *s, int err, char *why, size_t why_n)
{
    if (err == -EWOULDBLOCK) {
        snprintf(why, why_n,
                 "%s is already used by a different node (another process holds its lock); give "
                 "each node its own dir or cluster-config-file",
                 s->file.path);
    } else {
        snprintf(why, why_n,
                 "%s: %s; the node must be able to read and write it and to create "
                 "files beside it",
                 s->file.path, strerror(-err));
    }
    return 2;
}

static int read_boot(struct hs_store *s, int64_t now_ms, struct hs_topo **boot, char *why,
                     size_t why_n)
{
    char *text;
    size_t n;
    struct hs_conf_error err;
    int rc = store_file_read(&s->file, &text, &n);
    if (s->is_cache && (rc == -EIO || rc == -EFBIG)) {
        snprintf(why, why_n, "%s: %s", s->file.path, strerror(-rc));
        return 1;
    }
    if (rc != 0)
        return refuse_open(s, rc, why, why_n);
    if (text == NULL)
        return 0;
    *boot = hs_nodesconf_parse(text, n, now_ms, &err);
    hs_free(text);
    if (*boot != NULL ? !store_kept_read(&s->kept, *boot)
                      : strcmp(err.text, NODESCONF_NO_MEMORY) == 0) {
        snprintf(why, why_n, "%s: out of memory", s->file.path);
        return 2;
    }
    if (*boot != NULL && err.text[0] != '\0')
        hs_log(HS_LOG_NOTICE, "%s: %s", s->file.path, err.text);
    if (*boot != NULL)
        return 0;
    if (err.line != 0)
        snprintf(why, why_n, "%s:%u: %s", s->file.path, err.line, err.text);
    else
        snprintf(why, why_n, "%s: %s", s->file.path, err.text);
    return 1;
}

static void set_aside(struct hs_store *s, const char *damage)
{
    int err = store_file_set_aside(&s->file);
    hs_log(HS_LOG_WARNING, "The state file is damaged (%s). %s%s%s.", damage,
           err == 0 ? "The old file is now " : "The old file cannot be set aside: ",
           err == 0 ? s->file.path : strerror(-err), err == 0 ? ".damaged" : "");
}

/* Returns an exit code. */
static int load(struct hs_store *s, const char *path, int64_t now_ms, struct hs_topo **boot,
                char *why, size_t why_n)
{
    int rc = store_file_open(&s->file, &store_io_real, path);
    if (rc != 0 && s->is_cache)
        rc = store_file_open_unwritable(&s->file, rc);
    if (rc != 0)
        return refuse_open(s, rc, why, why_n);
    int code = s->file.fd < 0 ? 0 : read_boot(s, now_ms, boot, why, why_n);
    /* A member with services always leaves other files, so a lone empty file is a first start. */
    if (store_file_is_emptied(&s->file) && (!s->is_cache || store_file_has_remains(&s->file)))
        s->found = HS_STORE_EMPTIED;
    else if (code == 0 && *boot == NULL && store_drain_is_marked(&s->file))
        s->found = HS_STORE_ONLY_DRAIN;
    if (code != 1 || !s->is_cache)
        return code;
    s->found = HS_STORE_DAMAGED;
    set_aside(s, why);
    return 0;
}

static struct hs_store *open_store(const char *path, bool is_cache, int64_t now_ms,
                                   struct hs_topo **boot, char *why, size_t why_n, int *exit_code)
{
    *boot = NULL;
    *exit_code = 2;
    struct hs_store *s = hs_alloc(sizeof(*s));
    if (s == NULL) {
        snprintf(why, why_n, "out of memory");
        return NULL;
    }
    s->is_cache = is_cache;
    *exit_code = load(s, path, now_ms, boot, why, why_n);
    int rc = *exit_code == 0 ? hs_wake_init(&s->wake) : 0;
    if (rc != 0) {
        snprintf(why, why_n, "eventfd: %s", strerror(-rc));
        *exit_code = 2;
    }
    if (*exit_code != 0) {
        hs_topo_destroy(*boot);
        *boot = NULL;
        store_file_close(&s->file);
        hs_free(s->kept.v);
        hs_free(s);
        return NULL;
    }
    pthread_mutex_init(&s->lock, NULL);
    pthread_mutex_init(&s->task_lock, NULL);
    s->last_save_ms = hs_clock().mono.ms - STORE_COALESCE_MS;
    return s;
}

struct hs_store *hs_store_open(const char *path, int64_t now_ms, struct hs_topo **boot, char *why,
                               size_t why_n, int *exit_code)
{
    return open_store(path, false, now_ms, boot, why, why_n, exit_code);
}

struct hs_store *hs_store_open_cache(const char *path, int64_t now_ms, struct hs_topo **boot,
                                     char *why, size_t why_n, int *exit_code)
{
    return open_store(path, true, now_ms, boot, why, why_n, exit_code);
}

enum hs_store_finding hs_store_found(const struct hs_store *s)
{
    return s->found;
}

void hs_store_close(struct hs_store *s)
{
    hs_topo_destroy(s->slot.t);
    hs_wake_fini(&s->wake);
    pthread_mutex_destroy(&s->lock);
    pthread_mutex_destroy(&s->task_lock);
    store_file_close(&s->file);
    hs_free(s->kept.v);
    hs_free(s);
}

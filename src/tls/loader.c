/* loader.c - loads certificates and keys in a job, because their disk may hang.
 *
 * One load runs at a time, so at most one thread hangs. */
#include "tls_int.h"

#include "hearsay/job.h"

#include <errno.h>
#include <openssl/crypto.h>
#include <stdio.h>

struct load {
    struct hs_job job;
    void (*done)(void *ctx);
    void *ctx;
    struct hs_conf conf;
    struct hs_tls_keys *keys;
    char why[HS_TLS_LOAD_WHY_LEN];
};

struct hs_tls_loader {
    struct hs_lock *lock; /* all reactors share a loader */
    struct load *load;    /* running or uncollected, or NULL */
    bool is_forgotten;
};

/* A read may still run when the process exits, so OpenSSL must not free its state in an exit
 * handler. OpenSSL accepts this option only before its first use. */
__attribute__((constructor)) static void keep_openssl_until_exit(void)
{
    OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, NULL);
}

struct hs_tls_loader *hs_tls_loader_create(void)
{
    struct hs_tls_loader *l = hs_alloc(sizeof(*l));
    struct hs_lock *lock = hs_lock_create();
    if (l == NULL || lock == NULL) {
        hs_lock_destroy(lock);
        hs_free(l);
        return NULL;
    }
    l->lock = lock;
    return l;
}

static void run(struct hs_job *job)
{
    struct load *l = (struct load *)job;
    l->keys = hs_tls_load(&l->conf, l->why, sizeof(l->why));
}

static void notify(struct hs_job *job)
{
    struct load *l = (struct load *)job;
    l->done(l->ctx);
}

static void free_keys(struct hs_job *job)
{
    hs_tls_keys_free(((struct load *)job)->keys);
}

static void drop_finished(struct hs_tls_loader *l)
{
    if (l->load == NULL || !hs_job_is_done(&l->load->job))
        return;
    hs_job_release(&l->load->job);
    l->load = NULL;
}

static int start(struct hs_tls_loader *l, const struct hs_conf *conf, void (*done)(void *ctx),
                 void *ctx)
{
    struct load *load = hs_reserve(sizeof(*load));
    if (load == NULL)
        return -ENOMEM;
    load->job = (struct hs_job){.name = "keys", .run = run, .notify = notify, .fini = free_keys};
    load->done = done;
    load->ctx = ctx;
    hs_conf_copy(&load->conf, conf);
    int err = hs_job_start(&load->job);
    l->load = err == 0 ? load : NULL;
    l->is_forgotten = false;
    return err;
}

int hs_tls_loader_begin(struct hs_tls_loader *l, const struct hs_conf *conf,
                        void (*done)(void *ctx), void *ctx)
{
    hs_lock_take(l->lock);
    if (l->is_forgotten)
        drop_finished(l);
    int err = l->load == NULL ? start(l, conf, done, ctx) : -EBUSY;
    hs_lock_release(l->lock);
    return err;
}

bool hs_tls_loader_take(struct hs_tls_loader *l, struct hs_tls_keys **keys, char *why, size_t why_n)
{
    hs_lock_take(l->lock);
    bool has_read = l->load != NULL && !l->is_forgotten && hs_job_is_done(&l->load->job);
    if (has_read) {
        *keys = l->load->keys;
        snprintf(why, why_n, "%s", *keys == NULL ? l->load->why : "");
        l->load->keys = NULL;
        drop_finished(l);
    }
    hs_lock_release(l->lock);
    return has_read;
}

void hs_tls_loader_forget(struct hs_tls_loader *l)
{
    hs_lock_take(l->lock);
    l->is_forgotten = true;
    if (l->load != NULL)
        hs_job_mute(&l->load->job);
    drop_finished(l);
    hs_lock_release(l->lock);
}

void hs_tls_loader_destroy(struct hs_tls_loader *l)
{
    if (l == NULL)
        return;
    hs_job_release((struct hs_job *)l->load);
    hs_lock_destroy(l->lock);
    hs_free(l);
}

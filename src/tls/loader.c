/* loader.c - keys read by a thread of their own, for who may not wait: their disk may hang, or be
 * somewhere else.
 *
 * Bound: one read at a time, so one thread hangs at most. Whoever asked may be gone when it ends,
 * so the thread needs nothing but the loader, and the last to leave frees it. */
#include "tls_int.h"

#include <errno.h>
#include <openssl/crypto.h>
#include <stdio.h>

struct hs_tls_loader {
    struct hs_lock *lock; /* of all but conf and why while they are read and written */
    enum { IDLE, READS, HAS_READ } state;
    bool is_left;            /* to the thread */
    void (*done)(void *ctx); /* NULL: nobody waits any more */
    void *ctx;
    struct hs_conf conf;
    struct hs_tls_keys *keys;
    char why[HS_TLS_LOAD_WHY_LEN];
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

static void free_loader(struct hs_tls_loader *l)
{
    hs_tls_keys_free(l->keys);
    hs_lock_destroy(l->lock);
    hs_free(l);
}

static void run(void *p)
{
    struct hs_tls_loader *l = p;
    struct hs_tls_keys *keys = hs_tls_load(&l->conf, l->why, sizeof(l->why));
    hs_lock_take(l->lock);
    bool is_left = l->is_left;
    l->state = l->done != NULL ? HAS_READ : IDLE;
    if (l->done != NULL) {
        l->keys = keys;
        l->done(l->ctx);
    } else {
        hs_tls_keys_free(keys);
    }
    hs_lock_release(l->lock);
    if (is_left)
        free_loader(l);
}

int hs_tls_loader_begin(struct hs_tls_loader *l, const struct hs_conf *conf,
                        void (*done)(void *ctx), void *ctx)
{
    int err = -EBUSY;
    hs_lock_take(l->lock);
    if (l->state == IDLE) {
        l->conf = *conf;
        l->done = done;
        l->ctx = ctx;
        err = hs_thread_begin("keys", run, l);
    }
    if (err == 0)
        l->state = READS; /* run() waits for the lock before it looks */
    hs_lock_release(l->lock);
    return err;
}

bool hs_tls_loader_take(struct hs_tls_loader *l, struct hs_tls_keys **keys, char *why, size_t why_n)
{
    hs_lock_take(l->lock);
    bool has_read = l->state == HAS_READ;
    if (has_read) {
        *keys = l->keys;
        snprintf(why, why_n, "%s", l->keys == NULL ? l->why : "");
        l->keys = NULL;
        l->state = IDLE;
    }
    hs_lock_release(l->lock);
    return has_read;
}

void hs_tls_loader_forget(struct hs_tls_loader *l)
{
    hs_lock_take(l->lock);
    struct hs_tls_keys *keys = l->keys;
    l->done = NULL;
    l->keys = NULL;
    if (l->state == HAS_READ)
        l->state = IDLE;
    hs_lock_release(l->lock);
    hs_tls_keys_free(keys);
}

void hs_tls_loader_destroy(struct hs_tls_loader *l)
{
    if (l == NULL)
        return;
    hs_tls_loader_forget(l);
    hs_lock_take(l->lock);
    bool hangs = l->state == READS;
    l->is_left = true;
    hs_lock_release(l->lock);
    if (!hangs)
        free_loader(l);
}

/* active_keys.c - which keys new sessions use.
 *
 * A certificate's dates are a condition of the clock and of the files, and either can change at any
 * time. While that condition lasts, the files are read again until they give valid keys. The same
 * holds after a restart with a certificate that peers would refuse.
 */
#include "tls_int.h"

#include <stdio.h>

enum {
    REVIEW_MS = 2000, /* between loads; one with a public CA bundle takes a tenth of a second */
    COLLECT_MS = 250,
};

struct hs_tls *hs_tls_create(void)
{
    struct hs_tls *t = hs_alloc(sizeof(*t));
    if (t == NULL)
        return NULL;
    t->lock = hs_lock_create();
    if (t->lock != NULL)
        return t;
    hs_tls_destroy(t);
    return NULL;
}

void hs_tls_destroy(struct hs_tls *t)
{
    if (t == NULL)
        return;
    hs_tls_loader_destroy(t->loader);
    hs_tls_keys_free(t->keys);
    hs_tls_keys_free(t->waiting);
    hs_lock_destroy(t->lock);
    hs_free(t);
}

static bool is_valid(const struct hs_tls_keys *k)
{
    int64_t now_s = hs_clock().wall.ms / 1000;
    return k != NULL && k->role_fault[0] == '\0' && k->start_s <= now_s && now_s < k->end_s;
}

bool hs_tls_adopt(struct hs_tls *t, struct hs_tls_keys *k)
{
    struct hs_tls_keys *unused = k, *waited = NULL;
    hs_lock_take(t->lock);
    bool is_newest = k->instead_of == 0 || k->instead_of == t->adopted_n;
    bool waits = k->date_fault[0] != '\0' && is_valid(t->keys);
    if (is_newest) {
        waited = t->waiting;
        unused = waits ? NULL : t->keys;
        t->replacements_n += unused != NULL;
        t->waiting = waits ? k : NULL;
        t->keys = waits ? t->keys : k;
        t->adopted_n++;
    }
    hs_lock_release(t->lock);
    hs_tls_keys_free(unused); /* sessions hold their context themselves */
    hs_tls_keys_free(waited);
    return !waits;
}

/* The directives of the newest keys, from hs_alloc(), and the number of those keys. */
static struct hs_conf *copy_conf(struct hs_tls *t, uint64_t *number)
{
    struct hs_conf *conf = hs_reserve(sizeof(*conf));
    if (conf == NULL)
        return NULL;
    hs_lock_take(t->lock);
    HS_ASSERT(t->keys != NULL);
    *number = t->adopted_n;
    hs_conf_copy(conf, &(t->waiting != NULL ? t->waiting : t->keys)->conf);
    hs_lock_release(t->lock);
    return conf;
}

struct hs_tls_keys *hs_tls_load_again(struct hs_tls *t, char *why, size_t why_n)
{
    uint64_t instead_of = 0;
    struct hs_conf *conf = copy_conf(t, &instead_of);
    if (conf == NULL) {
        snprintf(why, why_n, "no memory for TLS");
        return NULL;
    }
    struct hs_tls_keys *k = hs_tls_load(conf, why, why_n);
    if (k != NULL)
        k->instead_of = instead_of;
    hs_free(conf);
    return k;
}

/* Keys that were loaded by a wrong clock may have the dates of another chain. */
static bool needs_review(struct hs_tls *t)
{
    hs_lock_take(t->lock);
    bool needs = t->keys != NULL &&
                 (t->waiting != NULL || !is_valid(t->keys) || t->keys->date_fault[0] != '\0');
    hs_lock_release(t->lock);
    return needs;
}

static void wake_nobody(void *unused)
{
    (void)unused;
}

static void begin_review(struct hs_tls *t)
{
    uint64_t number = 0;
    struct hs_conf *conf = copy_conf(t, &number);
    if (t->loader == NULL)
        t->loader = hs_tls_loader_create();
    if (conf != NULL && t->loader != NULL &&
        hs_tls_loader_begin(t->loader, conf, wake_nobody, NULL) == 0)
        t->reviewed = number;
    hs_free(conf);
}

bool hs_tls_review(struct hs_tls *t, hs_mono now, hs_mono *next_at)
{
    char why[HS_TLS_LOAD_WHY_LEN];
    struct hs_tls_keys *k = NULL;
    bool has_adopted = false;
    if (t->loader != NULL && hs_tls_loader_take(t->loader, &k, why, sizeof(why)) && k != NULL &&
        k->date_fault[0] == '\0' && (is_valid(k) || hs_tls_active_dates(t).has_waiting)) {
        k->instead_of = t->reviewed;
        has_adopted = hs_tls_adopt(t, k);
    } else {
        hs_tls_keys_free(k);
    }
    next_at->ms = needs_review(t) ? now.ms + COLLECT_MS : INT64_MAX;
    if (next_at->ms != INT64_MAX && now.ms >= t->review_at) {
        t->review_at = now.ms + REVIEW_MS;
        begin_review(t);
    }
    return has_adopted;
}

struct hs_tls_dates hs_tls_active_dates(struct hs_tls *t)
{
    struct hs_tls_dates dates = {0};
    hs_lock_take(t->lock);
    if (t->keys != NULL)
        dates = (struct hs_tls_dates){t->keys->start_s, t->keys->end_s, t->waiting != NULL,
                                      t->keys->role_fault[0] != '\0'};
    hs_lock_release(t->lock);
    return dates;
}

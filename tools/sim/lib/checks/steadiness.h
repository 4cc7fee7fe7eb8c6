/* steadiness.h - the measurements that a `blame` statement starts. */
#ifndef HEARSAY_SIM_STEADINESS_H
#define HEARSAY_SIM_STEADINESS_H

#include "hearsay/core.h"

struct hs_sim;
struct words;

enum { WATCHERS_MAX = 4 }; /* each sample takes a snapshot of every watcher */

struct watched_host {
    bool is_faulty;
    bool is_out[WATCHERS_MAX];
    uint32_t changes_n[WATCHERS_MAX];
};

struct steadiness {
    struct watched_host *hosts; /* NULL before the first `blame` */
    uint32_t watchers[WATCHERS_MAX], watchers_n;
    uint64_t versions[WATCHERS_MAX]; /* of the last snapshots, which the next two summarise */
    uint32_t faulty_n[WATCHERS_MAX], faulty_ok_n[WATCHERS_MAX];
    uint32_t changes_max;         /* of one member, at one watcher */
    uint64_t samples_n, listed_n; /* of faulty members: all, and those in the state ok */
    char accusation[64];          /* the first accusation of a healthy member, or "" */
};

void steadiness_start(struct hs_sim *s, const uint8_t *faulty);
void steadiness_note(struct hs_sim *s, uint32_t i, const struct hs_action *a);
void steadiness_sample(struct hs_sim *s);
bool steadiness_holds(const struct hs_sim *s, const struct words *w, bool *known, char *why,
                      size_t n);

#endif

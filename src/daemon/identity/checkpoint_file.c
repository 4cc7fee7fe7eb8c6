/* checkpoint_file.c - carries a fleet member's checkpoint to its next process, in a file.
 *
 * The file is a cache: without it, the next process fetches the list as after a crash. A thread
 * does each write, so that a hanging disk delays neither the start nor the stop for long.
 *
 * A checkpoint is valid for one start, in the same boot, within the grace, and for the same node ID
 * and fleet name. A failed start leaves the file for the next attempt. No checkpoint is left if the
 * disk is full or hangs for 1 s, or while the fleet has slots or members of a full mesh.
 *
 * The file has at most 64 MiB, and writing it briefly takes twice its size in memory. The log
 * counts the definitions beyond that limit, and the next process fetches them.
 */
#include "daemon_int.h"

#include "hearsay/boot.h"
#include "hearsay/deadline.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#define FIRST_LINE "hearsay-checkpoint 1\n"

/* The offsets of the header. The hash covers all that follows it. */
enum {
    OFF_HASH = sizeof(FIRST_LINE) - 1,
    OFF_BOOT_ID = OFF_HASH + 8,
    OFF_UPTIME = OFF_BOOT_ID + 8,
    OFF_WALL = OFF_UPTIME + 8,
    OFF_GRACE = OFF_WALL + 8,
    HEADER_LEN = OFF_GRACE + 4,
};
enum { SAVE_WAIT_MS = 1000 }; /* the page cache takes the largest file by then */

static const struct hs_save_method METHOD = {
    .mode = 0600, .empties_on_failure = true, .skips_sync = true};

static const char *path_of(const struct daemon *d, char path[PATH_MAX])
{
    snprintf(path, PATH_MAX, "%s.checkpoint", d->conf.cluster_config_file);
    return path;
}

static const char *fault_of(const uint8_t *p, size_t n)
{
    if (n < HEADER_LEN || memcmp(p, FIRST_LINE, OFF_HASH) != 0 ||
        hs_get64(p + OFF_HASH) != hs_hash(p + OFF_BOOT_ID, n - OFF_BOOT_ID))
        return "is damaged, or has another format";
    struct hs_boot_time written = {hs_get64(p + OFF_BOOT_ID), (int64_t)hs_get64(p + OFF_UPTIME),
                                   (int64_t)hs_get64(p + OFF_WALL)};
    int64_t age_ms = hs_boot_age_ms(written, hs_boot_now());
    return age_ms >= 0 && age_ms <= hs_get32(p + OFF_GRACE)
               ? NULL
               : "is from another boot, or older than fleet-restart-grace";
}

void *daemon_checkpoint_load(struct daemon *d, struct hs_checkpoint_reader *r)
{
    char path[PATH_MAX];
    struct stat st;
    d->has_checkpoint =
        hs_conf_is_fleet(&d->conf) && stat(path_of(d, path), &st) == 0 && st.st_size > 0;
    if (!d->has_checkpoint)
        return NULL;
    size_t room = (size_t)hs_min(st.st_size, HS_CHECKPOINT_BYTES_MAX);
    uint8_t *p = hs_reserve(room);
    ssize_t n = p != NULL ? hs_file_read(path, (char *)p, room) : -ENOMEM;
    const char *fault = n < 0 ? "cannot be read" : fault_of(p, (size_t)n);
    if (fault != NULL)
        hs_log(HS_LOG_NOTICE, "The checkpoint '%s' %s, so this member fetches the member list.",
               path, fault);
    else
        *r = (struct hs_checkpoint_reader){p + HEADER_LEN, (size_t)n - HEADER_LEN};
    return p;
}

/* A checkpoint that cannot be emptied still expires with its grace. */
void daemon_checkpoint_discard(struct daemon *d)
{
    char path[PATH_MAX];
    if (d->has_checkpoint)
        hs_save_begin(&d->checkpoint_save, path_of(d, path), "", 0, METHOD, -1);
}

static int finish_save(struct daemon *d)
{
    int err = 0;
    hs_save_wait(d->checkpoint_save,
                 (hs_mono){hs_clock().mono.ms + hs_deadline_share_ms(d->deadline, SAVE_WAIT_MS)});
    if (d->checkpoint_save != NULL && !hs_save_collect(&d->checkpoint_save, &err))
        err = -ETIMEDOUT;
    hs_save_release(d->checkpoint_save);
    d->checkpoint_save = NULL;
    return err;
}

static int write_file(struct daemon *d, const struct hs_checkpoint_writer *w)
{
    char path[PATH_MAX];
    struct hs_boot_time now = hs_boot_now();
    if (w->omitted_n > 0)
        hs_log(HS_LOG_NOTICE,
               "The checkpoint has reached its limit of %d MiB. The next process fetches %u "
               "members' instances again.",
               HS_CHECKPOINT_BYTES_MAX >> 20, (unsigned)w->omitted_n);
    memcpy(w->p, FIRST_LINE, OFF_HASH);
    hs_put64(w->p + OFF_BOOT_ID, now.boot_id);
    hs_put64(w->p + OFF_UPTIME, (uint64_t)now.uptime_ms);
    hs_put64(w->p + OFF_WALL, (uint64_t)now.wall_ms);
    hs_put32(w->p + OFF_GRACE, d->grace_ms);
    hs_put64(w->p + OFF_HASH, hs_hash(w->p + OFF_BOOT_ID, w->n - OFF_BOOT_ID));
    int err =
        hs_save_begin(&d->checkpoint_save, path_of(d, path), (const char *)w->p, w->n, METHOD, -1);
    return err != 0 ? err : finish_save(d);
}

void daemon_checkpoint_save(struct daemon *d)
{
    char path[PATH_MAX];
    bool disk_hangs = finish_save(d) == -ETIMEDOUT;
    if (d->grace_ms == 0)
        return;
    struct hs_checkpoint_writer w = {
        .p = hs_reserve(HS_CHECKPOINT_BYTES_MAX), .n = HEADER_LEN, .max = HS_CHECKPOINT_BYTES_MAX};
    int err = disk_hangs ? -ETIMEDOUT : w.p == NULL ? -ENOMEM : 0;
    if (err == 0 && hs_owner_checkpoint(d->owner, &w)) {
        DAEMON_EACH_PLUGIN (p)
            if (p->save != NULL)
                p->save(&d->server, &w);
        err = write_file(d, &w);
    }
    hs_free(w.p);
    if (err != 0)
        hs_log(HS_LOG_WARNING,
               "Cannot save the checkpoint '%s': %s. The next process fetches the member list, as "
               "after a crash.",
               path_of(d, path), strerror(-err));
}

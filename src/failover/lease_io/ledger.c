/* ledger.c - the promises file. Each of its two slots is text, padded with newlines:
 *
 *     hearsay-promises 1 SEQUENCE
 *     promise SERVER TERM MS
 *     end CHECKSUM
 *
 * The valid slot with the higher sequence number counts.
 */
#include "hearsay/ledger.h"

#include "hearsay/file.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    SLOT_LEN = 8192, /* whole disk blocks, so that a write cannot damage the other slot */
    LINE_LEN = 96,
    RETRY_MS = 1000,
};
_Static_assert((HS_LEASE_PROMISES_MAX + 2) * LINE_LEN < SLOT_LEN, "all promises fit into a slot");

static const char header[] = "hearsay-promises 1 ";

struct hs_ledger {
    struct hs_lease_grantor *grantor;
    int wake_fd, err;
    bool has_file;     /* both slots exist, so they can be written in place */
    uint64_t sequence; /* of the newest slot on disk */
    struct hs_save *save;
    uint64_t version; /* of the grantor's promises in the running save */
    hs_mono retry_at;
    char text[2 * SLOT_LEN + 1];
    char path[];
};

/* ---- reading, at start ---- */

/* 0 if the slot is not valid. Terminates the slot. */
static uint64_t sequence_of(char *slot)
{
    slot[SLOT_LEN - 1] = '\0';
    const char *end = strstr(slot, "\nend ");
    if (end == NULL || strncmp(slot, header, strlen(header)) != 0 ||
        strtoull(end + 5, NULL, 16) != hs_hash(slot, (size_t)(end - slot)))
        return 0;
    return strtoull(slot + strlen(header), NULL, 10);
}

static void restore(struct hs_ledger *l, const char *slot, hs_mono now)
{
    static const char start[] = "\npromise ";
    for (const char *p = strstr(slot, start); p != NULL; p = strstr(p, start)) {
        struct hs_lease_promise promise;
        char *end;
        p += strlen(start);
        if (strnlen(p, HS_ID_LEN) < HS_ID_LEN || !hs_wire_id_valid((const uint8_t *)p))
            continue;
        memcpy(promise.server.hex, p, HS_ID_LEN);
        promise.term = strtoull(p + HS_ID_LEN, &end, 10);
        promise.ms = (uint32_t)strtoul(end, NULL, 10);
        hs_lease_grantor_restore(l->grantor, &promise, now);
    }
}

/* NULL, or why the file is of no use. */
static const char *load(struct hs_ledger *l, hs_mono now)
{
    ssize_t n = hs_file_load(l->path, l->text, sizeof(l->text));
    if (n < 0)
        return n == -ENOENT ? NULL : strerror((int)-n);
    uint64_t even = sequence_of(l->text), odd = sequence_of(l->text + SLOT_LEN);
    l->sequence = even > odd ? even : odd;
    if (l->sequence == 0)
        return "the file is damaged";
    const char *other = even > odd ? l->text + SLOT_LEN : l->text;
    if ((even == 0 || odd == 0) && strspn(other, "\n") != SLOT_LEN - 1)
        hs_log(HS_LOG_WARNING,
               "Lease: half of '%s' is damaged. The latest revocation may not be restored.",
               l->path);
    restore(l, even > odd ? l->text : l->text + SLOT_LEN, now);
    return NULL;
}

struct hs_ledger *hs_ledger_open(const char *path, struct hs_lease_grantor *grantor, int wake_fd,
                                 hs_mono now)
{
    struct hs_ledger *l = hs_alloc(sizeof(*l) + strlen(path) + 1);
    if (l == NULL)
        return NULL;
    memcpy(l->path, path, strlen(path) + 1);
    l->grantor = grantor;
    l->wake_fd = wake_fd;
    l->retry_at = now;
    const char *why = load(l, now);
    if (why != NULL)
        hs_log(HS_LOG_WARNING, "Lease: cannot read '%s': %s. Earlier revocations are not restored.",
               path, why);
    return l;
}

void hs_ledger_close(struct hs_ledger *l)
{
    if (l != NULL)
        hs_save_release(l->save);
    hs_free(l);
}

/* ---- writing ---- */

static void put_slot(const struct hs_ledger *l, char *slot)
{
    struct hs_lease_promise promises[HS_LEASE_PROMISES_MAX];
    uint32_t promises_n = hs_lease_grantor_promises(l->grantor, promises);
    int n = snprintf(slot, LINE_LEN, "%s%" PRIu64, header, l->sequence + 1);
    for (uint32_t i = 0; i < promises_n; i++)
        n += snprintf(slot + n, LINE_LEN, "\npromise %.*s %" PRIu64 " %" PRIu32, HS_ID_LEN,
                      promises[i].server.hex, promises[i].term, promises[i].ms);
    n += snprintf(slot + n, LINE_LEN, "\nend %016" PRIx64, hs_hash(slot, (size_t)n));
    slot[n] = '\n';
}

static void note_result(struct hs_ledger *l, int err, hs_mono now)
{
    if (err != 0 && l->err == 0)
        hs_log(HS_LOG_WARNING,
               "Lease: cannot write '%s': %s. This node cannot revoke a lease until the file is "
               "writable.",
               l->path, strerror(-err));
    else if (err == 0 && l->err != 0)
        hs_log(HS_LOG_NOTICE, "Lease: '%s' is writable again", l->path);
    l->err = -err;
    l->has_file = err == 0; /* after a failure the file may be gone, so it is replaced */
    l->retry_at.ms = now.ms + (err != 0 ? RETRY_MS : 0);
}

static void begin_save(struct hs_ledger *l, hs_mono now)
{
    size_t off = (l->sequence + 1) % 2 * SLOT_LEN;
    memset(l->text, '\n', sizeof(l->text));
    put_slot(l, l->text + off);
    l->version = hs_lease_grantor_unsaved(l->grantor);
    struct hs_save_method method = {.overwrites = l->has_file, .off = l->has_file ? off : 0};
    int err =
        l->has_file
            ? hs_save_begin(&l->save, l->path, l->text + off, SLOT_LEN, method, l->wake_fd)
            : hs_save_begin(&l->save, l->path, l->text, sizeof(l->text) - 1, method, l->wake_fd);
    if (err != 0)
        note_result(l, err, now);
}

bool hs_ledger_step(struct hs_ledger *l, hs_mono now)
{
    int err = 0;
    bool is_confirmed = false;
    if (l->save != NULL) {
        if (!hs_save_collect(&l->save, &err))
            return false;
        l->sequence += err == 0;
        note_result(l, err, now);
        is_confirmed = err == 0 && l->version != 0;
    }
    if (is_confirmed)
        hs_lease_grantor_saved(l->grantor, l->version);
    if (now.ms >= l->retry_at.ms && (!l->has_file || hs_lease_grantor_unsaved(l->grantor) != 0))
        begin_save(l, now);
    return is_confirmed;
}

int hs_ledger_error(const struct hs_ledger *l)
{
    return l->err;
}

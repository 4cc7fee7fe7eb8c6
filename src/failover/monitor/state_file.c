/* state_file.c - the cluster, remembered across restarts in case every seed is gone.
 *
 *   hearsay-monitor 1 plain|tls SEED...
 *   one line per node, as in CLUSTER NODES
 *
 * The file is a cache. It is ignored if it is damaged or was written for other seeds, and it is
 * never published: it only says whom to ask.
 */
#include "monitor_int.h"

#include "hearsay/file.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

enum {
    HEADER_LEN = 32 + HS_JOIN_MAX * ADDRESS_LEN,
    FILE_MAX = 16 << 20, /* 16,384 nodes take under 4 MiB */
    SAVE_GAP_MS = 1000,
    FINISH_MS = 2000, /* of waiting for the disk at shutdown */
};

static void write_header(const struct hs_monitor *m, bool uses_tls, char out[HEADER_LEN])
{
    size_t n =
        (size_t)snprintf(out, HEADER_LEN, "hearsay-monitor 1 %s", uses_tls ? "tls" : "plain");
    for (uint32_t i = 0; i < m->own.conf.monitor_n; i++) {
        out[n++] = ' ';
        hs_endpoint_text(m->own.conf.monitor[i].name, m->own.conf.monitor[i].port, out + n);
        n += strlen(out + n);
    }
    snprintf(out + n, HEADER_LEN - n, "\n");
}

/* ---- reading ---- */

/* Returns NULL, or why the text is of no use. */
static const char *restore(struct hs_monitor *m, const char *text, size_t n, char why[VIEW_WHY_LEN])
{
    char header[HEADER_LEN];
    if (strncmp(text, "hearsay-monitor 1 ", strlen("hearsay-monitor 1 ")) != 0)
        return "unknown format";
    m->uses_tls = strncmp(text, "hearsay-monitor 1 tls", strlen("hearsay-monitor 1 tls")) == 0;
    write_header(m, m->uses_tls, header);
    size_t header_len = strlen(header);
    if (strncmp(text, header, header_len) != 0)
        return "it was written for other seeds";
    if (m->uses_tls && m->wiring.tls == NULL)
        return "it was written for TLS";
    m->known = view_parse(text + header_len, n - header_len, m->own.conf.nodes_max, why);
    return m->known == NULL ? why : NULL;
}

void state_file_load(struct hs_monitor *m)
{
    char why[VIEW_WHY_LEN], *text = hs_reserve(FILE_MAX + 1);
    const char *path = m->wiring.state_file;
    ssize_t n = text != NULL ? hs_file_load(path, text, FILE_MAX) : -ENOMEM;
    n = n == FILE_MAX ? -EFBIG : n;
    const char *error = n < 0 ? strerror((int)-n) : restore(m, text, (size_t)n, why);
    hs_free(text);
    if (n == -ENOENT)
        return;
    if (error != NULL)
        hs_log(HS_LOG_WARNING, "Monitor: ignoring %s (%s). Starting from the seeds.", path, error);
    else
        hs_log(HS_LOG_NOTICE, "Monitor: %s remembers %" PRIu32 " nodes.", path,
               m->known->topo->nodes_n);
}

/* ---- writing ---- */

static void start_save(struct hs_monitor *m)
{
    char header[HEADER_LEN];
    struct hs_buffer text = {0};
    write_header(m, m->uses_tls, header);
    hs_buffer_puts(&text, header);
    view_text(m->known, &text);
    m->file.saved_at = m->now.mono;
    if (!text.failed && hs_save_begin(&m->file.save, m->wiring.state_file, text.p, text.n, -1) == 0)
        m->file.digest = m->known->digest;
    hs_buffer_free(&text);
}

static void collect_save(struct hs_monitor *m)
{
    struct state_file *f = &m->file;
    int err;
    if (!hs_save_collect(&f->save, &err))
        return;
    f->error = -err;
    if (f->error != 0) {
        monitor_count(m, HS_MONITOR_SAVE_ERRORS);
        f->digest = 0;
    }
}

static bool is_unsaved(const struct hs_monitor *m)
{
    return m->state == HS_MONITOR_FOLLOWING && m->file.digest != m->known->digest;
}

void state_file_step(struct hs_monitor *m)
{
    collect_save(m);
    if (m->file.save == NULL && is_unsaved(m) && monitor_since(m, m->file.saved_at) >= SAVE_GAP_MS)
        start_save(m);
}

void state_file_finish(struct hs_monitor *m)
{
    hs_mono until = {hs_clock().mono.ms + FINISH_MS};
    hs_save_wait(m->file.save, until);
    collect_save(m);
    if (m->file.save == NULL && is_unsaved(m))
        start_save(m);
    hs_save_wait(m->file.save, until);
    hs_save_release(m->file.save);
    m->file.save = NULL;
}

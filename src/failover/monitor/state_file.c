/* state_file.c - the cluster, remembered across restarts in case every seed is gone.
 *
 *   hearsay-monitor 1 plain|tls SEED...
 *   one line per node, as in CLUSTER NODES
 *
 * The file is a cache. It is ignored if it is damaged or was written for other seeds, and it is
 * never published: it only says whom to ask.
 */
#include "monitor_int.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

enum {
    HEADER_LEN = 32 + HS_JOIN_MAX * ADDRESS_LEN,
    FILE_MAX = 16 << 20, /* 16,384 nodes take under 4 MiB */
    SAVE_GAP_MS = 1000,
};

static void put_header(struct hs_buffer *out, const struct hs_monitor *m)
{
    char seed[HS_ENDPOINT_TEXT_LEN];
    hs_buffer_printf(out, "hearsay-monitor 1 %s", m->uses_tls ? "tls" : "plain");
    for (uint32_t i = 0; i < m->own.conf.monitor_n; i++) {
        hs_endpoint_text(m->own.conf.monitor[i].name, m->own.conf.monitor[i].port, seed);
        hs_buffer_printf(out, " %s", seed);
    }
    hs_buffer_puts(out, "\n");
}

/* ---- reading ---- */

/* Returns NULL, or why the text is of no use. */
static const char *restore(struct hs_monitor *m, const char *text, size_t n, char why[VIEW_WHY_LEN])
{
    char memory[HEADER_LEN];
    struct hs_buffer header = hs_buffer_fixed(memory, sizeof(memory));
    if (strncmp(text, "hearsay-monitor 1 ", strlen("hearsay-monitor 1 ")) != 0)
        return "unknown format";
    m->uses_tls = strncmp(text, "hearsay-monitor 1 tls", strlen("hearsay-monitor 1 tls")) == 0;
    put_header(&header, m);
    if (strncmp(text, header.p, header.n) != 0)
        return "it was written for other seeds";
    if (m->uses_tls && m->wiring.tls == NULL)
        return "it was written for TLS";
    m->known = view_parse(text + header.n, n - header.n, m->own.conf.nodes_max, why);
    return m->known == NULL ? why : NULL;
}

static void load(struct hs_monitor *m)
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

static bool write_text(void *monitor, struct hs_buffer *text)
{
    struct hs_monitor *m = monitor;
    if (m->state != HS_MONITOR_FOLLOWING)
        return false;
    put_header(text, m);
    view_text(m->known, text);
    m->saved_digest = m->known->digest;
    return true;
}

static void end_save(void *monitor, int err)
{
    struct hs_monitor *m = monitor;
    if (err == 0)
        return;
    monitor_count(m, HS_MONITOR_SAVE_ERRORS);
    hs_saved_file_mark(&m->file, 0);
}

void state_file_load(struct hs_monitor *m)
{
    m->file = (struct hs_saved_file){.path = m->wiring.state_file,
                                     .done_fd = -1,
                                     .gap_ms = SAVE_GAP_MS,
                                     .write = write_text,
                                     .ended = end_save,
                                     .ctx = m};
    load(m);
}

static void mark_change(struct hs_monitor *m)
{
    if (m->state == HS_MONITOR_FOLLOWING && m->saved_digest != m->known->digest)
        hs_saved_file_mark(&m->file, 0);
}

void state_file_step(struct hs_monitor *m)
{
    mark_change(m);
    hs_saved_file_step(&m->file, m->now.mono.ms);
}

void state_file_finish(struct hs_monitor *m)
{
    mark_change(m);
    hs_saved_file_finish(&m->file, m->deadline);
}

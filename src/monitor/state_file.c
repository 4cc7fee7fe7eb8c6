/* state_file.c - the cluster, remembered across restarts in case every seed is gone.
 *
 *   hearsay-monitor 1 plain|tls SEED...
 *   one line per node, as in CLUSTER NODES
 *
 * The file is a cache. It is ignored if it is damaged or was written for other seeds, and it is
 * never published: it only says whom to ask.
 */
#include "job.h"
#include "monitor_int.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    HEADER_LEN = 32 + HS_JOIN_MAX * ADDRESS_LEN,
    PATH_LEN = HS_PATH_MAX + 32,
    FILE_MAX = 16 << 20, /* 16,384 nodes take under 4 MiB */
    SAVE_GAP_MS = 1000,
    FINISH_MS = 2000, /* of waiting for the disk at shutdown */
};

struct save {
    struct job job;
    int error;
    char path[PATH_LEN];
    size_t n;
    char text[];
};

static void write_header(const struct hs_monitor *m, bool uses_tls, char out[HEADER_LEN])
{
    size_t n =
        (size_t)snprintf(out, HEADER_LEN, "hearsay-monitor 1 %s", uses_tls ? "tls" : "plain");
    for (uint32_t i = 0; i < m->own.conf.monitor_n; i++) {
        out[n++] = ' ';
        address_text(m->own.conf.monitor[i].name, m->own.conf.monitor[i].port, out + n,
                     ADDRESS_LEN);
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

static const char *read_and_restore(struct hs_monitor *m, int fd, char why[VIEW_WHY_LEN])
{
    struct stat st;
    if (fstat(fd, &st) != 0 || !S_ISREG(st.st_mode) || st.st_size > FILE_MAX)
        return "not a regular file of at most 16 MiB";
    char *text = hs_alloc((size_t)st.st_size + 1);
    if (text == NULL)
        return "out of memory";
    ssize_t n = read(fd, text, (size_t)st.st_size);
    const char *error = n < 0 ? strerror(errno) : restore(m, text, (size_t)n, why);
    hs_free(text);
    return error;
}

void state_file_load(struct hs_monitor *m)
{
    char why[VIEW_WHY_LEN];
    const char *path = m->wiring.state_file;
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0 && errno == ENOENT)
        return;
    const char *error = fd < 0 ? strerror(errno) : read_and_restore(m, fd, why);
    if (fd >= 0)
        close(fd);
    if (error != NULL)
        hs_log(HS_LOG_WARNING, "Monitor: ignoring %s (%s). Starting from the seeds.", path, error);
    else
        hs_log(HS_LOG_NOTICE, "Monitor: %s remembers %" PRIu32 " nodes.", path,
               m->known->topo->nodes_n);
}

/* ---- writing ---- */

static bool write_all(int fd, const char *p, size_t n)
{
    while (n > 0) {
        ssize_t written = write(fd, p, n);
        if (written <= 0)
            return false;
        p += written;
        n -= (size_t)written;
    }
    return true;
}

/* On the job's thread. A crash may lose the rename; then the previous file is still whole. */
static void replace_file(struct job *job)
{
    struct save *s = (struct save *)job;
    char temporary[PATH_LEN + 8];
    snprintf(temporary, sizeof(temporary), "%s.tmp", s->path);
    int fd = open(temporary, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
    if (fd < 0 || !write_all(fd, s->text, s->n) || fsync(fd) != 0 ||
        rename(temporary, s->path) != 0) {
        s->error = errno;
        unlink(temporary);
    }
    if (fd >= 0)
        close(fd);
}

static void start_save(struct hs_monitor *m)
{
    char header[HEADER_LEN];
    size_t n = 0;
    write_header(m, m->uses_tls, header);
    char *text = view_text(m->known, header, &n);
    struct save *s = text != NULL ? hs_alloc(sizeof(*s) + n) : NULL;
    m->file.saved_at = m->now.mono;
    if (s != NULL) {
        snprintf(s->path, sizeof(s->path), "%s", m->wiring.state_file);
        memcpy(s->text, text, n);
        s->n = n;
    }
    if (s != NULL && job_start(&s->job, "monitor-save", replace_file)) {
        m->file.save = s;
        m->file.digest = m->known->digest;
    }
    hs_free(text);
}

static void collect_save(struct hs_monitor *m)
{
    struct state_file *f = &m->file;
    if (f->save == NULL || !job_is_done(&f->save->job))
        return;
    f->error = f->save->error;
    if (f->error != 0) {
        monitor_count(m, HS_MONITOR_SAVE_ERRORS);
        f->digest = 0;
    }
    job_release(&f->save->job);
    f->save = NULL;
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
    bool has_started = false;
    for (int waited_ms = 0; waited_ms < FINISH_MS; waited_ms++) {
        collect_save(m);
        if (m->file.save == NULL && (has_started || !is_unsaved(m)))
            return;
        if (m->file.save == NULL) {
            start_save(m);
            has_started = true;
        }
        poll(NULL, 0, 1);
    }
    job_release((struct job *)m->file.save);
    m->file.save = NULL;
}

/* file.c - the two kinds of save, and the reference count between a save's thread and its caller.
 */
#include "hearsay/file.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

struct hs_save {
    atomic_int holders; /* the caller and the thread; the last one frees the save */
    atomic_bool is_done;
    int err, done_fd;
    char path[PATH_MAX];
    off_t off; /* -1: replace the file */
    size_t n;
    char text[];
};

static int write_file(const struct hs_save *s, const char *path, int flags, off_t off)
{
    int fd = open(path, O_WRONLY | O_CLOEXEC | flags, 0666);
    if (fd < 0)
        return -errno;
    ssize_t written = 0;
    for (size_t done = 0; done < s->n && written >= 0; done += (size_t)written)
        written = pwrite(fd, s->text + done, s->n - done, off + (off_t)done);
    int err = written >= 0 && (s->off < 0 ? fsync(fd) : fdatasync(fd)) == 0 ? 0 : -errno;
    return close(fd) != 0 && err == 0 ? -errno : err;
}

/* Modifies path. EINVAL means that the file system cannot sync directories. */
static int sync_directory(char *path)
{
    int fd = open(dirname(path), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0)
        return -errno;
    int err = fsync(fd) == 0 || errno == EINVAL ? 0 : -errno;
    close(fd);
    return err;
}

static int replace_file(const struct hs_save *s)
{
    char temporary[sizeof(s->path) + 8];
    snprintf(temporary, sizeof(temporary), "%s.tmp", s->path);
    int err = write_file(s, temporary, O_CREAT | O_TRUNC, 0);
    if (err == 0 && rename(temporary, s->path) == 0)
        return sync_directory(temporary);
    err = err != 0 ? err : -errno;
    unlink(temporary);
    return err;
}

static void run(void *arg)
{
    struct hs_save *s = arg;
    s->err = s->off < 0 ? replace_file(s) : write_file(s, s->path, 0, s->off);
    atomic_store(&s->is_done, true);
    if (s->done_fd >= 0)
        eventfd_write(s->done_fd, 1);
    hs_save_release(s);
}

static int begin(struct hs_save **out, const char *path, off_t off, const char *text, size_t n,
                 int done_fd)
{
    if (strlen(path) >= PATH_MAX)
        return -ENAMETOOLONG;
    struct hs_save *s = hs_alloc(sizeof(*s) + n);
    if (s == NULL)
        return -ENOMEM;
    snprintf(s->path, sizeof(s->path), "%s", path);
    memcpy(s->text, text, n);
    s->off = off;
    s->n = n;
    /* The thread may outlive the caller's descriptor. Without a duplicate, polling still works. */
    s->done_fd = done_fd >= 0 ? fcntl(done_fd, F_DUPFD_CLOEXEC, 0) : -1;
    atomic_init(&s->holders, 2);
    int err = hs_thread_begin("hs-save", run, s);
    if (err == 0) {
        *out = s;
        return 0;
    }
    atomic_store(&s->holders, 1);
    hs_save_release(s);
    return err;
}

int hs_save_begin(struct hs_save **out, const char *path, const char *text, size_t n, int done_fd)
{
    return begin(out, path, -1, text, n, done_fd);
}

int hs_save_begin_at(struct hs_save **out, const char *path, size_t off, const char *text, size_t n,
                     int done_fd)
{
    return begin(out, path, (off_t)off, text, n, done_fd);
}

bool hs_save_is_done(const struct hs_save *s, int *err)
{
    if (!atomic_load(&s->is_done))
        return false;
    *err = s->err;
    return true;
}

void hs_save_release(struct hs_save *s)
{
    if (s == NULL || atomic_fetch_sub(&s->holders, 1) > 1)
        return;
    if (s->done_fd >= 0)
        close(s->done_fd);
    hs_free(s);
}

/* file.c - the two kinds of save, and the reference count between a save's thread and its caller.
 */
#include "base_int.h"

#include "hearsay/file.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <poll.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/stat.h>
#include <unistd.h>

struct method {
    off_t off; /* -1: replace the file */
    mode_t mode;
    bool empties_on_failure;
    bool skips_sync;
    bool only_creates;
};

struct hs_save {
    atomic_int holders; /* the caller and the thread; the last one frees the save */
    atomic_bool is_done;
    int err, done_fd;
    char path[PATH_MAX];
    struct method method;
    size_t n;
    char text[];
};

/* Closes fd. The metadata of a new file needs a sync too. */
static int write_file(int fd, struct method m, const char *text, size_t n)
{
    ssize_t written = 0;
    for (size_t done = 0; done < n && written >= 0; done += (size_t)written)
        written = pwrite(fd, text + done, n - done, (m.off < 0 ? 0 : m.off) + (off_t)done);
    bool ok = written >= 0 && (m.skips_sync || (m.off < 0 ? fsync(fd) : fdatasync(fd)) == 0);
    int err = ok ? 0 : -errno;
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

/* NFS refuses the flag, but has hard links. */
static int rename_if_free(const char *from, const char *to)
{
    if (renameat2(AT_FDCWD, from, AT_FDCWD, to, RENAME_NOREPLACE) == 0)
        return 0;
    return errno == EINVAL && link(from, to) == 0 ? unlink(from) : -1;
}

static int replace_file(const char *path, const char *suffix, const char *text, size_t n,
                        struct method m)
{
    mode_t mode = m.mode;
    char temporary[PATH_MAX + NAME_MAX];
    snprintf(temporary, sizeof(temporary), "%s%s", path, suffix);
    int flags = O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC;
    int fd = mode != 0 ? open(temporary, flags | O_NOFOLLOW, mode) : open(temporary, flags, 0666);
    if (fd < 0)
        return -errno;
    /* A file left by a crash has its own permissions, and the text may hold a password. */
    int err = mode == 0 || fchmod(fd, mode) == 0 ? 0 : -errno;
    if (err == 0)
        err = write_file(fd, m, text, n);
    else
        close(fd);
    if (err == 0 && (m.only_creates ? rename_if_free : rename)(temporary, path) == 0)
        return m.skips_sync ? 0 : sync_directory(temporary);
    err = err != 0 ? err : -errno;
    unlink(temporary);
    return err;
}

int hs_file_replace(const char *path, const char *suffix, const char *text, size_t n, mode_t mode)
{
    return replace_file(path, suffix, text, n, (struct method){.off = -1, .mode = mode});
}

int base_file_create(const char *path, const char *text, size_t n, mode_t mode)
{
    struct method method = {.off = -1, .mode = mode, .only_creates = true};
    return replace_file(path, ".again", text, n, method);
}

static int overwrite(const struct hs_save *s)
{
    int fd = open(s->path, O_WRONLY | O_CLOEXEC);
    return fd < 0 ? -errno : write_file(fd, s->method, s->text, s->n);
}

static int replace(const struct hs_save *s)
{
    int err = replace_file(s->path, ".tmp", s->text, s->n, s->method);
    if (err == 0 || !s->method.empties_on_failure)
        return err;
    int fd = open(s->path, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, s->method.mode);
    if (fd >= 0)
        write_file(fd, s->method, "", 0);
    return err;
}

static void run(void *arg)
{
    struct hs_save *s = arg;
    if (s->method.off < 0)
        base_kept_replace(s->path, s->text, s->n, s->method.mode);
    else
        base_kept_overwrite(s->path, (size_t)s->method.off, s->text, s->n);
    s->err = s->method.off < 0 ? replace(s) : overwrite(s);
    atomic_store(&s->is_done, true);
    if (s->done_fd >= 0)
        eventfd_write(s->done_fd, 1);
    hs_save_release(s);
}

static int begin(struct hs_save **out, const char *path, const char *text, size_t n,
                 struct method method, int done_fd)
{
    if (strlen(path) >= PATH_MAX)
        return -ENAMETOOLONG;
    struct hs_save *s = hs_alloc(sizeof(*s) + n);
    if (s == NULL)
        return -ENOMEM;
    snprintf(s->path, sizeof(s->path), "%s", path);
    memcpy(s->text, text, n);
    s->method = method;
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
    return begin(out, path, text, n, (struct method){.off = -1}, done_fd);
}

int hs_save_begin_with_mode(struct hs_save **out, const char *path, const char *text, size_t n,
                            mode_t mode, int done_fd)
{
    return begin(out, path, text, n, (struct method){.off = -1, .mode = mode}, done_fd);
}

int hs_save_begin_or_empty(struct hs_save **out, const char *path, const char *text, size_t n,
                           mode_t mode, int done_fd)
{
    struct method method = {.off = -1, .mode = mode, .empties_on_failure = true};
    return begin(out, path, text, n, method, done_fd);
}

int hs_save_begin_unsynced(struct hs_save **out, const char *path, const char *text, size_t n,
                           mode_t mode, int done_fd)
{
    struct method method = {
        .off = -1, .mode = mode, .empties_on_failure = true, .skips_sync = true};
    return begin(out, path, text, n, method, done_fd);
}

int hs_save_begin_at(struct hs_save **out, const char *path, size_t off, const char *text, size_t n,
                     int done_fd)
{
    return begin(out, path, text, n, (struct method){.off = (off_t)off}, done_fd);
}

bool hs_save_collect(struct hs_save **s, int *err)
{
    if (*s == NULL || !atomic_load(&(*s)->is_done))
        return false;
    *err = (*s)->err;
    hs_save_release(*s);
    *s = NULL;
    return true;
}

void hs_save_wait(const struct hs_save *s, hs_mono until)
{
    while (s != NULL && !atomic_load(&s->is_done) && hs_clock().mono.ms < until.ms)
        poll(NULL, 0, 1);
}

void hs_save_release(struct hs_save *s)
{
    if (s == NULL || atomic_fetch_sub(&s->holders, 1) > 1)
        return;
    if (s->done_fd >= 0)
        close(s->done_fd);
    hs_free(s);
}

ssize_t hs_file_read(const char *path, char *text, size_t room)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return -errno;
    ssize_t n = read(fd, text, room);
    n = n < 0 ? -errno : n;
    close(fd);
    return n;
}

/* Every state file that is loaded ends with a newline, which a cut or unwritten block lacks. */
static ssize_t take_temporary(const char *path, char *text, size_t room)
{
    char temporary[PATH_MAX + NAME_MAX];
    struct stat st;
    snprintf(temporary, sizeof(temporary), "%s.tmp", path);
    if (lstat(temporary, &st) != 0 || !S_ISREG(st.st_mode))
        return -ENOENT;
    ssize_t n = hs_file_read(temporary, text, room);
    if (n <= 0 || text[n - 1] != '\n') {
        memset(text, 0, (size_t)hs_max(n, 0));
        return -ENOENT;
    }
    hs_log(HS_LOG_WARNING, "'%s' is missing. Using '%s', which an interrupted save has left.", path,
           temporary);
    rename(temporary, path); /* after a failure, the review of the files tries again */
    return n;
}

ssize_t hs_file_load(const char *path, char *text, size_t room)
{
    struct stat st;
    ssize_t n = hs_file_read(path, text, room);
    if (n == -ENOENT)
        n = take_temporary(path, text, room);
    if (n > 0 && (size_t)n < room)
        base_kept_replace(path, text, (size_t)n, stat(path, &st) == 0 ? st.st_mode & 0777 : 0600);
    return n;
}

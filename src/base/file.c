/* file.c - reads and replaces small files, and saves them in a job. */
#include "base_int.h"

#include "hearsay/file.h"
#include "hearsay/job.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/stat.h>
#include <unistd.h>

struct hs_save {
    struct hs_job job;
    int err, done_fd;
    char path[PATH_MAX];
    struct hs_save_method method;
    size_t n;
    char text[];
};

/* Closes fd. The metadata of a new file needs a sync too. */
static int write_file(int fd, struct hs_save_method m, const char *text, size_t n)
{
    ssize_t written = 0;
    for (size_t done = 0; done < n && written >= 0; done += (size_t)written)
        written = pwrite(fd, text + done, n - done, (off_t)(m.off + done));
    bool ok = written >= 0 && (m.skips_sync || (m.overwrites ? fdatasync(fd) : fsync(fd)) == 0);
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
                        struct hs_save_method m, int (*move)(const char *from, const char *to))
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
    if (err == 0 && move(temporary, path) == 0)
        return m.skips_sync ? 0 : sync_directory(temporary);
    err = err != 0 ? err : -errno;
    unlink(temporary);
    return err;
}

int hs_file_replace(const char *path, const char *suffix, const char *text, size_t n, mode_t mode)
{
    return replace_file(path, suffix, text, n, (struct hs_save_method){.mode = mode}, rename);
}

int base_file_create(const char *path, const char *text, size_t n, mode_t mode)
{
    struct hs_save_method method = {.mode = mode};
    return replace_file(path, ".again", text, n, method, rename_if_free);
}

static int overwrite(const struct hs_save *s)
{
    int fd = open(s->path, O_WRONLY | O_CLOEXEC);
    return fd < 0 ? -errno : write_file(fd, s->method, s->text, s->n);
}

static int replace(const struct hs_save *s)
{
    int err = replace_file(s->path, ".tmp", s->text, s->n, s->method, rename);
    if (err == 0 || !s->method.empties_on_failure)
        return err;
    int fd = open(s->path, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, s->method.mode);
    if (fd >= 0)
        write_file(fd, s->method, "", 0);
    return err;
}

/* A new file is noted only after its save, or a review would report it as deleted. */
static void run(struct hs_job *job)
{
    struct hs_save *s = (struct hs_save *)job;
    if (s->method.overwrites) {
        base_kept_overwrite(s->path, s->method.off, s->text, s->n);
        s->err = overwrite(s);
    } else if (base_kept_has(s->path)) {
        base_kept_replace(s->path, s->text, s->n, s->method.mode);
        s->err = replace(s);
    } else {
        s->err = replace(s);
        base_kept_replace(s->path, s->text, s->n, s->method.mode);
    }
}

static void notify(struct hs_job *job)
{
    eventfd_write(((struct hs_save *)job)->done_fd, 1);
}

int hs_save_begin(struct hs_save **out, const char *path, const char *text, size_t n,
                  struct hs_save_method method, int done_fd)
{
    if (strlen(path) >= PATH_MAX)
        return -ENAMETOOLONG;
    struct hs_save *s = hs_alloc(sizeof(*s) + n);
    if (s == NULL)
        return -ENOMEM;
    s->job = (struct hs_job){.name = "hs-save", .run = run, .notify = done_fd >= 0 ? notify : NULL};
    snprintf(s->path, sizeof(s->path), "%s", path);
    memcpy(s->text, text, n);
    s->method = method;
    s->n = n;
    s->done_fd = done_fd;
    int err = hs_job_start(&s->job);
    if (err == 0)
        *out = s;
    return err;
}

bool hs_save_collect(struct hs_save **s, int *err)
{
    if (*s == NULL || !hs_job_is_done(&(*s)->job))
        return false;
    *err = (*s)->err;
    hs_save_release(*s);
    *s = NULL;
    return true;
}

void hs_save_wait(const struct hs_save *s, hs_mono until)
{
    while (s != NULL && !hs_job_is_done(&s->job) && hs_clock().mono.ms < until.ms)
        poll(NULL, 0, 1);
}

void hs_save_release(struct hs_save *s)
{
    hs_job_release((struct hs_job *)s);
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

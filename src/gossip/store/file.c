/* The file: locked, read once, and replaced as a whole.
 *
 * A replacement is written beside the file, flushed, locked and renamed over
 * it, and then the directory is flushed. So at every moment the name leads to
 * one whole version, and whoever opens it finds it locked: stock servers lock
 * the same file in the same way, which keeps them out too.
 */
#include "store_int.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#define TEMPORARY ".tmp-"

enum { FILE_MODE = 0644, OPEN_TRIES_MAX = 10 };

static int real_open(const char *path, int flags, mode_t mode)
{
    return open(path, flags, mode);
}

static int real_lock(int fd)
{
    return flock(fd, LOCK_EX | LOCK_NB);
}

const struct store_io store_io_real = {real_open, real_lock, write,    fsync,
                                       rename,    pwrite,    fdatasync};

static bool same_file(int fd, const char *path)
{
    struct stat by_fd, by_path;
    return fstat(fd, &by_fd) == 0 && stat(path, &by_path) == 0 && by_fd.st_dev == by_path.st_dev &&
           by_fd.st_ino == by_path.st_ino;
}

/* Between our open and our lock the holder may have replaced the file: then the
 * lock is on an inode that no longer has the name, and we try again. */
static int open_locked(struct store_file *f, int flags, mode_t mode)
{
    for (int i = 0; i < OPEN_TRIES_MAX; i++) {
        int fd = f->io->open(f->path, flags | O_CLOEXEC, mode);
        if (fd < 0)
            return -errno;
        if (f->io->lock(fd) != 0) {
            int err = -errno;
            close(fd);
            return err;
        }
        if (same_file(fd, f->path)) {
            f->fd = fd;
            return 0;
        }
        close(fd);
    }
    return -EWOULDBLOCK;
}

/* A missing file is created empty, to hold the lock until the first save. Its sticky bit, which
 * means nothing else on a regular file, tells a later start that no content was lost. */
static int create_locked(struct store_file *f)
{
    f->was_missing = access(f->path, F_OK) != 0;
    return open_locked(f, O_RDWR | O_CREAT, FILE_MODE | S_ISVTX);
}

bool store_file_is_emptied(const struct store_file *f)
{
    struct stat st;
    return !f->was_missing && fstat(f->fd, &st) == 0 && st.st_size == 0 && !(st.st_mode & S_ISVTX);
}

static const char *name_of(const struct store_file *f)
{
    const char *slash = strrchr(f->path, '/');
    return slash == NULL ? f->path : slash + 1;
}

/* What follows the file's name in that entry of its directory, or "". */
static const char *suffix_of(const struct store_file *f, const struct dirent *e)
{
    size_t name_n = strlen(name_of(f));
    return strncmp(e->d_name, name_of(f), name_n) == 0 ? e->d_name + name_n : "";
}

/* NAME.tmp-PID is ours. A server leaves NAME.tmp-PID-TIME, which may be of any age. */
static bool is_temporary(const char *suffix)
{
    if (strncmp(suffix, TEMPORARY, strlen(TEMPORARY)) != 0)
        return false;
    const char *pid = suffix + strlen(TEMPORARY);
    return pid[0] != '\0' && pid[strspn(pid, "0123456789")] == '\0';
}

/* A text is written from its start, and the `vars` line is its last line. */
static bool is_whole(int fd)
{
    char *text;
    size_t n;
    if (store_file_read(&(struct store_file){.fd = fd}, &text, &n) != 0 || text == NULL)
        return false;
    bool is = strlen(text) == n && text[n - 1] == '\n' && strstr(text, "\nvars ") != NULL;
    hs_free(text);
    return is;
}

struct remains {
    char newest[NAME_MAX + 1]; /* the suffix of the newest whole temporary file, or "" */
    char other[NAME_MAX + 1];  /* the suffix of any file that an earlier node has left, or "" */
};

static struct remains find_remains(const struct store_file *f)
{
    struct remains r = {0};
    time_t newest_s = 0;
    DIR *d = opendir(f->dir);
    for (const struct dirent *e; d != NULL && (e = readdir(d)) != NULL;) {
        struct stat st;
        const char *suffix = suffix_of(f, e);
        if (suffix[0] == '.')
            snprintf(r.other, sizeof(r.other), "%s", suffix);
        int fd = is_temporary(suffix)
                     ? openat(dirfd(d), e->d_name, O_RDONLY | O_NONBLOCK | O_NOFOLLOW | O_CLOEXEC)
                     : -1;
        if (fd < 0)
            continue;
        if (fstat(fd, &st) == 0 && (r.newest[0] == '\0' || st.st_mtime > newest_s) &&
            is_whole(fd)) {
            snprintf(r.newest, sizeof(r.newest), "%s", suffix);
            newest_s = st.st_mtime;
        }
        close(fd);
    }
    if (d != NULL)
        closedir(d);
    return r;
}

/* NFS replaces an open file in two steps, so a crash can leave only the temporary file. That file
 * is locked if its writer is still between those steps. */
static int finish_rename(struct store_file *f, const char *suffix)
{
    char from[STORE_PATH_MAX + NAME_MAX + 1];
    snprintf(from, sizeof(from), "%s%s", f->path, suffix);
    int fd = f->io->open(from, O_RDWR | O_CLOEXEC, 0);
    if (fd < 0)
        return -errno;
    if (f->io->lock(fd) != 0 || f->io->fsync(fd) != 0 || f->io->rename(from, f->path) != 0) {
        int err = -errno;
        close(fd);
        return err;
    }
    close(f->fd);
    f->fd = fd;
    hs_log(HS_LOG_WARNING, "'%s' is missing. Using '%s', which an interrupted save has left.",
           f->path, from);
    return 0;
}

bool store_file_has_remains(const struct store_file *f)
{
    return find_remains(f).other[0] != '\0';
}

static int recover_if_empty(struct store_file *f)
{
    struct stat st;
    if (fstat(f->fd, &st) != 0 || !S_ISREG(st.st_mode) || st.st_size > 0)
        return 0;
    struct remains r = find_remains(f);
    if (r.newest[0] != '\0')
        return finish_rename(f, r.newest);
    if (r.other[0] != '\0')
        hs_log(HS_LOG_WARNING,
               "'%s' is missing, although '%s%s' exists. This node starts with a new ID.", f->path,
               f->path, r.other);
    return 0;
}

/* No temporary file outlives a start, or it could later stand in for a deleted file. We hold the
 * lock, so no other process is writing one. */
static void remove_leftovers(const struct store_file *f)
{
    DIR *d = opendir(f->dir);
    if (d == NULL)
        return;
    for (struct dirent *e = readdir(d); e != NULL; e = readdir(d))
        if (is_temporary(suffix_of(f, e)))
            unlinkat(dirfd(d), e->d_name, 0);
    closedir(d);
}

/* A link stays one, and the file that it leads to is replaced where it is: that may be a volume,
 * from which the next container is to have it. */
static void follow_link(struct store_file *f)
{
    struct stat st;
    char real[PATH_MAX];
    if (lstat(f->path, &st) == 0 && S_ISLNK(st.st_mode) && realpath(f->path, real) != NULL &&
        strlen(real) < sizeof(f->path))
        memcpy(f->path, real, strlen(real) + 1);
}

int store_file_open(struct store_file *f, const struct store_io *io, const char *path)
{
    *f = (struct store_file){.io = io, .fd = -1, .replaced_fd = -1};
    if (strlen(path) >= sizeof(f->path))
        return -ENAMETOOLONG;
    snprintf(f->path, sizeof(f->path), "%s", path);
    int err = create_locked(f);
    if (err == 0)
        follow_link(f);
    snprintf(f->tmp, sizeof(f->tmp), "%s" TEMPORARY "%ld", f->path, (long)getpid());
    char copy[sizeof(f->path)];
    snprintf(f->dir, sizeof(f->dir), "%s", dirname(memcpy(copy, f->path, sizeof(copy))));
    if (err == 0)
        err = recover_if_empty(f);
    if (err == 0)
        remove_leftovers(f);
    return err;
}

int store_file_open_unwritable(struct store_file *f, int err)
{
    if (err != -EROFS && err != -ENOSPC && err != -EDQUOT && err != -EACCES && err != -EPERM)
        return err;
    err = open_locked(f, O_RDONLY, 0);
    return err == -ENOENT ? 0 : err;
}

int store_file_set_aside(struct store_file *f)
{
    char aside[STORE_PATH_MAX + 16];
    snprintf(aside, sizeof(aside), "%s.damaged", f->path);
    if (f->io->rename(f->path, aside) != 0)
        return -errno;
    store_file_close(f);
    /* Until a save succeeds, the new file counts as emptied, so a restart still finds damage. After
     * a failure, each save tries again. */
    open_locked(f, O_RDWR | O_CREAT, FILE_MODE);
    return 0;
}

int store_file_read(const struct store_file *f, char **text, size_t *n)
{
    struct stat st;
    *text = NULL;
    *n = 0;
    if (fstat(f->fd, &st) != 0)
        return -errno;
    if (!S_ISREG(st.st_mode))
        return -EINVAL;
    if (st.st_size == 0)
        return 0;
    if (st.st_size > NODESCONF_MAX)
        return -EFBIG;
    size_t size = (size_t)st.st_size;
    char *buf = hs_reserve(size + 1);
    if (buf == NULL)
        return -ENOMEM;
    while (*n < size) {
        ssize_t got = pread(f->fd, buf + *n, size - *n, (off_t)*n);
        if (got < 0 && errno == EINTR)
            continue;
        if (got <= 0) {
            hs_free(buf);
            return got < 0 ? -errno : -EIO; /* it shrank while we hold the lock */
        }
        *n += (size_t)got;
    }
    *text = buf;
    return 0;
}

static int write_all(const struct store_io *io, int fd, const char *text, size_t n)
{
    while (n > 0) {
        ssize_t put = io->write(fd, text, n);
        if (put < 0 && errno == EINTR)
            continue;
        if (put <= 0)
            return put < 0 ? -errno : -ENOSPC;
        text += put;
        n -= (size_t)put;
    }
    return 0;
}

/* A rename is durable once its directory is. Some file systems, such as folders that a
 * virtual machine shares with its host, flush no directories and say EINVAL: more than they do
 * cannot be had there, and it is no reason to be without a saved vote for ever. */
int store_file_flush_dir(const struct store_file *f)
{
    int fd = f->io->open(f->dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC, 0);
    if (fd < 0)
        return -errno;
    int err = f->io->fsync(fd) != 0 && errno != EINVAL ? -errno : 0;
    close(fd);
    return err;
}

static int write_temporary(struct store_file *f, int fd, const char *text, size_t n,
                           const char **step)
{
    *step = "write";
    int err = write_all(f->io, fd, text, n);
    if (err != 0)
        return err;
    *step = "fsync";
    if (f->io->fsync(fd) != 0)
        return -errno;
    *step = "lock";
    if (f->io->lock(fd) != 0)
        return -errno;
    *step = "rename";
    return f->io->rename(f->tmp, f->path) != 0 ? -errno : 0;
}

bool store_file_is_gone(const struct store_file *f)
{
    return f->fd >= 0 && !same_file(f->fd, f->path);
}

/* Another node may have started while the file was gone. */
static int check_unused(const struct store_file *f)
{
    int fd = open(f->path, O_RDWR | O_CLOEXEC);
    if (fd < 0)
        return 0;
    bool is_used = real_lock(fd) != 0 && errno == EWOULDBLOCK;
    close(fd);
    return is_used ? -EBUSY : 0;
}

int store_file_replace(struct store_file *f, const char *text, size_t n, const char **step)
{
    *step = "open";
    int err = f->fd < 0 ? create_locked(f) : store_file_is_gone(f) ? check_unused(f) : 0;
    if (err != 0)
        return err;
    int fd = f->io->open(f->tmp, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, FILE_MODE);
    if (fd < 0)
        return -errno;
    err = write_temporary(f, fd, text, n, step);
    if (err != 0) {
        close(fd);
        unlink(f->tmp);
        return err;
    }
    /* The new file has the name and its own lock. */
    store_file_close_replaced(f);
    f->replaced_fd = f->fd;
    f->fd = fd;
    *step = "fsync of the directory";
    return store_file_flush_dir(f);
}

/* The file's size stays the same, so no metadata has to reach the disk. */
bool store_file_overwrite(struct store_file *f, size_t off, const char *text, size_t n)
{
    HS_ASSERT(n > 0);
    return off / STORE_SECTOR == (off + n - 1) / STORE_SECTOR && same_file(f->fd, f->path) &&
           f->io->pwrite(f->fd, text, n, (off_t)off) == (ssize_t)n && f->io->fdatasync(f->fd) == 0;
}

void store_file_close_replaced(struct store_file *f)
{
    if (f->replaced_fd >= 0)
        close(f->replaced_fd);
    f->replaced_fd = -1;
}

void store_file_close(struct store_file *f)
{
    store_file_close_replaced(f);
    if (f->fd >= 0)
        close(f->fd);
    f->fd = -1;
}

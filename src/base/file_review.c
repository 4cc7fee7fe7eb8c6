/* file_review.c - writes a state file again after another program has deleted it.
 *
 * A review only creates files, and therefore never undoes a save that runs at the same time. Errors
 * are negative errno values.
 */
#include "base_int.h"

#include "hearsay/file.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

enum { LOCK_MODE = 0644 }; /* as the store creates its file */

/* The outcome of the last review. */
static struct {
    pthread_mutex_t lock;
    char loss[HS_FILE_LOSS_LEN];
} last = {.lock = PTHREAD_MUTEX_INITIALIZER};

static int write_again(const char *path)
{
    struct stat st;
    if (lstat(path, &st) == 0 || errno != ENOENT)
        return 0;
    size_t n;
    mode_t mode;
    char *text = base_kept_copy(path, &n, &mode);
    if (text == NULL)
        return n > 0 ? -ENOMEM : 0;
    int err = base_file_create(path, text, n, mode);
    hs_free(text);
    if (err == 0)
        hs_log(HS_LOG_WARNING, "'%s' was deleted, and has been written again.", path);
    return err == -EEXIST ? 0 : err;
}

static const char *in_new_directory(const char *path, char full[2 * PATH_MAX])
{
    snprintf(full, 2 * (size_t)PATH_MAX, "%s/%s", base_kept_dir(), path);
    return full;
}

/* Such files may be a backup that an operator is restoring, or the state of another node. */
static bool has_state_files(const char *lock_path)
{
    char full[2 * PATH_MAX];
    struct stat st;
    for (const char *path = NULL; (path = base_kept_next(path)) != NULL;)
        if (path[0] != '/' && lstat(in_new_directory(path, full), &st) == 0)
            return true;
    return lstat(in_new_directory(lock_path, full), &st) == 0 && st.st_size > 0;
}

/* Whether this process could keep its state in `dir`. The sandbox permits only the directory of the
 * start, and another node may be starting in the new directory. */
static int try_lock(const char *lock_path)
{
    char full[2 * PATH_MAX];
    if (lock_path[0] == '/')
        return 0;
    if (has_state_files(lock_path))
        return -EEXIST;
    int fd = open(in_new_directory(lock_path, full), O_RDWR | O_CREAT | O_CLOEXEC, LOCK_MODE);
    if (fd < 0)
        return -errno;
    int err = flock(fd, LOCK_EX | LOCK_NB) == 0 ? 0 : -errno;
    close(fd);
    return err == -EWOULDBLOCK ? -EEXIST : err;
}

/* A directory that still exists elsewhere stays in use, because an operator may be moving it. */
static int follow_directory(const char *lock_path)
{
    char path[PATH_MAX];
    struct stat here = {.st_mode = S_IRWXU}, there;
    bool is_here = stat(".", &here) == 0, is_there = stat(base_kept_dir(), &there) == 0;
    if (!is_there && errno != ENOENT) /* a user may work in a directory to which it cannot walk */
        return 0;
    if (is_here && is_there && here.st_dev == there.st_dev && here.st_ino == there.st_ino)
        return 0;
    if (is_here && getcwd(path, sizeof(path)) != NULL)
        return -EXDEV;
    if (!is_there && mkdir(base_kept_dir(), here.st_mode & 0777) != 0)
        return -errno;
    int err = try_lock(lock_path);
    if (err != 0 || chdir(base_kept_dir()) != 0)
        return err != 0 ? err : -errno;
    hs_log(HS_LOG_WARNING, "The directory '%s' was deleted. The state files are written again.",
           base_kept_dir());
    return 0;
}

static void set_loss(const char *loss)
{
    pthread_mutex_lock(&last.lock);
    bool is_new = loss[0] != '\0' && strcmp(loss, last.loss) != 0;
    snprintf(last.loss, sizeof(last.loss), "%s", loss);
    pthread_mutex_unlock(&last.lock);
    if (is_new)
        hs_log(HS_LOG_WARNING, "A restart would lose state, because %s.", loss);
}

void hs_files_review(const char *lock_path)
{
    char loss[HS_FILE_LOSS_LEN] = "";
    int err = follow_directory(lock_path);
    if (err == -EXDEV)
        snprintf(loss, sizeof(loss), "'%.120s' was moved, and the state files have moved with it",
                 base_kept_dir());
    else if (err != 0)
        snprintf(loss, sizeof(loss), "'%.120s' was deleted or replaced, and cannot be used: %s",
                 base_kept_dir(), err == -EEXIST ? "it has other state files" : strerror(-err));
    for (const char *path = NULL; (path = base_kept_next(path)) != NULL;) {
        err = write_again(path);
        if (err != 0 && loss[0] == '\0')
            snprintf(loss, sizeof(loss), "'%.120s' is missing, and cannot be written: %s", path,
                     strerror(-err));
    }
    set_loss(loss);
}

void hs_files_loss(char text[HS_FILE_LOSS_LEN])
{
    pthread_mutex_lock(&last.lock);
    memcpy(text, last.loss, sizeof(last.loss));
    pthread_mutex_unlock(&last.lock);
}

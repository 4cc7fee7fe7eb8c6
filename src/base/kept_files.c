/* kept_files.c - the last text of each state file, for file_review.c.
 *
 * Loads and saves pass through here, so the owner of a file needs no rule for its deletion.
 */
#include "base_int.h"

#include "hearsay/file.h"

#include <pthread.h>
#include <string.h>

/* The largest kept text, which is that of a monitor. Only a checkpoint can be larger. */
enum { TEXT_MAX = 16 << 20 };

/* An entry stays until the exit. A node has eight state files, and one for each local server. */
struct kept {
    struct kept *next;
    char *text; /* NULL: nothing is kept */
    size_t n;
    mode_t mode;
    char path[];
};

static struct {
    const char *dir;
    pthread_mutex_t lock; /* of the rest; never held across a system call on a file */
    struct kept *first;
} files = {.lock = PTHREAD_MUTEX_INITIALIZER};

void hs_files_keep(const char *dir)
{
    files.dir = dir;
}

bool hs_files_are_kept(void)
{
    return files.dir != NULL;
}

static struct kept *find(const char *path)
{
    struct kept *k = files.first;
    while (k != NULL && strcmp(k->path, path) != 0)
        k = k->next;
    return k;
}

static char *copy_of(const char *text, size_t n)
{
    char *copy = n > 0 && n <= TEXT_MAX ? hs_alloc_raw(n) : NULL;
    return copy != NULL ? memcpy(copy, text, n) : NULL;
}

void base_kept_replace(const char *path, const char *text, size_t n, mode_t mode)
{
    if (!hs_files_are_kept())
        return;
    pthread_mutex_lock(&files.lock);
    struct kept *k = find(path);
    if (k == NULL && (k = hs_alloc(sizeof(*k) + strlen(path) + 1)) != NULL) {
        memcpy(k->path, path, strlen(path) + 1);
        k->next = files.first;
        files.first = k;
    }
    if (k != NULL) {
        hs_free(k->text);
        k->text = copy_of(text, n);
        k->n = k->text != NULL ? n : 0;
        k->mode = mode;
    }
    pthread_mutex_unlock(&files.lock);
}

void base_kept_overwrite(const char *path, size_t off, const char *text, size_t n)
{
    pthread_mutex_lock(&files.lock);
    struct kept *k = find(path);
    if (k != NULL && k->text != NULL && off + n <= k->n)
        memcpy(k->text + off, text, n);
    pthread_mutex_unlock(&files.lock);
}

bool base_kept_has(const char *path)
{
    pthread_mutex_lock(&files.lock);
    bool has_path = find(path) != NULL;
    pthread_mutex_unlock(&files.lock);
    return has_path;
}

const char *base_kept_dir(void)
{
    return files.dir;
}

const char *base_kept_next(const char *path)
{
    pthread_mutex_lock(&files.lock);
    const struct kept *k = path == NULL ? files.first : find(path)->next;
    pthread_mutex_unlock(&files.lock);
    return k != NULL ? k->path : NULL;
}

char *base_kept_copy(const char *path, size_t *n, mode_t *mode)
{
    pthread_mutex_lock(&files.lock);
    const struct kept *k = find(path);
    char *text = copy_of(k->text, k->n);
    *n = k->n;
    *mode = k->mode;
    pthread_mutex_unlock(&files.lock);
    return text;
}

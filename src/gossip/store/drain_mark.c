/* drain_mark.c - an empty file beside nodes.conf that exists while the node is drained.
 *
 * Operators delete nodes.conf to give a node a new ID, and that must not give a broken host
 * traffic. The mark counts only when nodes.conf is lost. An intact nodes.conf decides alone,
 * because it may come from a backup, or from a release that does not maintain the mark.
 */
#include "store_int.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#define SUFFIX ".drained"

enum { MARK_MODE = 0644, MARK_PATH_MAX = STORE_PATH_MAX + sizeof(SUFFIX) };

static const char *path_of(const struct store_file *f, char path[MARK_PATH_MAX])
{
    snprintf(path, MARK_PATH_MAX, "%s" SUFFIX, f->path);
    return path;
}

bool store_drain_is_marked(const struct store_file *f)
{
    char path[MARK_PATH_MAX];
    return access(path_of(f, path), F_OK) == 0;
}

bool hs_store_has_drain_mark(const struct hs_store *s)
{
    return store_drain_is_marked(&s->file);
}

static int create(const struct store_file *f, const char *path)
{
    int fd = f->io->open(path, O_WRONLY | O_CREAT | O_CLOEXEC, MARK_MODE);
    return fd < 0 ? -1 : close(fd);
}

int store_drain_mark(const struct store_file *f, bool is_drained)
{
    char path[MARK_PATH_MAX];
    if (store_drain_is_marked(f) == is_drained)
        return 0;
    if ((is_drained ? create(f, path_of(f, path)) : unlink(path_of(f, path))) != 0)
        return -errno;
    return store_file_flush_dir(f);
}

/* rewrite_file.c - reads the file for CONFIG REWRITE, and replaces that file atomically. */
#include "conf_int.h"

#include "hearsay/file.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static int say(char *why, size_t why_n, const char *what, const char *path)
{
    snprintf(why, why_n, "%s '%.300s': %s", what, path, strerror(errno));
    return -1;
}

/* Returns 0 or a negative errno. */
static int read_old(const char *path, struct hs_buffer *bytes, struct stat *st)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return -errno;
    int err = fstat(fd, st) == 0 ? hs_text_read_bytes(fd, CONF_FILE_MAX, bytes) : -errno;
    close(fd);
    return err;
}

/* A symbolic link stays, and its target is replaced. */
static int replace(const char *name, const char *p, size_t n, mode_t mode, char *why, size_t why_n)
{
    char path[PATH_MAX];
    if (realpath(name, path) == NULL)
        return say(why, why_n, "cannot find", name);
    errno = -hs_file_replace(path, ".rewrite.tmp", p, n, mode);
    return errno == 0 ? 0 : say(why, why_n, "cannot write", path);
}

int hs_conf_rewrite(const struct hs_conf *c, const char *path, char *why, size_t why_n)
{
    struct hs_buffer old = {0};
    struct stat st = {0};
    size_t n = 0;
    int err = read_old(path, &old, &st);
    char *out = err == 0 ? hs_conf_rewrite_text(c, old.p, old.n, &n, why, why_n) : NULL;
    hs_buffer_free(&old);
    errno = -err;
    if (err != 0)
        return say(why, why_n, "cannot read", path);
    int rc = out != NULL ? replace(path, out, n, st.st_mode & 0777, why, why_n) : -1;
    hs_free(out);
    return rc;
}

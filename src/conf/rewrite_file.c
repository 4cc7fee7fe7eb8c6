/* rewrite_file.c - CONFIG REWRITE's file: the new one is complete on disk before it takes the
 * old one's name. */
#include "conf_int.h"

#include "hearsay/file.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

static int say(char *why, size_t why_n, const char *what, const char *path)
{
    snprintf(why, why_n, "%s '%.300s': %s", what, path, strerror(errno));
    return -1;
}

static char *read_all(const char *path, size_t *n, mode_t *mode)
{
    struct stat st;
    int err = 0;
    char *text = NULL;
    FILE *f = fopen(path, "re");
    if (f == NULL)
        return NULL;
    if (fstat(fileno(f), &st) == 0) {
        *mode = st.st_mode & 0777;
        text = conf_text_read(f, n, &err);
    } else {
        err = errno;
    }
    fclose(f);
    errno = err;
    return text;
}

/* A link stays one: what it leads to is replaced. */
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
    mode_t mode = 0;
    size_t text_n = 0, n = 0;
    char *text = read_all(path, &text_n, &mode);
    if (text == NULL)
        return say(why, why_n, "cannot read", path);
    char *out = hs_conf_rewrite_text(c, text, text_n, &n, why, why_n);
    int rc = out != NULL ? replace(path, out, n, mode, why, why_n) : -1;
    hs_free(out);
    hs_free(text);
    return rc;
}

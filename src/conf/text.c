/* text.c - a configuration file's bytes, lines and words, however it was saved.
 *
 * Editors leave a byte-order mark, end lines with CR, LF or both, and paste blanks that
 * are no ASCII. None of that changes what a line says. Who reads a file to start and who
 * rewrites it go through here, so that both see the same lines. */
#include "conf_int.h"

#include <errno.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

enum { FIRST_READ = 1 << 16 };

char *conf_text_read(FILE *f, size_t *n, int *err)
{
    size_t size = FIRST_READ;
    char *text = hs_alloc(size);
    *n = 0;
    while (text != NULL) {
        *n += fread(text + *n, 1, size - *n, f);
        if (*n < size)
            break;
        /* A file of that size is somebody's log, or has no end. */
        char *more = size < CONF_FILE_MAX ? hs_alloc(2 * size) : NULL;
        if (more != NULL)
            memcpy(more, text, size);
        else
            errno = size < CONF_FILE_MAX ? ENOMEM : EFBIG;
        hs_free(text);
        text = more;
        size *= 2;
    }
    *err = text == NULL || ferror(f) ? errno : 0;
    if (*err == 0)
        return text;
    hs_free(text);
    return NULL;
}

bool conf_is_user_line(const char *line)
{
    line += strspn(line, " \t");
    return strncasecmp(line, "user", 4) == 0 && strchr(" \t", line[4]) != NULL;
}

bool conf_is_login_mark(const char *line)
{
    return strncmp(line, CONF_LOGIN_MARK, strlen(CONF_LOGIN_MARK)) == 0;
}

/* Blanks that are no ASCII come with text copied from a page. A word that begins with '#'
 * behind a name and a value ends the line: no second value begins so, a password may. Of a
 * user '#' alone does: with more behind it, it is a password's hash. */
char *conf_line_comment(char *line)
{
    bool is_user = conf_is_user_line(line);
    char quote = '\0';
    bool in_word = false;
    int words = 0;
    char *p = line;
    for (; *p != '\0'; p++) {
        if (quote == '\0' && (uint8_t)p[0] == 0xc2 && (uint8_t)p[1] == 0xa0)
            p[0] = p[1] = ' ';
        if (quote == '\0' && strchr(" \t\r\n", *p) != NULL) {
            in_word = false;
            continue;
        }
        if (!in_word && *p == '#' && (words == 0 || words >= 2) &&
            (!is_user || strchr(" \t\r\n", p[1]) != NULL))
            return p;
        words += !in_word;
        in_word = true;
        if (quote != '\0' && *p == '\\' && p[1] != '\0')
            p++;
        else if (quote == *p)
            quote = '\0';
        else if (quote == '\0' && (*p == '"' || *p == '\''))
            quote = *p;
    }
    return p;
}

int conf_line_split(char *line, struct hs_arg args[CONF_WORDS_MAX])
{
    *conf_line_comment(line) = '\0';
    return hs_resp_split(line, args, CONF_WORDS_MAX);
}

bool conf_words_join(const struct hs_arg *args, int n, char value[CONF_VALUE_MAX])
{
    size_t used = 0;
    value[0] = '\0';
    for (int i = 0; i < n; i++) {
        if (used + args[i].n + 2 > CONF_VALUE_MAX || memchr(args[i].p, '\0', args[i].n) != NULL)
            return false;
        if (i > 0)
            value[used++] = ' ';
        memcpy(value + used, args[i].p, args[i].n);
        used += args[i].n;
        value[used] = '\0';
    }
    return true;
}

void hs_conf_full_path(const char *path, char *buf, size_t n)
{
    char here[HS_PATH_MAX];
    if (path[0] == '/' || getcwd(here, sizeof(here)) == NULL)
        snprintf(buf, n, "%s", path);
    else
        snprintf(buf, n, "%s/%s", here, path);
}

uint32_t conf_add_file(struct hs_conf_result *r, const char *place)
{
    if (r->files_n == HS_CONF_FILES_MAX)
        return 0;
    snprintf(r->files[r->files_n], sizeof(r->files[0]), "%s", place);
    hs_make_printable(r->files[r->files_n]);
    return ++r->files_n;
}

/* text.c - the comment and the words of a line in a configuration file.
 *
 * The loader and CONFIG REWRITE both use these functions, so that they read each line alike. */
#include "conf_int.h"

#include <string.h>
#include <strings.h>
#include <unistd.h>

bool conf_is_user_line(const char *line)
{
    line += strspn(line, " \t");
    return strncasecmp(line, "user", 4) == 0 && strchr(" \t", line[4]) != NULL;
}

bool conf_is_login_mark(const char *line)
{
    return strncmp(line, CONF_LOGIN_MARK, strlen(CONF_LOGIN_MARK)) == 0;
}

/* Replaces no-break spaces, which come with text copied from a web page. A word that begins with
 * '#' starts a comment, unless it is the first value, which may be a password. In a `user` line,
 * only a lone '#' does, because "#HASH" is a rule. */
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
    struct hs_buffer out = hs_buffer_fixed(value, CONF_VALUE_MAX);
    for (int i = 0; i < n; i++) {
        if (out.n + args[i].n + 2 > CONF_VALUE_MAX || memchr(args[i].p, '\0', args[i].n) != NULL)
            return false;
        hs_buffer_printf(&out, "%s%.*s", i > 0 ? " " : "", (int)args[i].n, args[i].p);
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

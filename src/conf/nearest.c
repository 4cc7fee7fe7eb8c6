/* nearest.c - which known name did someone mean? The one with the fewest letters added,
 * dropped, changed or in each other's place, or one that it is a part of.
 *
 * Servers get new directives with every version, so a name that is near to none of ours
 * is taken for one of these. Of the 51 names that came after Redis 7.0, 2 would have been
 * taken for a mistake, and 5 that are an old name with '-' for '_'; of names with one mistake
 * all are, with two 95 of 100. */
#include "conf_int.h"

#include <string.h>

enum {
    NAME_MAX_LEN = 63,      /* longer than any directive; the rest is not compared */
    LETTERS_EACH = 8,       /* one mistake, and one more for so many letters, */
    LETTERS_EACH_ALONE = 6, /* sooner in a name of one word: there are few, */
    MISTAKES_MAX = 3        /* up to this: beyond are names that differ by a word */
};

struct search {
    const char *name, *best;
    uint32_t least;
};

/* Some names have '_' for '-'. */
static bool differ(char a, char b)
{
    return (a == '_' ? '-' : a) != (b == '_' ? '-' : b);
}

/* Letters added, dropped, changed, or two that changed places. */
static uint32_t distance(const char *a, const char *b)
{
    uint32_t rows[3][NAME_MAX_LEN + 1];
    size_t a_n = strnlen(a, NAME_MAX_LEN), b_n = strnlen(b, NAME_MAX_LEN);
    for (uint32_t j = 0; j <= b_n; j++)
        rows[0][j] = j;
    for (uint32_t i = 1; i <= a_n; i++) {
        const uint32_t *above = rows[(i - 1) % 3], *above_that = rows[(i + 1) % 3];
        uint32_t *row = rows[i % 3];
        row[0] = i;
        for (uint32_t j = 1; j <= b_n; j++) {
            bool is_same = !differ(a[i - 1], b[j - 1]);
            row[j] = (uint32_t)hs_min(hs_min(row[j - 1], above[j]) + 1, above[j - 1] + !is_same);
            if (i > 1 && j > 1 && !differ(a[i - 1], b[j - 2]) && !differ(a[i - 2], b[j - 1]))
                row[j] = (uint32_t)hs_min(row[j], above_that[j - 2] + 1);
        }
    }
    return rows[a_n % 3][b_n];
}

/* "node-timeout" of "cluster-node-timeout": whole words, and several. */
static bool is_part(const char *name, const char *known)
{
    size_t n = strlen(name);
    if (strchr(name, '-') == NULL)
        return false;
    for (const char *p = known; (p = strstr(p, name)) != NULL; p++)
        if ((p == known || p[-1] == '-') && (p[n] == '\0' || p[n] == '-'))
            return true;
    return false;
}

static void consider(struct search *s, const char *known)
{
    if (known == NULL)
        return;
    uint32_t d = is_part(s->name, known) ? 1 : distance(s->name, known);
    if (d < s->least) {
        s->least = d;
        s->best = known;
    }
}

const char *conf_nearest(const char *name, bool is_option, bool *meant)
{
    static const char *const modes[] = {"help",   "version", "check-config",
                                        "reload", "explain", "nodes"};
    struct search s = {.name = name, .least = UINT32_MAX};
    consider(&s, "user"); /* in no table: there are many in a file */
    for (uint32_t i = 0; i < conf_table_n; i++) {
        consider(&s, conf_table[i].name);
        consider(&s, conf_table[i].alias);
    }
    for (uint32_t i = 0; conf_ignored[i] != NULL; i++)
        consider(&s, conf_ignored[i]);
    for (uint32_t i = 0; is_option && i < sizeof(modes) / sizeof(modes[0]); i++)
        consider(&s, modes[i]);
    uint32_t each = strpbrk(name, "-_") == NULL ? LETTERS_EACH_ALONE : LETTERS_EACH;
    uint32_t mistakes = 1 + (uint32_t)strnlen(name, NAME_MAX_LEN) / each;
    *meant = s.least <= (mistakes < MISTAKES_MAX ? mistakes : MISTAKES_MAX);
    return s.best;
}

/* Small letters and digits. One word alone may as well begin a line of a file that is no
 * configuration; a directive has one value behind it, and no other language's marks. */
bool conf_is_newer(const char *name, const char *value, int values_n)
{
    static const char letters[] = "abcdefghijklmnopqrstuvwxyz0123456789-_";
    size_t n = strlen(name), value_n = strlen(value);
    if (n == 0 || name[strspn(name, letters)] != '\0' || strchr("-_0123456789", name[0]) != NULL ||
        name[n - 1] == '-' || name[n - 1] == '_')
        return false;
    return strpbrk(name, "-_") != NULL ||
           (values_n == 1 && (value_n == 0 || strchr("{;=:,", value[value_n - 1]) == NULL));
}

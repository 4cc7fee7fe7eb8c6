/* words.c - a phrase of a story as words, and the numbers and times among them.
 */
#include "sim_int.h"

void words_split(const char *text, struct words *w)
{
    char *p = w->buf;

    snprintf(w->buf, sizeof(w->buf), "%s", text);
    w->n = 0;
    while (w->n < WORDS_MAX) {
        p += strspn(p, " \t\r");
        if (*p == '\0' || *p == '#')
            break;
        w->w[w->n++] = p;
        p += strcspn(p, " \t\r");
        if (*p != '\0')
            *p++ = '\0';
    }
    for (uint32_t k = w->n; k < WORDS_MAX; k++)
        w->w[k] = "";
}

bool words_number(const char *word, int64_t *n)
{
    bool negative = word[0] == '-';

    word += negative;
    if (!hs_number_shift(&word, INT64_MAX / 100 * 10 - 1, n) || *word != '\0')
        return false;
    *n = negative ? -*n : *n;
    return true;
}

bool words_range(const char **word, int64_t max, int64_t *first, int64_t *last)
{
    if (!hs_number_shift(word, max, first))
        return false;
    *last = *first;
    if (**word != '-')
        return true;
    ++*word;
    return hs_number_shift(word, max, last) && *first <= *last;
}

/* A duration with a unit. The limit leaves room for sums. */
bool words_time(const char *word, int64_t *us)
{
    return hs_duration_parse(word, 0, us) && *us <= INT64_MAX / 8;
}

/* text.c - words, numbers and INFO fields in a server's reply. */
#include "hearsay/base.h"
#include "hearsay/server_text.h"

#include <string.h>

struct hs_arg hs_text_cut(struct hs_arg *rest, char separator)
{
    const char *at = memchr(rest->p, separator, rest->n);
    struct hs_arg head = {rest->p, at != NULL ? (size_t)(at - rest->p) : rest->n};
    size_t used = head.n + (at != NULL);
    *rest = (struct hs_arg){rest->p + used, rest->n - used};
    return head;
}

bool hs_text_starts(struct hs_arg text, const char *prefix)
{
    return text.n >= strlen(prefix) && memcmp(text.p, prefix, strlen(prefix)) == 0;
}

bool hs_text_is(struct hs_arg text, const char *word)
{
    return text.n == strlen(word) && hs_text_starts(text, word);
}

bool hs_text_number(struct hs_arg text, uint64_t max, uint64_t *out)
{
    return hs_number_parse(text.p, text.n, max, out);
}

bool hs_text_contains(struct hs_arg text, const char *part)
{
    return text.n > 0 && memmem(text.p, text.n, part, strlen(part)) != NULL;
}

struct hs_arg hs_text_value(struct hs_arg list, char separator, const char *key)
{
    while (list.n > 0) {
        struct hs_arg pair = hs_text_cut(&list, separator);
        if (hs_text_is(hs_text_cut(&pair, '='), key))
            return pair;
    }
    return list;
}

struct hs_arg hs_text_lines(const struct hs_reply *reply)
{
    struct hs_arg text = {"", 0};
    if (reply->type == HS_REPLY_BULK)
        text = (struct hs_arg){reply->text, reply->n};
    while (reply->is_cut && text.n > 0 && text.p[text.n - 1] != '\n')
        text.n--;
    return text;
}

bool hs_info_next(struct hs_arg *rest, struct hs_arg *name, struct hs_arg *value)
{
    while (rest->n > 0) {
        *value = hs_text_cut(rest, '\n');
        value->n -= value->n > 0 && value->p[value->n - 1] == '\r';
        size_t line_n = value->n;
        *name = hs_text_cut(value, ':');
        if (name->n < line_n)
            return true;
    }
    return false;
}

/* A guard looks up dozens of fields in each reply, so only lines with the name are split. */
struct hs_arg hs_info_find(struct hs_arg text, const char *name)
{
    for (struct hs_arg rest = text, field, value; rest.n > 0;) {
        const char *at = memmem(rest.p, rest.n, name, strlen(name));
        if (at == NULL)
            break;
        while (at > rest.p && at[-1] != '\n')
            at--;
        rest = (struct hs_arg){at, rest.n - (size_t)(at - rest.p)};
        if (hs_info_next(&rest, &field, &value) && hs_text_is(field, name))
            return value;
    }
    return (struct hs_arg){text.p, 0};
}

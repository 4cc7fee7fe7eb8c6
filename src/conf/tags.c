/* tags.c - cluster-announce-tag, whose lines add up instead of replacing each other. */
#include "conf_int.h"

#include <string.h>

static const char USAGE[] =
    "it takes a key and a value, as KEY=VALUE or KEY VALUE; quote a value that has blanks";

static const char *put(char tags[HS_TAGS_SIZE], struct hs_tag tag)
{
    enum hs_tags_err err = hs_tags_put(tags, &tag);
    return err == HS_TAGS_OK ? NULL : hs_tags_err_text(err);
}

/* A value may contain blanks, so the words are taken before they are joined. A key has no '=', so
 * the first word tells the two forms apart. */
const char *conf_tags_add(char tags[HS_TAGS_SIZE], const struct hs_arg *args, int n)
{
    const char *wrong = n > 0 ? NULL : USAGE;
    if (n == 2 && memchr(args[0].p, '=', args[0].n) == NULL)
        return put(tags, (struct hs_tag){args[0].p, args[1].p, args[0].n, args[1].n});
    for (const struct hs_arg *a = args; a < args + n && wrong == NULL; a++) {
        const char *equals = memchr(a->p, '=', a->n);
        if (equals == NULL)
            return USAGE;
        size_t key_n = (size_t)(equals - a->p);
        wrong = put(tags, (struct hs_tag){a->p, equals + 1, key_n, a->n - key_n - 1});
    }
    return wrong;
}

void conf_tag_put(struct hs_buffer *out, const struct hs_tag *tag)
{
    bool is_quoted = tag->value_n == 0;
    for (size_t i = 0; i < tag->value_n; i++)
        is_quoted = is_quoted || (uint8_t)tag->value[i] > '~' || strchr(" \"'\\#", tag->value[i]);
    hs_buffer_printf(out, "%.*s %s", (int)tag->key_n, tag->key, is_quoted ? "\"" : "");
    for (const char *p = tag->value; p < tag->value + tag->value_n; p++)
        hs_buffer_printf(out, "%s%c", *p == '"' || *p == '\\' ? "\\" : "", *p);
    hs_buffer_puts(out, is_quoted ? "\"" : "");
}

void conf_tags_text(const char *tags, char *buf, size_t n)
{
    struct hs_buffer out = hs_buffer_fixed(buf, n);
    for (struct hs_tag tag; hs_tags_next(&tags, &tag);) {
        hs_buffer_puts(&out, out.n == 0 ? "" : " ");
        conf_tag_put(&out, &tag);
    }
}

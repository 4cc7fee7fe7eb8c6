/* tags.c - cluster-announce-tag, whose lines add up instead of replacing each other. */
#include "conf_int.h"

#include <string.h>

/* A value may contain blanks, so the words are taken before they are joined. */
const char *conf_tags_add(char tags[HS_TAGS_SIZE], const struct hs_arg *args, int n)
{
    const char *equals = n == 1 ? memchr(args[0].p, '=', args[0].n) : NULL;
    if (n != 2 && equals == NULL)
        return "it takes a key and a value, as KEY=VALUE or KEY VALUE; quote a value that has "
               "blanks";
    size_t key_n = equals != NULL ? (size_t)(equals - args[0].p) : args[0].n;
    struct hs_arg value =
        equals != NULL ? (struct hs_arg){.p = equals + 1, .n = args[0].n - key_n - 1} : args[1];
    enum hs_tags_err err = hs_tags_put(tags, &(struct hs_tag){args[0].p, value.p, key_n, value.n});
    return err == HS_TAGS_OK ? NULL : hs_tags_err_text(err);
}

size_t conf_tag_text(const struct hs_tag *tag, char text[CONF_TAG_TEXT_MAX])
{
    size_t n = tag->key_n;
    bool is_quoted = tag->value_n == 0;
    for (size_t i = 0; i < tag->value_n; i++)
        is_quoted = is_quoted || (uint8_t)tag->value[i] > '~' || strchr(" \"'\\#", tag->value[i]);
    memcpy(text, tag->key, n);
    text[n++] = ' ';
    if (is_quoted)
        text[n++] = '"';
    for (size_t i = 0; i < tag->value_n; i++) {
        if (tag->value[i] == '"' || tag->value[i] == '\\')
            text[n++] = '\\';
        text[n++] = tag->value[i];
    }
    if (is_quoted)
        text[n++] = '"';
    text[n] = '\0';
    return n;
}

void conf_tags_text(const char *tags, char *buf, size_t n)
{
    char text[CONF_TAG_TEXT_MAX];
    size_t used = 0;
    buf[0] = '\0';
    for (struct hs_tag tag; used < n && hs_tags_next(&tags, &tag);) {
        conf_tag_text(&tag, text);
        used += (size_t)snprintf(buf + used, n - used, "%s%s", used == 0 ? "" : " ", text);
    }
}

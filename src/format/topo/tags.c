/* tags.c - reads and edits a set of tags in its text form.
 *
 * Tags come from clients and peers, and end up in terminals, logs and web pages. They are therefore
 * validated when they enter a set, and hold no control characters.
 */
#include "hearsay/tags.h"

#include "hearsay/base.h"

#include <string.h>

enum { SEPARATORS_N = 2 }; /* of one tag: '=' and the end of the line */

const char *hs_tags_err_text(enum hs_tags_err err)
{
    static const char *const texts[] = {
        [HS_TAGS_OK] = "",
        [HS_TAGS_BAD_KEY] = "a tag key must consist of letters, digits and '-_.:/'",
        [HS_TAGS_BAD_VALUE] = "a tag value must be UTF-8 text without control characters",
        [HS_TAGS_TOO_LARGE] = "a node's tag keys and values are limited to 512 bytes in total",
        [HS_TAGS_TOO_MANY] = "a node is limited to 128 tags, of 512 bytes in total",
    };
    _Static_assert(HS_TAGS_BYTES_MAX == 512 && HS_TAGS_MAX == 128, "the texts name the limits");
    HS_ASSERT(err <= HS_TAGS_TOO_MANY);
    return texts[err];
}

static bool is_key(const char *p, size_t n)
{
    return n > 0 && hs_is_made_of(p, n, "-_.:/");
}

static int compare_key(const struct hs_tag *tag, const char *key, size_t key_n)
{
    int order = memcmp(tag->key, key, tag->key_n < key_n ? tag->key_n : key_n);
    return order != 0 ? order : (tag->key_n > key_n) - (tag->key_n < key_n);
}

static size_t line_len(const struct hs_tag *tag)
{
    return tag->key_n + tag->value_n + SEPARATORS_N;
}

static enum hs_tags_err check_limits(size_t text_n, size_t tags_n)
{
    if (text_n - SEPARATORS_N * tags_n > HS_TAGS_BYTES_MAX)
        return HS_TAGS_TOO_LARGE;
    return tags_n > HS_TAGS_MAX ? HS_TAGS_TOO_MANY : HS_TAGS_OK;
}

bool hs_tags_next(const char **at, struct hs_tag *tag)
{
    const char *end = strchr(*at, '\n');
    const char *equals = end == NULL ? NULL : memchr(*at, '=', (size_t)(end - *at));
    if (equals == NULL)
        return false;
    *tag = (struct hs_tag){.key = *at,
                           .key_n = (size_t)(equals - *at),
                           .value = equals + 1,
                           .value_n = (size_t)(end - equals - 1)};
    *at = end + 1;
    return true;
}

bool hs_tags_valid(const char *text, size_t size)
{
    if (memchr(text, '\0', size < HS_TAGS_SIZE ? size : HS_TAGS_SIZE) == NULL)
        return false;
    const char *at = text;
    size_t tags_n = 0;
    for (struct hs_tag tag, last = {.key = ""}; hs_tags_next(&at, &tag); last = tag, tags_n++)
        if (!is_key(tag.key, tag.key_n) || !hs_is_printable(tag.value, tag.value_n) ||
            compare_key(&last, tag.key, tag.key_n) >= 0)
            return false;
    return *at == '\0' && check_limits((size_t)(at - text), tags_n) == HS_TAGS_OK;
}

bool hs_tags_find(const char *tags, const char *key, size_t key_n, struct hs_tag *tag)
{
    while (hs_tags_next(&tags, tag))
        if (compare_key(tag, key, key_n) == 0)
            return true;
    return false;
}

bool hs_tags_have(const char *tags, const struct hs_tag *tag)
{
    struct hs_tag found;
    return hs_tags_find(tags, tag->key, tag->key_n, &found) && found.value_n == tag->value_n &&
           memcmp(found.value, tag->value, tag->value_n) == 0;
}

size_t hs_tags_count(const char *tags)
{
    size_t n = 0;
    for (struct hs_tag tag; hs_tags_next(&tags, &tag);)
        n++;
    return n;
}

static void drop(char tags[HS_TAGS_SIZE], const char *key, size_t key_n)
{
    struct hs_tag tag;
    if (!hs_tags_find(tags, key, key_n, &tag))
        return;
    char *line = tags + (tag.key - tags);
    const char *rest = line + line_len(&tag);
    memmove(line, rest, strlen(rest) + 1);
}

void hs_tags_drop_all(char tags[HS_TAGS_SIZE], const char *others)
{
    for (struct hs_tag tag; hs_tags_next(&others, &tag);)
        drop(tags, tag.key, tag.key_n);
}

void hs_tags_keep_common(char tags[HS_TAGS_SIZE], const char *others)
{
    char before[HS_TAGS_SIZE];
    const char *at = memcpy(before, tags, strlen(tags) + 1);
    for (struct hs_tag tag; hs_tags_next(&at, &tag);)
        if (!hs_tags_have(others, &tag))
            drop(tags, tag.key, tag.key_n);
}

uint32_t hs_tags_add_defaults(char tags[HS_TAGS_SIZE], const char *offered)
{
    uint32_t crowded_n = 0;
    for (struct hs_tag tag, found; hs_tags_next(&offered, &tag);)
        if (!hs_tags_find(tags, tag.key, tag.key_n, &found))
            crowded_n += hs_tags_put(tags, &tag) != HS_TAGS_OK;
    return crowded_n;
}

/* The key is not in the set, and the tag fits. */
static void insert(char tags[HS_TAGS_SIZE], const struct hs_tag *tag)
{
    const char *at = tags;
    char *line = tags;
    for (struct hs_tag t; hs_tags_next(&at, &t) && compare_key(&t, tag->key, tag->key_n) < 0;)
        line += line_len(&t);
    memmove(line + line_len(tag), line, strlen(line) + 1);
    memcpy(line, tag->key, tag->key_n);
    line[tag->key_n] = '=';
    memcpy(line + tag->key_n + 1, tag->value, tag->value_n);
    line[line_len(tag) - 1] = '\n';
}

enum hs_tags_err hs_tags_put(char tags[HS_TAGS_SIZE], const struct hs_tag *tag)
{
    struct hs_tag old;
    if (!is_key(tag->key, tag->key_n))
        return HS_TAGS_BAD_KEY;
    if (!hs_is_printable(tag->value, tag->value_n))
        return HS_TAGS_BAD_VALUE;
    bool replaces = hs_tags_find(tags, tag->key, tag->key_n, &old);
    enum hs_tags_err err =
        check_limits(strlen(tags) + line_len(tag) - (replaces ? line_len(&old) : 0),
                     hs_tags_count(tags) + !replaces);
    if (err != HS_TAGS_OK)
        return err;
    drop(tags, tag->key, tag->key_n);
    insert(tags, tag);
    return HS_TAGS_OK;
}

/* All old values go first, so that only the final size counts against the limits. */
enum hs_tags_err hs_tags_put_all(char tags[HS_TAGS_SIZE], const char *others)
{
    char result[HS_TAGS_SIZE];
    enum hs_tags_err err = HS_TAGS_OK;
    memcpy(result, tags, strlen(tags) + 1);
    hs_tags_drop_all(result, others);
    for (struct hs_tag tag; err == HS_TAGS_OK && hs_tags_next(&others, &tag);)
        err = hs_tags_put(result, &tag);
    if (err == HS_TAGS_OK)
        memcpy(tags, result, strlen(result) + 1);
    return err;
}

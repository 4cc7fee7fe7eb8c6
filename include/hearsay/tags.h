/* tags.h - a member's tags: key-value pairs that applications attach to it.
 *
 * A set of tags is one NUL-terminated text with a line "key=value\n" per tag, in ascending order of
 * the keys. Equal sets therefore have equal texts, and "" is the empty set. The wire, the core and
 * the snapshots all use this form.
 *
 * Threads: none of this has state. Errors: by value. Memory: borrows, never allocates.
 */
#ifndef HEARSAY_TAGS_H
#define HEARSAY_TAGS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
    HS_TAGS_BYTES_MAX = 512, /* total size of one member's keys and values */
    HS_TAGS_MAX = 128,       /* bounds the bytes spent on '=' and newlines */
    HS_TAGS_SIZE = HS_TAGS_BYTES_MAX + 2 * HS_TAGS_MAX + 1, /* buffer size for any set, with NUL */
};

/* Neither key nor value is NUL-terminated. */
struct hs_tag {
    const char *key, *value;
    size_t key_n, value_n;
};

enum hs_tags_err {
    HS_TAGS_OK,
    HS_TAGS_BAD_KEY,   /* empty, or not made of letters, digits and -_.:/ */
    HS_TAGS_BAD_VALUE, /* not UTF-8, or with a control character */
    HS_TAGS_TOO_LARGE,
    HS_TAGS_TOO_MANY,
};

/* A sentence for the user, without a full stop. */
const char *hs_tags_err_text(enum hs_tags_err err);

/* Whether a NUL within `size` bytes ends a well-formed set. All other functions require that. */
bool hs_tags_valid(const char *text, size_t size);

/* Reads the tag at *at, which starts as the set's text, and advances. False after the last tag. */
bool hs_tags_next(const char **at, struct hs_tag *tag);
bool hs_tags_find(const char *tags, const char *key, size_t key_n, struct hs_tag *tag);
/* Whether the set has this key with this value. */
bool hs_tags_have(const char *tags, const struct hs_tag *tag);
size_t hs_tags_count(const char *tags);

/* These change a set. After an error the set is unchanged. */
enum hs_tags_err hs_tags_put(char tags[HS_TAGS_SIZE], const struct hs_tag *tag);
enum hs_tags_err hs_tags_put_all(char tags[HS_TAGS_SIZE], const char *others);
/* Drops the keys of `others`, whatever their values. */
void hs_tags_drop_all(char tags[HS_TAGS_SIZE], const char *others);
/* Drops each tag that `others` does not have with the same value. */
void hs_tags_keep_common(char tags[HS_TAGS_SIZE], const char *others);
/* Adds each of `offered` whose key and room are free. Returns how many had no room. */
uint32_t hs_tags_add_defaults(char tags[HS_TAGS_SIZE], const char *offered);

/* ---- a node's own tags ---- */

/* A higher layer wins both a key and the room: commands, then lines, then node_meta. */
struct hs_tag_layers {
    char commands[HS_TAGS_SIZE]; /* HEARSAY TAG SET */
    char deleted[HS_TAGS_SIZE];  /* the lines that HEARSAY TAG DEL hides, until they change */
    char lines[HS_TAGS_SIZE];    /* the configuration's */
    char meta[HS_TAGS_SIZE];     /* Consul's node_meta */
};

struct hs_tag_sum {
    char all[HS_TAGS_SIZE];
    char chosen[HS_TAGS_SIZE];                /* without node_meta */
    uint32_t crowded_lines_n, crowded_meta_n; /* tags for which no room is left */
};

struct hs_tag_sum hs_tag_layers_sum(const struct hs_tag_layers *l);
/* HEARSAY TAG SET, which displaces only node_meta. After an error the layers are unchanged. */
enum hs_tags_err hs_tag_layers_set(struct hs_tag_layers *l, const char *tags);
/* HEARSAY TAG DEL. An entry of node_meta returns with the next hs_tag_layers_configure(). */
void hs_tag_layers_delete(struct hs_tag_layers *l, const char *keys);
/* Replaces the two layers that come from files. */
void hs_tag_layers_configure(struct hs_tag_layers *l, const char *lines, const char *meta);

#endif

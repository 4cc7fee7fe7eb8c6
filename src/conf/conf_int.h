/* conf_int.h - the one table of directives, and what the files share. */
#ifndef HEARSAY_CONF_INT_H
#define HEARSAY_CONF_INT_H

#include "hearsay/conf.h"
#include "hearsay/resp.h"

#include <stdio.h>

enum conf_kind {
    CONF_BOOL,
    CONF_INT,    /* of `size` bytes, min..max */
    CONF_MEMORY, /* bytes, with 1k 1kb 1m 1mb 1g 1gb */
    CONF_OCTAL,
    CONF_ENUM,     /* a word of `words`, stored as an int */
    CONF_TEXT,     /* char[size], what `valid` allows */
    CONF_BIND,     /* addresses, several to a line */
    CONF_LIMITS,   /* client-output-buffer-limit: groups of four words */
    CONF_RANGES,   /* networks, several to a line */
    CONF_HOSTS,    /* servers, several to a line */
    CONF_PORTS,    /* ports, several to a line */
    CONF_TAGS,     /* a key and a value; lines add up */
    CONF_SERVICES, /* a name, a port and a check; lines add up */
    CONF_DEBUG     /* no, yes, local: two flags */
};

enum conf_group {
    CONF_LISTEN,
    CONF_CLIENTS,
    CONF_PROCESS,
    CONF_CLUSTER,
    CONF_FLEET,
    CONF_DISCOVERY,
    CONF_TLS,
    CONF_GUARD,
    CONF_AGENT,
    CONF_OURS,
    CONF_GROUPS
};

struct conf_word {
    const char *word; /* NULL ends the list */
    int value;
};

struct conf_row {
    const char *name, *alias; /* alias: another spelling, or NULL */
    enum conf_group group;
    enum conf_kind kind;
    size_t off, size; /* of the field in struct hs_conf */
    int64_t min, max; /* numbers only */
    const struct conf_word *words;
    /* Why a text is no good, or NULL if it is. */
    const char *(*valid)(const char *text);
    const char *initial, *unit;
    bool live;
    const char *help;
};

extern const struct conf_row conf_table[];
extern const uint32_t conf_table_n;

/* help.c */
extern const char *const conf_group_titles[CONF_GROUPS];
void conf_print_wrapped(const char *indent, const char *text);

/* Data-store directives, accepted and ignored; ends with NULL. */
extern const char *const conf_ignored[];
/* Why one of them deserves a warning: somebody may count on it. NULL if it does not. */
const char *conf_ignored_warning(const char *name, const char *value);

/* Whether it stands for a row of several words, or of any number. */
bool conf_ignored_is_list(const char *name);

/* nearest.c: the known name, ignored ones included, with the fewest typing mistakes;
 * of an option those that are no directives, too.
 * *meant: they are so few that it is what was meant. */
const char *conf_nearest(const char *name, bool is_option, bool *meant);
/* Whether a directive that we do not know can be a newer server's. */
bool conf_is_newer(const char *name, const char *value, int values_n);

/* ---- text.c: a file's lines and words ---- */

enum {
    CONF_FILE_MAX = 64 << 20, /* bytes; a larger file is refused */
    CONF_WORDS_MAX = 256,     /* of a line */
    CONF_VALUE_MAX = 4096     /* bytes of a value, its words joined */
};

/* All of a file, from hs_alloc(); NULL with *err. */
char *conf_text_read(FILE *f, size_t *n, int *err);
/* Where the line's comment begins, or its end. Makes plain blanks of others. */
char *conf_line_comment(char *line);
bool conf_is_user_line(const char *line);
/* As hs_resp_split(), without the comment: 0 if there is nothing else. */
int conf_line_split(char *line, struct hs_arg args[CONF_WORDS_MAX]);
/* Words into one value; false if it does not fit or has a NUL. */
bool conf_words_join(const struct hs_arg *args, int n, char value[CONF_VALUE_MAX]);

/* ---- messages.c and parse.c, and arguments.c on top of them ---- */

struct conf_loader {
    struct hs_conf *c;
    struct hs_conf_result *r;
    const char *place; /* file name, or "command line" */
    uint32_t line;     /* 0 on the command line */
    uint32_t file;     /* in the result's files, from 1 on; 0 for none */
    uint32_t depth;
    const char *from; /* where relative names of included files begin; NULL: here */
};

/* The error, after the place it is about. Returns false. */
bool conf_refuse(struct conf_loader *l, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
void conf_warn(struct conf_loader *l, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Whether a directive with a name like this one may have a secret value. */
bool conf_may_be_secret(const char *name);
/* Warns of a directive that may be a newer server's, and refuses any other. */
bool conf_unknown(struct conf_loader *l, const char *name, const char *value, int values_n);
/* The position of an existing user in c->users. */
uint32_t conf_user_ix(const struct hs_conf *c, const char *name, size_t n);
/* A directive and its values. */
bool conf_load_words(struct conf_loader *l, const struct hs_arg *args, int n);
bool conf_load_file(struct conf_loader *l, const char *path);
/* The same for what is in one. */
bool conf_load_text(struct conf_loader *l, const char *text, size_t n);

/* Sets one field from text; false with why as the stock server words it. */
bool conf_value_set(struct hs_conf *c, const struct conf_row *row, const char *text, char *why,
                    size_t why_n);
/* limits.c: the same for CONF_LIMITS. */
bool conf_limits_set(struct hs_conf *c, const char *text, char *why, size_t why_n);
void conf_limits_get(const struct hs_conf *c, char *buf, size_t n);
size_t conf_value_get(const struct hs_conf *c, const struct conf_row *row, char *buf, size_t n);
/* number.c: a number of that base; a number of bytes, with or without a unit. */
bool conf_whole(const char *text, int base, int64_t *out);
bool conf_memory(const char *text, int64_t *out);
/* A time as a whole number of `unit` ("us", "ms" or "s"): a plain number, or one with a unit such
 * as 5s or 1.5m. */
bool conf_duration(const char *text, const char *unit, int64_t *out);
/* value.c: whether the row takes a time. */
bool conf_is_duration(const struct conf_row *row);
/* Whether values above the maximum are lowered to it, because earlier versions accepted them. */
bool conf_is_capped(const struct conf_row *row);
/* hosts.c: a list of up to HS_JOIN_MAX hosts between its text and its fields. */
bool conf_hosts_parse(struct hs_conf_host *out, uint32_t *out_n, const char *text, char *why,
                      size_t why_n);
/* Whether a valid list has an address that could be meant otherwise, and how the first is read. */
bool conf_hosts_doubt(const char *text, char read_as[HS_ENDPOINT_TEXT_LEN]);
void conf_hosts_text(const struct hs_conf_host *hosts, uint32_t hosts_n, char *buf, size_t n);
/* The same for agent-for. */
bool conf_ports_parse(struct hs_conf *c, const char *text, char *why, size_t why_n);
void conf_ports_text(const struct hs_conf *c, char *buf, size_t n);
/* tags.c. Adds the tag that two words give. NULL, or what is wrong with them. */
const char *conf_tags_add(char tags[HS_TAGS_SIZE], const struct hs_arg *args, int n);
bool conf_is_tags(const struct hs_arg *name); /* conf.c */
enum { CONF_TAG_TEXT_MAX = 2 * HS_TAGS_BYTES_MAX + 4 };
/* The two words as a file has them. Returns the length. */
size_t conf_tag_text(const struct hs_tag *tag, char text[CONF_TAG_TEXT_MAX]);
void conf_tags_text(const char *tags, char *buf, size_t n);
/* discovery.c. The functions that return a text return NULL, or what is wrong with the input. */
const char *conf_services_add(struct hs_conf_services *all, const struct hs_arg *args, int n);
const char *conf_services_parse(struct hs_conf_services *out, const char *text);
void conf_services_text(const struct hs_conf_services *all, char *buf, size_t n);
const char *conf_dns_bind(const char *text);
const char *conf_dns_domain(const char *text);
/* fleet.c: gives c the defaults of that fleet, except where r shows an explicit directive. r may be
 * NULL. Does nothing if the name is empty. */
void conf_fleet_defaults(struct hs_conf *c, const char *fleet, const struct hs_conf_result *r);
/* ranges.c: a list of networks between its text and its field. */
bool conf_ranges_parse(struct hs_ranges *out, const char *text, char *why, size_t why_n);
void conf_ranges_text(const struct hs_ranges *r, char *buf, size_t n);

/* "1024-2048", "yes|no", ...: what a value may be, for people. */
void conf_value_range(const struct conf_row *row, char *buf, size_t n);

#endif

/* reader.h - turns Consul's JSON into the fields of definitions.h, which then checks the limits. */
#ifndef CONSUL_READER_H
#define CONSUL_READER_H

#include "consul_int.h"

struct dir_file {
    const char *path;
    const struct hs_consul_dir_report *to;
    struct agent_tls *tls; /* collects from all files; may be NULL */
};

/* After the first error, the remaining steps have no effect on the outcome. */
struct reader {
    struct hs_field_buffer *out;
    struct refusal *refusal;
    bool is_file; /* a definition file, which Consul reads a little differently from a request */
    const struct dir_file *file; /* learns of the ignored keys; NULL for a request */
};

/* ---- reader.c ---- */

void reader_complain(const struct reader *r, const char *key, const char *why);
/* Jansson's message without its quotation of the input, which may hold a secret. */
const char *reader_syntax_error(json_error_t *error);
/* The value of a key in any case and with any underscores. NULL if it is missing or null. */
json_t *reader_find(json_t *object, const char *key);
bool reader_is_empty(json_t *v);
/* Compares as reader_find() does. Blanks separate the keys. */
bool reader_is_among(const char *given, const char *keys);
/* Refuses two spellings of a key with different values, unless one is empty. Blanks separate the
 * keys. */
void reader_refuse_twins(const struct reader *r, json_t *object, const char *keys);
/* Also refuses twins. The namespace and the partition "default" are accepted too. */
void reader_refuse_others(const struct reader *r, json_t *object, const char *implemented,
                          const char *ignored);
/* Unwraps an array of one element in a file. Tools that convert HCL write each block that way. */
json_t *reader_object(const struct reader *r, json_t *v);
/* These complain of a value of another type. A missing key gives NULL, "", false or 0. */
json_t *reader_get(const struct reader *r, json_t *object, const char *key, json_type type);
const char *reader_text(const struct reader *r, json_t *object, const char *key);
json_int_t reader_number(const struct reader *r, json_t *object, const char *key,
                         json_int_t otherwise);
bool reader_flag(const struct reader *r, json_t *object, const char *key);
/* The same for a flag that counts as false in a request unless it is true. */
bool reader_lax_flag(const struct reader *r, json_t *object, const char *key);
/* In ms, rounded up. A number counts nanoseconds. */
int64_t reader_duration(const struct reader *r, json_t *object, const char *key);
/* Writes the field unless the text is empty, and returns the text. */
const char *reader_copy(const struct reader *r, json_t *object, const char *key, const char *field);

/* ---- check_json.c and service_json.c. These append to r->out, and check what they append. ---- */

/* The checks within the registration of the instance `id`. service_json_put() checks the fields. */
void check_json_put_nested(const struct reader *r, json_t *service, const char *id);
/* A check that is defined on its own. Its instance is named by "ServiceID". */
void check_json_put(const struct reader *r, json_t *check);
/* Also checks the limits of all instances in r->out together. */
void service_json_put(const struct reader *r, json_t *service);

/* script_json.c. Does nothing unless the check with that ID has a script. */
void script_json_refuse(const struct reader *r, json_t *check, const char *id);

/* ---- agent_tls.c: enable_agent_tls_for_checks, and the settings that it applies to checks ---- */

enum { AGENT_CA, AGENT_CERT, AGENT_KEY, AGENT_SERVER_NAME, AGENT_NODE_NAME, AGENT_TLS_SETTINGS };

/* Starts zeroed. */
struct agent_tls {
    bool is_enabled;
    char values[AGENT_TLS_SETTINGS][HS_PATH_MAX];
    char unmet[WHY_SIZE]; /* says which setting would apply too, and cannot */
};

/* Both look at one setting of a file. The second is for a file that is not loaded. */
void agent_tls_read(const struct dir_file *f, const char *key, json_t *value);
void agent_tls_note_unread(const struct dir_file *f, const char *key);
/* Whether the setting is used if `is_enabled`. */
bool agent_tls_has_key(const char *key);
/* After all files: writes the fields, and reports what is missing. */
void agent_tls_finish(const struct dir_file *dir, struct hs_check_tls *out);

/* ---- dir_file.c ---- */

#define DIR_DEFINITION_KEYS "service services check checks"
enum { DIR_KEY_SIZE = 65 }; /* a report cuts a longer key */

/* These report the three kinds of enum hs_consul_finding. */
void dir_file_fail(const struct dir_file *f, const char *why);
void dir_file_skip(const struct dir_file *f, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));
void dir_file_ignore(const struct dir_file *f, const char *key);

/* service_dir.c. Appends the instances in the text of one file, or the checks outside them. */
enum dir_pass { PASS_INSTANCES, PASS_CHECKS };
bool service_dir_parse(const struct dir_file *f, const char *text, size_t n, enum dir_pass pass,
                       struct hs_field_buffer *out, struct refusal *r);
/* foreign_file.c. Reports the keys of a file that is not loaded. */
void foreign_file_scan(const struct dir_file *f, const char *text, size_t n);

#endif

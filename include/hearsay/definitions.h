/* definitions.h - what a member says about its service instances, apart from their results.
 *
 * Definitions are a sequence of NUL-terminated fields of the form KEY=VALUE. The configuration, the
 * file of registrations and the bus all use these fields, which docs/internals/protocol.md lists.
 * "service=" begins an instance, and "check=" begins one of its checks. Readers skip unknown keys.
 *
 * Threads: struct hs_definitions and struct hs_listing are immutable, and any thread may drop them.
 * Errors:  a static phrase that names the field or the limit, or NULL.
 */
#ifndef HEARSAY_DEFINITIONS_H
#define HEARSAY_DEFINITIONS_H

#include "hearsay/services.h"

#include <stdatomic.h>

/* The service and the ID under which a member announces its Consul API. */
#define HS_API_SERVICE "consul"

enum {
    HS_INSTANCES_MAX = 256,
    HS_NARROW_INSTANCES_MAX = 64, /* see hs_definitions_are_narrow() */
    HS_INSTANCE_ID_SIZE = 256,
    HS_CHECK_ID_SIZE = HS_INSTANCE_ID_SIZE + 16, /* "service:ID:NUMBER" */
    HS_INSTANCE_LABELS_MAX = 4 << 10,            /* bytes of tags and metadata */
    HS_RESULT_DIGITS = 3,                        /* in the field "result=" */
    HS_GRPC_SERVICE_MAX = 255,
    HS_MEMBER_LABELS_MAX = 128 << 10,
    HS_DEFINITIONS_PART_MAX = 60 << 10, /* fits into one item of a mesh frame */
    HS_DEFINITIONS_PUBLIC_MAX = 4 * HS_DEFINITIONS_PART_MAX,
    HS_NARROW_DEFINITIONS_MAX = 96 << 10,
    HS_DEFINITIONS_MAX = 384 << 10, /* with the fields that say how to check */
};

/* ---- fields ---- */

/* Whole fields. The memory is borrowed. */
struct hs_fields {
    const char *p, *end;
};

/* What follows `prefix` in the next field that starts with it, or NULL. Advances f. */
const char *hs_fields_next(struct hs_fields *f, const char *prefix);
/* The same for the first such field, or else `otherwise`. */
const char *hs_fields_get(struct hs_fields f, const char *prefix, const char *otherwise);
/* `otherwise` if the field is missing, and -1 if it is no number from 0 to INT32_MAX. */
int64_t hs_fields_number(struct hs_fields f, const char *prefix, int64_t otherwise);
/* The same for a duration of up to 10^13 ms, which is more than a client of Consul can express. */
int64_t hs_fields_ms(struct hs_fields f, const char *prefix, int64_t otherwise);
size_t hs_fields_count(struct hs_fields f, const char *prefix);
bool hs_fields_equal(struct hs_fields a, struct hs_fields b);
/* Takes the fields from the next one with `prefix` up to the one after it with `prefix`. */
bool hs_fields_shift(struct hs_fields *f, const char *prefix, struct hs_fields *section);
/* Finds the section whose first field starts with `prefix`, and whose field `key` has `value`. */
bool hs_fields_find(struct hs_fields f, const char *prefix, const char *key, const char *value,
                    struct hs_fields *section);

/* Empty if `n` is 0 and `is_full` is false. A field that does not fit sets `is_full`. The struct
 * is too large for the main thread's stack, and only its used part should be touched. */
struct hs_field_buffer {
    uint32_t n;
    bool is_full;
    char p[HS_DEFINITIONS_MAX];
};

static inline struct hs_fields hs_fields_of(const struct hs_field_buffer *b)
{
    return (struct hs_fields){b->p, b->p + b->n};
}

void hs_fields_clear(struct hs_field_buffer *b);
void hs_fields_put(struct hs_field_buffer *b, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));
void hs_fields_append(struct hs_field_buffer *b, struct hs_fields f);

/* ---- definitions ---- */

struct hs_definition {
    struct hs_fields fields;
    const char *name, *id;
    const char *address; /* "" for the member's address */
    uint16_t port, checks_n;
    unsigned first_check : 10;  /* among the checks of the member */
    bool is_in_maintenance : 1; /* the field "maintenance=" has the reason */
    unsigned key_distance : 21; /* see hs_definition_key() */
};

_Static_assert(sizeof(struct hs_definition) <= 48, "every member stores one for each instance");

/* The name in lower case. A key that differs from the name lies before the member's fields. */
static inline const char *hs_definition_key(const struct hs_definition *d)
{
    return d->name - d->key_distance;
}

struct hs_definitions {
    _Atomic uint32_t keepers;
    uint32_t n, checks_n;
    uint64_t hash; /* of the fields; never 0 */
    struct hs_fields fields;
    struct hs_definition v[];
};

/* Reads the fields of one instance, and leaves first_check at 0. The key is the name as it is
 * written. */
const char *hs_definition_read(struct hs_fields f, struct hs_definition *d);
/* Checks all instances of a member, which may come from a peer, and the limits of a member. */
const char *hs_definitions_check(struct hs_fields f);
/* The same, and fails if a field did not fit. */
const char *hs_definitions_check_buffer(const struct hs_field_buffer *b);
/* Whether checked fields are within the limits of release 2.0.0, which are a quarter of today's. */
bool hs_definitions_are_narrow(struct hs_fields f);
#define HS_NODE_LIMIT "a node is limited to "
#define HS_NARROW_LIMIT \
    HS_NODE_LIMIT "64 instances, 128 Checks, 32 KiB of Tags and Meta and 60 KiB of definitions "
/* Whether an error begins with HS_NODE_LIMIT: all instances of a member share such a limit. */
bool hs_definitions_is_full(const char *why);
/* The part of that check which covers the number and the IDs of the checks. */
const char *hs_definitions_check_ids(struct hs_fields f);
/* The part of that check which covers how one check is run. */
const char *hs_check_fields_check(struct hs_fields f);
#define HS_CHECK_DEFAULT_HOST "127.0.0.1" /* of a target without a host, as in Consul */
struct hs_endpoint;
/* Reads HOST:PORT. The host may be empty, and any host may be in brackets. Returns the rest of the
 * text, which is empty or starts with '/'. NULL if the text is invalid. */
const char *hs_check_target(const char *text, struct hs_endpoint *to);
/* Copies checked fields. NULL: no memory. */
struct hs_definitions *hs_definitions_create(struct hs_fields f);
struct hs_definitions *hs_definitions_keep(struct hs_definitions *d);
void hs_definitions_drop(struct hs_definitions *d); /* NULL is allowed */
/* Appends the fields that other members may see. */
void hs_definitions_put_public(struct hs_field_buffer *b, struct hs_fields f);
/* Appends the definitions that a plain list (services.h) stands for. */
void hs_definitions_put_plain(struct hs_field_buffer *b, const char *list);

enum { HS_PLAIN_FIELDS_SIZE = 4 * HS_SERVICE_NAME_SIZE + 64 };
/* The fields of the instance at an index of a plain list, which must exist. They lie in `buf`. */
struct hs_fields hs_definition_of_plain(const char *list, uint32_t index,
                                        char buf[HS_PLAIN_FIELDS_SIZE]);

/* The one result of an instance: maintenance, or else its worst check. A damped check is the
 * mildest failure. `results` has an element for each check of the member. */
uint16_t hs_definition_result(const struct hs_definition *d, const uint16_t *results);

/* ---- a member's definitions with their results ---- */

struct hs_listing {
    _Atomic uint32_t keepers;
    struct hs_definitions *definitions;
    uint16_t results[];
};

/* Keeps the definitions, and copies a result for each check. NULL: no memory. */
struct hs_listing *hs_listing_create(struct hs_definitions *d, const uint16_t *results);
/* Makes *place refer to l, and drops the listing that it referred to. Either may be NULL. */
void hs_listing_assign(struct hs_listing **place, struct hs_listing *l);
void hs_listing_drop(struct hs_listing *l); /* NULL is allowed */

/* The fields ca=, cert=, key= and server-name= for each of Consul's checks that lacks its own. */
struct hs_check_tls {
    size_t n;
    char p[4096];
};

#define HS_DRAIN_FIELD "drain-reason=" /* in each announced instance, after its other fields */

#endif

/* bodies.h - writes the body of a read from a snapshot, straight into a buffer. Any thread.
 *
 *     lists -> tag_lists, local -> check_objects -> objects
 */
#ifndef BODIES_H
#define BODIES_H

#include "hearsay/catalog.h"
#include "hearsay/conf.h"
#include "hearsay/json.h"
#include "hearsay/registry.h"
#include "hearsay/self_report.h"
#include "hearsay/tags.h"

enum endpoint {
    /* These depend on one service. */
    HEALTH_SERVICE,
    HEALTH_CHECKS,
    CATALOG_SERVICE,
    /* These depend on the whole fleet. */
    HEALTH_STATE,
    HEALTH_NODE,
    CATALOG_SERVICES,
    CATALOG_NODES,
    CATALOG_NODE,
    /* These do not block. */
    STATUS_LEADER,
    STATUS_PEERS,
    AGENT_MEMBERS,
    /* These need no member list, but this member's instances. */
    AGENT_SERVICES,
    AGENT_SERVICE,
    AGENT_CHECKS,
    AGENT_HEALTH_ID,
    AGENT_HEALTH_NAME,
    /* These need neither. */
    AGENT_SELF,
    CATALOG_DATACENTERS,
    KEYS,
};

struct query {
    enum endpoint endpoint;
    /* All that selects the reply: "endpoint=", "name=", "passing=", "near=", "wan=", "text=",
     * "output=", and any number of "tag=" and "node-meta=". */
    struct hs_fields key;
    uint64_t index;
    int64_t wait_ms;
};

struct source {
    const struct hs_topo *topo;
    const struct hs_conf *conf;
    uint64_t namesakes;           /* hs_catalog_namesakes() */
    struct hs_registry *registry; /* may be NULL */
    struct tag_memo *memo;        /* may be NULL; must be from the same query, or zeroed */
};

/* ---- filter.c: the parameters `tag` and `node-meta` ---- */

struct filter {
    const struct hs_topo *topo;
    struct hs_fields key;
    bool has_node_meta;
    struct hs_tag_keys tag_keys;
};

struct filter filter_of(const struct hs_topo *t, const struct query *q);
/* The node metadata that a member has beside its tags. A tag with the same key wins. */
struct node_facts {
    struct hs_self_report report;
    struct hs_tag v[2]; /* may point into `report` */
    uint32_t n;
};

void filter_node_facts(const struct hs_topo *t, uint32_t node, struct node_facts *out);
bool filter_takes_node(const struct filter *f, uint32_t node);
bool filter_takes(const void *filter, const struct hs_instance *in);

/* ---- objects.c. `key` is as in json.h. ---- */

/* Leaves '<', '>' and '&' as they are, because tags hold the rules of proxies. Inline, so that
 * the lengths of constant keys are known. */
static inline __attribute__((always_inline)) void object_put_text(struct hs_buffer *out,
                                                                  const char *key, const char *text)
{
    if (key != NULL)
        hs_json_plain_key(out, key);
    hs_json_plain_text(out, text, strlen(text));
}

/* Begins a value whose key is a user's text. */
void object_put_key(struct hs_buffer *out, const char *key, size_t n);
uint64_t object_add_to_hash(uint64_t hash, const char *text);
uint64_t object_hash_of(const struct hs_definition *d);
void object_put_index(struct hs_buffer *out, uint64_t hash);

const char *object_node_name(const struct source *from, uint32_t node, char buf[HS_NODE_NAME_SIZE]);
void object_put_node(struct hs_buffer *out, const char *key, const struct source *from,
                     uint32_t node);
void object_put_tags(struct hs_buffer *out, const char *key, struct hs_fields f);
/* Consul's catalog gives a service a ModifyIndex, and its agent does not. */
enum object_view { OF_AGENT, OF_CATALOG };
void object_put_service(struct hs_buffer *out, const char *key, const struct hs_definition *d,
                        enum object_view view);
void object_put_services(struct hs_buffer *out, const char *key, const struct source *from,
                         uint32_t node, enum object_view view);
void object_put_catalog_entry(struct hs_buffer *out, const struct source *from, uint32_t node,
                              const struct hs_definition *d);
void object_put_member(struct hs_buffer *out, const char *key, const struct source *from,
                       uint32_t node);
void object_put_self(struct hs_buffer *out, const struct source *from);

/* ---- check_objects.c ---- */

enum check_status { CHECK_ANY, CHECK_PASSING, CHECK_WARNING, CHECK_CRITICAL };

/* The checks of one member. The caller writes the brackets. */
struct check_list {
    struct hs_buffer *out; /* NULL: only `worst` is wanted */
    const struct source *from;
    uint32_t node;
    enum check_status wanted;
    bool is_keyed;    /* by ID, for an object */
    bool has_outputs; /* of this member's checks, for a local reader */
    enum check_status worst;
    uint64_t instances; /* a digest for the ModifyIndex of serfHealth, or 0 */
};

/* The status that the query asks for. */
enum check_status check_status_of(const struct query *q);
/* Each instance carries a copy of its member's checks. AS_HELD_DOWN fails the instance's checks. */
enum { OF_INSTANCE = 1, OF_MEMBER = 2, AS_HELD_DOWN = 4 };
void check_list_add(struct check_list *l, const struct hs_description *about, unsigned owners);
/* The member's state, and its drain. */
void check_list_add_node(struct check_list *l, bool is_alive);
void check_list_add_drain(struct check_list *l);
/* The checks without a service, which the snapshot has only within instances. For another member,
 * one check stands for all that fail. */
void check_list_add_own(struct check_list *l);

/* ---- tag_lists.c: catalog/services ---- */

/* The last reply, and the place of each service's text in it. Starts zeroed. */
struct tag_memo {
    uint64_t query; /* a hash of the key */
    struct hs_buffer text;
    struct tag_piece *pieces; /* a hash table */
    uint32_t mask;
};

void tag_lists_put(struct hs_buffer *out, const struct source *from, const struct filter *f);
/* How many instances tag_lists_put() would read. May stop counting above `enough`. */
size_t tag_lists_work(const struct tag_memo *memo, const struct filter *f, size_t enough);
/* Leaves a zeroed memo. */
void tag_memo_free(struct tag_memo *memo);

/* ---- local.c and lists.c ---- */

struct body {
    char *text; /* from hs_alloc(); NULL if out of memory */
    size_t n;
    unsigned status;
    bool is_json;
    uint64_t own_checks; /* hs_registry_member_version() before the text was written */
};

/* For the endpoints from AGENT_SERVICES to AGENT_HEALTH_NAME. May change `status` and `is_json`. */
void local_put(struct hs_buffer *out, const struct source *from, const struct query *q,
               struct body *body);

/* Whether the reply takes more than about a millisecond without a memo. */
bool lists_is_long(const struct query *q, const struct hs_topo *t);
/* The quota may be NULL. */
struct body lists_render(const struct source *from, const struct query *q, struct hs_quota *quota);

#endif

/* catalog.h - the service instances and the member names of a topology, sorted for look-up.
 *
 * selection.h chooses among these instances. A catalog belongs to its topology, and refers to
 * members by their index there. The owner updates it in place before it publishes the topology, at
 * a cost that depends on the changes.
 *
 * Threads: immutable while its topology is shared. Memory: hs_topo_destroy() frees it.
 */
#ifndef HEARSAY_CATALOG_H
#define HEARSAY_CATALOG_H

#include "hearsay/definitions.h"
#include "hearsay/topo.h"

#include <string.h>

/* The error while hs_topo.has_list is false. */
#define HS_CATALOG_NO_LIST "this node does not have the cluster's member list yet"

/* With a service's name, the pub/sub channel that has a message when the service changes. */
#define HS_SERVICE_CHANNEL "__hearsay__:service:"

/* Whether the loss of a service's last instance is an outage. Nobody has ordered HS_API_SERVICE,
 * and each client has its own member. */
static inline bool hs_catalog_is_needed(const char *name)
{
    return strcmp(name, HS_API_SERVICE) != 0;
}

enum { HS_CATALOG_ID_LEN = 12 }; /* a prefix of the node ID names a member, as names can repeat */

/* Only HS_INSTANCE_PASSING gets traffic. If several states apply, the last in this list wins. */
enum hs_instance_state {
    HS_INSTANCE_PASSING,
    HS_INSTANCE_FAILING,
    HS_INSTANCE_DRAINED,
    HS_INSTANCE_DOWN, /* the member is not in service */
};

/* What an instance's own member and result say. selection.h turns that into a state. */
enum hs_standing {
    HS_STANDING_READY,
    HS_STANDING_HELD_DOWN, /* the check passes or is damped, but the member is held down */
    HS_STANDING_DAMPED,    /* the last probe has succeeded, but the check has been flapping */
    HS_STANDING_KEPT,      /* the check last passed, and the member is silent but kept in service */
    HS_STANDING_WARNING,   /* the worst check has a warning, and the member is ready */
    HS_STANDING_FAILING,
    HS_STANDING_DRAINED,
    HS_STANDING_DOWN,
};

struct hs_instance {
    uint16_t node; /* an index into the topology's nodes */
    uint16_t port, result;
    uint8_t index;         /* among the instances of its member */
    unsigned standing : 6; /* enum hs_standing; wide, so that the structure has no padding */
    bool has_address : 1;  /* of its own, in place of the member's */
    bool is_ipv6 : 1;
    /* In network order, or 0 for none. With this copy, an A answer reads no member's entry. */
    uint32_t ipv4;
    union {
        uint32_t tag_bits;  /* a Bloom filter, so that a query by tag reads few definitions */
        uint32_t name_hash; /* in hs_catalog.names; a search for namesakes reads few names */
    };
};

/* A hash of the tag's last label, in any case. A tag and its endings after a dot have one key. */
uint64_t hs_tag_key(const char *tag, size_t n);

/* Three of 32 bits. They differ between members, or two tags could collide in a whole service. */
static inline uint32_t hs_tag_bits(uint64_t key, uint32_t node)
{
    uint64_t bits = key * (2 * node + 1);
    return 1U << (bits >> 59) | 1U << (bits >> 54 & 31) | 1U << (bits >> 49 & 31);
}

/* False if an instance of the catalog has no tag with that key. */
static inline bool hs_instance_may_have_tag(const struct hs_instance *in, uint64_t key)
{
    return (hs_tag_bits(key, in->node) & ~in->tag_bits) == 0;
}

/* The keys of a query's tags. Further tags are compared without the Bloom filters. */
enum { HS_TAG_KEYS_MAX = 4 };
struct hs_tag_keys {
    uint32_t n;
    uint64_t v[HS_TAG_KEYS_MAX];
};

static inline void hs_tag_keys_add(struct hs_tag_keys *keys, const char *tag, size_t n)
{
    if (keys->n < HS_TAG_KEYS_MAX)
        keys->v[keys->n++] = hs_tag_key(tag, n);
}

/* `tags` has each tag with its NUL. */
static inline struct hs_tag_keys hs_tag_keys_of(struct hs_fields tags)
{
    struct hs_tag_keys keys = {0};
    for (const char *tag = tags.p; tag != tags.end; tag += strlen(tag) + 1)
        hs_tag_keys_add(&keys, tag, strlen(tag));
    return keys;
}

static inline bool hs_instance_may_have_tags(const struct hs_instance *in,
                                             const struct hs_tag_keys *keys)
{
    for (uint32_t i = 0; i < keys->n; i++)
        if (!hs_instance_may_have_tag(in, keys->v[i]))
            return false;
    return true;
}

struct hs_instances {
    struct hs_instance *v;
    uint32_t n, max;
};

/* A service exists while it has an instance. Members that have left have no instances. */
struct hs_catalog_service {
    struct hs_instances instances;                  /* sorted by address, port and node ID */
    uint32_t ready_n, reserve_n, kept_n, warning_n; /* by standing */
    bool needs_reserve; /* it has a reserve, and hs_topo.doubts_reach is set */
    /* A hash of everything that is listed of its instances. Nodes that agree have equal digests. */
    uint64_t digest;
    uint64_t definitions_digest; /* covers only their definitions, member IDs and addresses */
    uint64_t version;            /* the serial of the topology in which the digest last changed */
    /* A Bloom filter of every tag that an instance has had. An outdated bit only costs time. */
    uint64_t tag_bits;
    char name[];
};

/* Three of 64 bits. */
static inline uint64_t hs_service_tag_bits(uint64_t key)
{
    return UINT64_C(1) << (key >> 58) | UINT64_C(1) << (key >> 52 & 63) |
           UINT64_C(1) << (key >> 46 & 63);
}

/* False if no instance of the service has all these tags. */
static inline bool hs_service_may_have_tags(const struct hs_catalog_service *s,
                                            const struct hs_tag_keys *keys)
{
    for (uint32_t i = 0; i < keys->n; i++)
        if ((hs_service_tag_bits(keys->v[i]) & ~s->tag_bits) != 0)
            return false;
    return true;
}

/* Upper bounds for the checks of one member that do not pass. Maintenance, a drain and being out of
 * service count as critical checks. */
struct hs_alerts {
    uint16_t warning_n, critical_n;
};

enum { HS_TAG_DIGESTS = 2048 }; /* a change of a member with 16 instances touches 1 in 40 */

struct hs_catalog {
    uint64_t version; /* the serial of the topology in which a service last changed or ended */
    uint64_t flips_n; /* how often fallback instances have begun or ceased to count as passing */
    struct hs_catalog_service **services; /* sorted by name */
    uint32_t services_n, served_n;        /* served_n: those with a passing instance */
    bool doubts_reach;                    /* as in the topology */
    struct hs_instances names;            /* see hs_catalog_members() */
    uint64_t definitions_digest;          /* the sum over all services */
    struct hs_alerts *alerts;             /* for each node, if the catalog has names */
    uint32_t alerts_max;
    /* Each is the sum of the digests of the instances with certain tags. */
    uint32_t tag_digests[HS_TAG_DIGESTS];
};

/* The element of tag_digests that covers a service's instances with that tag key. */
static inline size_t hs_tag_digest_ix(const char *lower_case_service, uint64_t tag_key)
{
    return hs_wire_mix(hs_hash(lower_case_service, strlen(lower_case_service)), tag_key) %
           HS_TAG_DIGESTS;
}

/* Continues a hash. For long texts, this is many times faster than hs_hash(). */
uint64_t hs_catalog_hash(uint64_t hash, const char *p, size_t n);

/* ---- reading. A topology without a catalog has no services. ---- */

/* The service with this lower-case name, or NULL. */
const struct hs_catalog_service *hs_catalog_find(const struct hs_topo *t, const char *name);
/* The service `name`, in any case, or all services if name is NULL. Sets *n to their number. */
const struct hs_catalog_service *const *hs_catalog_select(const struct hs_topo *t, const char *name,
                                                          uint32_t *n);
/* Reading this many of the catalog's compact entries takes about as long as listing an instance. */
enum { HS_CATALOG_SCAN_PART = 128 };
/* The work of listing the services' instances with these tags, as a number of listed instances.
 * It is at least the number of matches, or else more than `enough`. */
size_t hs_catalog_work(const struct hs_catalog_service *const *services, uint32_t n,
                       const struct hs_tag_keys *keys, size_t enough);
/* The members whose name or ID prefix is the lower-case `name`, sorted by address. Only their
 * `node` and their address are valid. *exists also covers a name that ends with ".name". */
const struct hs_instance *hs_catalog_members(const struct hs_topo *t, const char *name,
                                             size_t name_n, uint32_t *n, bool *exists);

static inline bool hs_catalog_is_in_service(const struct hs_topo_node *n)
{
    return hs_topo_member_state(n) == HS_MEMBER_OK || n->is_kept;
}

/* An instance's state in the selection of its whole service, and how many instances pass there. */
enum hs_instance_state hs_instance_state(const struct hs_catalog_service *service,
                                         const struct hs_instance *in);
uint32_t hs_catalog_passing(const struct hs_catalog_service *service);
/* Whether the node may answer for a service, or with NULL for all services. An unjoined member
 * cannot know that a service has no instance. */
static inline bool hs_catalog_can_answer(const struct hs_topo *t, const char *name)
{
    if (!t->has_list || hs_rights_of(t->standing).denies)
        return t->has_list;
    const struct hs_catalog_service *service = name != NULL ? hs_catalog_find(t, name) : NULL;

    return service != NULL && hs_catalog_passing(service) > 0;
}
/* hs_instance_state() for an entry in the service list of the member n of t. */
enum hs_instance_state hs_catalog_state(const struct hs_topo *t, const struct hs_topo_node *n,
                                        const struct hs_service *s);
const char *hs_catalog_state_name(enum hs_instance_state state);

/* The address of a member's services. */
static inline const char *hs_catalog_address(const struct hs_topo *t, uint32_t node)
{
    return node == 0 && t->nodes[0].ip[0] == '\0' ? t->lone_ip : t->nodes[node].ip;
}

/* The instance's own address, which may be a host name, or else its member's. */
static inline const char *hs_instance_address(const struct hs_topo *t, const struct hs_instance *in)
{
    return in->has_address ? t->listings[in->node]->definitions->v[in->index].address
                           : hs_catalog_address(t, in->node);
}

/* The lower-case name, port and result of a member's instance. False after its last instance. */
bool hs_catalog_instance_at(const struct hs_topo *t, uint32_t node, uint32_t index,
                            struct hs_service *s);

/* Everything about one instance, whether its member has definitions or a plain list. The pointers
 * may refer to the struct itself, so do not copy it. */
struct hs_description {
    struct hs_definition definition;
    const uint16_t *results; /* of the instance's checks, in their order */
    struct hs_service service;
    char plain[HS_PLAIN_FIELDS_SIZE];
};

/* False after the member's last instance. */
bool hs_catalog_describe(const struct hs_topo *t, uint32_t node, uint32_t index,
                         struct hs_description *out);

/* Speeds up a loop that describes the n instances at v. Call it with each of the loop's indexes. */
void hs_catalog_read_ahead(const struct hs_topo *t, const struct hs_instance *v, uint32_t n,
                           uint32_t i);

/* Whether the member reports that one of its checks without a service is critical. */
bool hs_catalog_reports_check(const struct hs_topo_node *n);

/* Why the member is drained, or "". Only its instances announce the reason. The result is in the
 * snapshot. */
const char *hs_catalog_drain_reason(const struct hs_topo *t, uint32_t node);

enum { HS_NODE_NAME_SIZE = HS_HOSTNAME_MAX + 1 + HS_CATALOG_ID_LEN + 1 };
/* The member's unique name, in `buf` or in the snapshot. `has_namesakes` may be false if
 * hs_catalog_namesakes() is 0, which saves a search. */
const char *hs_catalog_node_name(const struct hs_topo *t, uint32_t node, bool has_namesakes,
                                 char buf[HS_NODE_NAME_SIZE]);
/* Like hs_catalog_members(), but also finds every name of hs_catalog_node_name(). */
const struct hs_instance *hs_catalog_resolve(const struct hs_topo *t, const char *name,
                                             size_t name_n, uint32_t *n, bool *exists);

/* Whether another member that is in service has the node's name. Needs a catalog with names. */
bool hs_catalog_has_namesake(const struct hs_topo *t, uint32_t node);
/* Whether the node is out of service, and such a member also has its address. */
bool hs_catalog_is_replaced(const struct hs_topo *t, uint32_t node);
/* A hash of the IDs of all nodes with a namesake, and of which are replaced. Visits every member.
 */
uint64_t hs_catalog_namesakes(const struct hs_topo *t);

/* ---- writing ---- */

/* Turns *c, the catalog of `before`, into the catalog of `after`. *c and `before` are NULL for the
 * first catalog. `has_names` must be the same in every call. If out of memory, destroys *c, sets it
 * to NULL and returns false. */
bool hs_catalog_update(struct hs_catalog **c, const struct hs_topo *before,
                       const struct hs_topo *after, bool has_names);
/* NULL: no memory. */
struct hs_catalog *hs_catalog_clone(const struct hs_catalog *c);
void hs_catalog_destroy(struct hs_catalog *c);

/* ---- a topology's ownership of its catalog and listings ---- */

/* Makes hs_topo_destroy() free both. Call it before t gets a catalog. */
void hs_catalog_attach(struct hs_topo *t);
/* Attaches, and gives t an empty listing for each node. False if out of memory. */
bool hs_catalog_add_listings(struct hs_topo *t);
/* A copy of a published topology, which shares the listings. NULL: no memory. */
struct hs_topo *hs_catalog_clone_topo(const struct hs_topo *t, bool with_catalog);

#endif

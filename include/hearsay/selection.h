/* selection.h - the one rule that chooses the instances of an answer.
 *
 * A selection first applies the query's filter, and then ranks what is left:
 *
 *   ready     the check passes, and this node reaches the member     always listed
 *   reserve   the same, but the member is held down or the check     listed if the reserve is
 *             is damped                                              larger than the ready group
 *   warning   a check has a warning                                  listed if neither of those is
 *   kept      the check last passed, but the member is silent        listed last, and never counted
 *
 * A node that cannot tell which members it reaches (hs_topo.doubts_reach) always lists the reserve.
 * With a preferred zone, the answer is narrowed to that zone while the zone has enough instances.
 * docs/reference/discovery.md states what this rule promises.
 *
 * Threads: reads an immutable topology. A zone memory belongs to one thread.
 * Memory:  never allocates.
 */
#ifndef HEARSAY_SELECTION_H
#define HEARSAY_SELECTION_H

#include "hearsay/catalog.h"

/* A zone that was short of instances is preferred again after this time without a shortage. */
enum { HS_ZONE_RETURN_MS = 10000 };

/* What the earlier answers to one query have found in the preferred zone. Starts zeroed. */
struct hs_zone_memory {
    uint64_t query;     /* a hash of the query and the zone */
    uint64_t digest;    /* of the service when is_short was last computed */
    int64_t returns_ms; /* mono */
    bool is_short;
};

struct hs_query {
    const struct hs_topo *topo;
    const struct hs_catalog_service *service; /* NULL for the name of a member */
    const struct hs_instance *members;        /* without a service: from hs_catalog_members() */
    uint32_t members_n;
    bool (*filter)(const void *ctx, const struct hs_instance *in); /* NULL accepts all */
    const void *ctx;
    /* Not NULL: prefer this node's zone. `key` tells the queries apart that share the memory. */
    struct hs_zone_memory *zone_memory;
    uint64_t key;
    hs_mono now;
};

struct hs_selection {
    struct hs_query query;
    const struct hs_instance *v; /* the candidates, sorted by address */
    uint32_t n;
    bool has_reserve, has_warnings;
    const char *zone; /* NULL: all zones */
};

/* In the order of an answer. */
enum hs_rank { HS_RANK_REACHABLE, HS_RANK_KEPT, HS_RANK_OMITTED };

struct hs_selection hs_select(const struct hs_query *q);
/* The place of a candidate in the answer. */
enum hs_rank hs_selection_rank(const struct hs_selection *s, const struct hs_instance *in);
/* The state to show for a candidate that the filter accepts. The zone plays no part. */
enum hs_instance_state hs_selection_state(const struct hs_selection *s,
                                          const struct hs_instance *in);

/* Why a candidate is or is not in the answer. A fault takes precedence over the filter and the
 * zone, and a fault of the member over a fault of the instance. */
enum hs_reason {
    HS_REASON_READY,
    HS_REASON_RESERVE,
    HS_REASON_DOTTED_NAME, /* replaces the rank: the selection lists it, but DNS has no name */
    HS_REASON_KEPT,        /* the last reason of a listed candidate */
    HS_REASON_FILTERED,
    HS_REASON_OTHER_ZONE,
    HS_REASON_MAINTENANCE,
    HS_REASON_MEMBER_DRAINED,
    HS_REASON_NOT_CHECKED,
    HS_REASON_DAMPED,
    HS_REASON_CHECK_WARNS,
    HS_REASON_CHECK_FAILS,
    HS_REASON_MEMBER_UNSTABLE,
    HS_REASON_MEMBER_SUSPECTED,
    HS_REASON_MEMBER_FAILED,
    HS_REASONS
};

enum hs_reason hs_selection_reason(const struct hs_selection *s, const struct hs_instance *in);
/* A stable name such as "check-fails", and one sentence for the user. */
const char *hs_reason_name(enum hs_reason reason);
const char *hs_reason_text(enum hs_reason reason);

static inline bool hs_reason_is_listed(enum hs_reason reason)
{
    return reason <= HS_REASON_KEPT;
}

/* For filters: the next tag of the instance after *at, or NULL. Start with a zeroed *at. */
const char *hs_instance_next_tag(const struct hs_topo *t, const struct hs_instance *in,
                                 struct hs_fields *at);
/* Whether the instance has the tag of tag_n bytes, in any case. */
bool hs_instance_has_tag(const struct hs_topo *t, const struct hs_instance *in, const char *tag,
                         size_t tag_n);

#endif

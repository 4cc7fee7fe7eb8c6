/* roster.h - the one table that all emulated members of a fleet share. No I/O and no clock.
 *
 * A member has a place, which fixes its address and its services. A new member takes over the place
 * of a reaped one. The table also has the target's entry, so its hashes equal the target's hashes
 * whenever the two agree.
 */
#ifndef HEARSAY_BENCH_ROSTER_H
#define HEARSAY_BENCH_ROSTER_H

#include "hearsay/base.h"
#include "hearsay/services.h"
#include "hearsay/tags.h"
#include "hearsay/wire.h"

enum {
    SERVICE_SLOTS = 20, /* instances of a service; their SRV records fit into one datagram */
    FIRST_SERVICE_PORT = 8000,
    ROSTER_CLIENT_PORT = 7100,
    MEMBER_NAME_SIZE = 32,
};

enum fate { FATE_NONE, FATE_ALIVE, FATE_LEFT, FATE_CRASHED, FATE_LOST };

struct entry { /* what the mesh hashes */
    uint64_t key, version;
    uint8_t status; /* enum hs_mesh_status */
};

struct member {
    struct hs_node_id id;
    struct entry entry; /* key is 0 while the member is not in the table */
    enum fate fate;     /* FATE_NONE: the place is free */
    uint32_t process;
    uint32_t release; /* the value of its tag "release" */
    bool is_failing;  /* its first check fails */
    bool is_relay;    /* it carries the news to the target, and never departs */
    int64_t down_ns, status_ns, changed_ns;
    char ip[HS_IP_LEN];
    uint16_t bus_port;
};

struct roster {
    struct member *members; /* by place */
    uint32_t places_n, alive_n;
    uint32_t services_each, groups_n;
    uint32_t cluster_name, reap_after_ms;
    struct hs_key_ids keys;
    uint64_t first_version;
    struct hs_prng prng;
    struct hs_node_id target_id;
    struct entry target;
    uint64_t hash, members_hash;
    uint32_t buckets[HS_MESH_BUCKETS];
};

/* The caller has set the fields that describe the fleet, and later sets each place's address.
 * False: out of memory. */
bool roster_init(struct roster *r, uint64_t seed);
void roster_fini(struct roster *r);
/* Starts a new process at a free place. The table lists the member only after roster_renew(). */
void roster_start(struct roster *r, uint32_t place);
/* The member writes a new record, which also refutes any status. */
void roster_renew(struct roster *r, uint32_t place);
/* Returns false, and changes nothing, unless the status is worse than the present one. */
bool roster_raise(struct roster *r, uint32_t place, enum hs_mesh_status status, int64_t now_ns);
void roster_depart(struct roster *r, uint32_t place, enum fate fate, int64_t now_ns);
void roster_reap(struct roster *r, uint32_t place);
/* Takes the version of a record that the target has written. */
void roster_hear_target(struct roster *r, uint64_t version);
/* The place of the member with this ID, or HS_NIL. */
uint32_t roster_find(const struct roster *r, const void *id);
/* The living member that precedes the target on the ring, and is no relay yet; or HS_NIL. */
uint32_t roster_predecessor(const struct roster *r, uint32_t ring);

/* Service number s has its instances at the places s % groups_n + slot * groups_n. */
static inline uint32_t roster_services_n(const struct roster *r)
{
    return r->services_each * r->groups_n;
}

static inline uint32_t roster_first_service(const struct roster *r, uint32_t place)
{
    return place % r->groups_n;
}

/* HS_NIL if the service has no such slot. */
uint32_t roster_instance(const struct roster *r, uint32_t service, uint32_t slot);
bool roster_is_passing(const struct roster *r, uint32_t service, uint32_t place);
/* The slot of the instance that listens on this port. */
uint32_t roster_slot_of_port(uint32_t port);
void roster_service_name(uint32_t service, char name[HS_SERVICE_NAME_SIZE]);
void roster_member_name(const struct roster *r, uint32_t place, char name[MEMBER_NAME_SIZE]);
void roster_tags(const struct roster *r, uint32_t place, char tags[HS_TAGS_SIZE]);

/* Writes the member's PING, PONG or MEET of HS_HDR_LEN bytes. */
void roster_put_header(const struct roster *r, uint32_t place, uint16_t type, uint8_t *dst);
enum { ROSTER_ITEMS_MAX = 2048 }; /* the record and the status of one member */
/* Writes the failure reports that precede the verdict on the member. Returns the length. */
uint32_t roster_put_reports(const struct roster *r, uint32_t place, uint8_t *dst);
/* Writes the member's record if wanted, and its status unless it is alive. Returns the length. */
uint32_t roster_put_items(const struct roster *r, uint32_t place, bool has_record, int64_t now_ns,
                          uint8_t *dst);

#endif

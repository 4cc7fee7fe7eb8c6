/* roster.h - the one table that all emulated members of a fleet share. No I/O and no clock.
 *
 * A member has a place, which fixes its address and its services. A new member takes over the place
 * of a reaped one. The table also has the target's entry, so its hashes equal the target's hashes
 * whenever the two agree.
 */
#ifndef HEARSAY_BENCH_ROSTER_H
#define HEARSAY_BENCH_ROSTER_H

#include "hearsay/base.h"
#include "hearsay/definitions.h"
#include "hearsay/tags.h"
#include "hearsay/wire.h"

enum {
    SERVICE_SLOTS = 20, /* instances of a service; their SRV records fit into one datagram */
    FIRST_SERVICE_PORT = 8000,
    FIRST_HOST_SERVICE_PORT = 20000,
    HOST_SHARDS = 100, /* the different tags of a service that runs on every member */
    ROSTER_CLIENT_PORT = 7100,
    MEMBER_NAME_SIZE = 32,
};

enum fate { FATE_NONE, FATE_ALIVE, FATE_LEFT, FATE_CRASHED, FATE_LOST };

/* The first tag of an instance. The instances of a service alternate between the two tracks. */
enum track { TRACK_ANY, TRACK_BLUE, TRACK_GREEN, TRACKS };

struct entry { /* what the mesh hashes */
    uint64_t key, version;
    uint8_t status; /* enum hs_mesh_status */
};

struct member {
    struct hs_node_id id;
    struct entry entry; /* key is 0 while the member is not in the table */
    enum fate fate;     /* FATE_NONE: the place is free */
    uint32_t process;
    uint32_t release;                              /* the value of its tag "release" */
    uint32_t revision;                             /* odd while its last instance is deregistered */
    struct hs_definitions *definitions, *replaced; /* NULL for a plain list */
    bool is_failing;                               /* its first check fails */
    bool is_relay; /* it carries news, timed heartbeats or messages, and never departs */
    int64_t down_ns, status_ns, changed_ns;
    char ip[HS_IP_LEN];
    uint16_t bus_port;
};

struct roster {
    struct member *members; /* by place */
    uint32_t places_n, alive_n;
    uint32_t services_each, instance_tags_n, groups_n;
    uint32_t service_size;    /* the used slots of each service, 1 to SERVICE_SLOTS */
    uint32_t zones_n;         /* 0: the members announce no availability zone */
    uint32_t host_services_n; /* run on every member, besides services_each */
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

/* The service of the member's instance number k. */
static inline uint32_t roster_service(const struct roster *r, uint32_t place, uint32_t k)
{
    return k * r->groups_n + place % r->groups_n;
}

/* Whether a plain list cannot describe the instances of a member. */
static inline bool roster_has_definitions(const struct roster *r)
{
    return r->host_services_n > 0 ||
           r->services_each > (r->instance_tags_n > 0 ? 0 : HS_SERVICES_MAX);
}

uint32_t roster_instances_n(const struct roster *r, uint32_t place);
/* HS_NIL if the service has no such slot. */
uint32_t roster_instance(const struct roster *r, uint32_t service, uint32_t slot);
bool roster_is_passing(const struct roster *r, uint32_t service, uint32_t place);
/* The slot of the instance that listens on this port. */
uint32_t roster_slot_of_port(uint32_t port);
void roster_service_name(uint32_t service, char name[HS_SERVICE_NAME_SIZE]);
void roster_host_service_name(uint32_t k, char name[HS_SERVICE_NAME_SIZE]);
/* TRACK_ANY if instances have no tags. */
enum track roster_track(const struct roster *r, uint32_t place);
const char *roster_track_tag(enum track track);
/* A bit for each slot that a query for the track selects. */
uint32_t roster_track_slots(enum track track);
/* Writes the definitions of the member's revision, and keeps those that they replace. */
void roster_define(struct roster *r, uint32_t place);
/* NULL unless the member's present or previous definitions have this hash. */
const struct hs_definitions *roster_definitions(const struct roster *r, uint32_t place,
                                                uint64_t hash);
/* Writes the member's plain list and any summary. Returns their size. */
uint32_t roster_put_services(const struct roster *r, uint32_t place, char dst[HS_SERVICES_SIZE]);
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

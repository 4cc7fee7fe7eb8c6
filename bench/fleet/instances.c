/* instances.c - the service instances of the emulated members, as lists and as definitions.
 *
 * An instance's ID contains a part of its member's ID, so no two members share their definitions.
 * That is the most expensive case for the target.
 */
#include "roster.h"

#include <stdio.h>
#include <string.h>

enum { ID_PART_LEN = 12 };

uint32_t roster_instance(const struct roster *r, uint32_t service, uint32_t slot)
{
    uint32_t place = service % r->groups_n + slot * r->groups_n;

    return slot < SERVICE_SLOTS && place < r->places_n ? place : HS_NIL;
}

uint32_t roster_instances_n(const struct roster *r, uint32_t place)
{
    return r->services_each - r->members[place].revision % 2;
}

bool roster_is_passing(const struct roster *r, uint32_t service, uint32_t place)
{
    const struct member *m = &r->members[place];

    return m->fate == FATE_ALIVE && service / r->groups_n < roster_instances_n(r, place) &&
           !(m->is_failing && service < r->groups_n);
}

uint32_t roster_slot_of_port(uint32_t port)
{
    return (port - FIRST_SERVICE_PORT) % SERVICE_SLOTS;
}

void roster_service_name(uint32_t service, char name[HS_SERVICE_NAME_SIZE])
{
    snprintf(name, HS_SERVICE_NAME_SIZE, "app-%u", service);
}

void roster_host_service_name(uint32_t k, char name[HS_SERVICE_NAME_SIZE])
{
    snprintf(name, HS_SERVICE_NAME_SIZE, "host-%u", k);
}

enum track roster_track(const struct roster *r, uint32_t place)
{
    return r->instance_tags_n == 0 ? TRACK_ANY : place / r->groups_n % 2 ? TRACK_GREEN : TRACK_BLUE;
}

const char *roster_track_tag(enum track track)
{
    return track == TRACK_BLUE ? "deployment-track-is-blue" : "deployment-track-is-green";
}

uint32_t roster_track_slots(enum track track)
{
    return track == TRACK_ANY ? UINT32_MAX : track == TRACK_BLUE ? 0x55555555 : 0xaaaaaaaa;
}

static struct hs_service instance_at(const struct roster *r, uint32_t place, uint32_t k)
{
    struct hs_service s = {
        .port = (uint16_t)(FIRST_SERVICE_PORT + k * SERVICE_SLOTS + place / r->groups_n),
        .result = k == 0 && r->members[place].is_failing ? HS_CHECK_REFUSED : HS_CHECK_PASSED};

    roster_service_name(roster_service(r, place, k), s.name);
    return s;
}

static void put_instance(struct hs_field_buffer *b, const struct roster *r, uint32_t place,
                         uint32_t k)
{
    const struct member *m = &r->members[place];
    struct hs_service s = instance_at(r, place, k);

    hs_fields_put(b, "service=%s", s.name);
    hs_fields_put(b, "id=%s-%.*s", s.name, ID_PART_LEN, m->id.hex);
    hs_fields_put(b, "port=%u", s.port);
    if (r->instance_tags_n > 0) {
        hs_fields_put(b, "tag=%s", roster_track_tag(roster_track(r, place)));
        for (uint32_t i = 1; i < r->instance_tags_n; i++)
            hs_fields_put(b, "tag=route-%02u-of-service-%05u", i, roster_service(r, place, k));
        hs_fields_put(b, "meta.revision=%u", k + 1 == r->services_each ? m->revision : 0);
    }
    hs_fields_put(b, "check=service:%s-%.*s", s.name, ID_PART_LEN, m->id.hex);
}

static void put_host_instance(struct hs_field_buffer *b, uint32_t place, uint32_t k)
{
    char name[HS_SERVICE_NAME_SIZE];

    roster_host_service_name(k, name);
    hs_fields_put(b, "service=%s", name);
    hs_fields_put(b, "id=%s", name);
    hs_fields_put(b, "port=%u", FIRST_HOST_SERVICE_PORT + k);
    hs_fields_put(b, "tag=shard-%u", place % HOST_SHARDS);
    hs_fields_put(b, "meta.place=%u", place);
    hs_fields_put(b, "check=service:%s", name);
}

void roster_define(struct roster *r, uint32_t place)
{
    struct member *m = &r->members[place];
    struct hs_field_buffer fields;

    hs_definitions_drop(m->replaced);
    m->replaced = m->definitions;
    m->definitions = NULL;
    if (!roster_has_definitions(r) || roster_instances_n(r, place) + r->host_services_n == 0)
        return;
    hs_fields_clear(&fields);
    for (uint32_t k = 0; k < roster_instances_n(r, place); k++)
        put_instance(&fields, r, place, k);
    for (uint32_t k = 0; k < r->host_services_n; k++)
        put_host_instance(&fields, place, k);
    HS_ASSERT(!fields.is_full);
    m->definitions = hs_definitions_create(hs_fields_of(&fields));
    HS_ASSERT(m->definitions != NULL);
}

const struct hs_definitions *roster_definitions(const struct roster *r, uint32_t place,
                                                uint64_t hash)
{
    const struct member *m = &r->members[place];

    if (m->definitions != NULL && m->definitions->hash == hash)
        return m->definitions;
    return m->replaced != NULL && m->replaced->hash == hash ? m->replaced : NULL;
}

/* A summary follows an empty list. */
uint32_t roster_put_services(const struct roster *r, uint32_t place, char dst[HS_SERVICES_SIZE])
{
    const struct hs_definitions *d = r->members[place].definitions;

    dst[0] = '\0';
    if (d != NULL) {
        char summary[HS_SERVICES_SIZE];
        uint16_t first =
            roster_instances_n(r, place) > 0 ? instance_at(r, place, 0).result : HS_CHECK_PASSED;
        hs_services_put_summary(
            summary, &(struct hs_services_summary){.hash = d->hash, .n = d->n, .results = {first}});
        return (uint32_t)(stpcpy(dst + 1, summary) - dst) + 1;
    }
    for (uint32_t k = 0; k < roster_instances_n(r, place); k++) {
        struct hs_service s = instance_at(r, place, k);
        hs_services_append(dst, &s);
    }
    return (uint32_t)strlen(dst) + 1;
}

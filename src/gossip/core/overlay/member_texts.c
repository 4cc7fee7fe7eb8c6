/* member_texts.c - reads a node's names, keys, tags and services from wherever they are stored.
 *
 * The tables have room for the longest texts, which is 2 kB per node. An entry with `has_texts`
 * leaves those tables untouched, because its record already has the texts.
 */
#include "overlay/overlay.h"

/* Malformed tags count as an empty set, and malformed services as an empty list. */
struct member_texts core_texts_of_record(const struct hs_record_fields *f)
{
    struct member_texts t = {.hostname = f->hostname,
                             .nodename = f->nodename,
                             .client_ipv4 = f->client_ipv4,
                             .client_ipv6 = f->client_ipv6,
                             .zone = f->zone,
                             .shard_id = (const char *)f->shard_id,
                             .keys = f->life.keys,
                             .tags = "",
                             .services = "",
                             .client_port = f->client_port,
                             .client_tls_port = f->client_tls_port};
    uint32_t size = 1;

    t.is_malformed = f->tags != NULL && !hs_tags_valid(f->tags, f->tags_len);
    if (f->tags == NULL || t.is_malformed)
        return t;
    t.tags = f->tags;
    while (t.tags[size - 1] != '\0')
        size++;
    if (f->tags_len - size <= 1)
        return t;
    const char *services = hs_services_from_wire(t.tags + size + 1, f->tags_len - size - 1);

    t.is_malformed = services == NULL;
    t.services = t.is_malformed ? "" : services;
    t.is_drained = !t.is_malformed && (t.tags[size] & SERVICES_DRAINED) != 0;
    return t;
}

struct member_texts core_texts_of(const struct hs_core *c, uint32_t ix)
{
    static const struct names none;

    if (core_texts_are_in_record(c, ix)) {
        struct hs_record_fields f = core_record_fields(c, ix);
        return core_texts_of_record(&f);
    }
    /* This node's names come from the configuration, and do not set name_bits. */
    const struct names *n =
        ix == SELF || (cold_of(c, ix)->name_bits & NAME_NAMES) != 0 ? &c->names[ix] : &none;

    return (struct member_texts){.hostname = n->hostname,
                                 .nodename = n->nodename,
                                 .client_ipv4 = n->client_ipv4,
                                 .client_ipv6 = n->client_ipv6,
                                 .zone = n->zone,
                                 .shard_id = core_shard_of(c, ix),
                                 .keys = past_of(c, ix)->keys,
                                 .tags = core_tags_of(c, ix),
                                 .services = core_services_of(c, ix)->text,
                                 .client_port = n->client_port,
                                 .client_tls_port = n->client_tls_port,
                                 .is_drained = core_services_of(c, ix)->is_drained};
}

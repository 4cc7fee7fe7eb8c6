/* member_texts.c - reads a node's names, keys, tags and services from wherever they are stored.
 *
 * The tables have room for the longest texts, which is 2 kB per node. An entry with `has_texts`
 * leaves those tables untouched, because its record already has the texts.
 */
#include "overlay/overlay.h"

static uint32_t size_of(const char *text)
{
    uint32_t size = 1;

    while (text[size - 1] != '\0')
        size++;
    return size;
}

enum texts_fault core_texts_check(const struct hs_record_fields *f)
{
    if (f->tags == NULL)
        return TEXTS_ARE_VALID;
    if (!hs_tags_valid(f->tags, f->tags_len))
        return TAGS_ARE_MALFORMED;
    uint32_t size = size_of(f->tags), rest_n = f->tags_len - size;

    return rest_n <= 1 || hs_services_from_wire(f->tags + size + 1, rest_n - 1) != NULL
               ? TEXTS_ARE_VALID
               : SERVICES_ARE_MALFORMED;
}

/* Malformed tags count as an empty set, and malformed services as an empty list. */
struct member_texts core_texts_of_record(const struct hs_record_fields *f, enum texts_fault fault)
{
    struct member_texts t = {.hostname = f->hostname,
                             .nodename = f->nodename,
                             .client_ipv4 = f->client_ipv4,
                             .client_ipv6 = f->client_ipv6,
                             .zone = f->zone,
                             .self_report = f->self_report,
                             .shard_id = (const char *)f->shard_id,
                             .keys = f->life.keys,
                             .tags = "",
                             .services = "",
                             .client_port = f->client_port,
                             .client_tls_port = f->client_tls_port};

    if (f->tags == NULL || fault == TAGS_ARE_MALFORMED)
        return t;
    uint32_t size = size_of(f->tags), rest_n = f->tags_len - size;

    t.tags = f->tags;
    if (rest_n <= 1 || fault == SERVICES_ARE_MALFORMED)
        return t;
    t.services = hs_services_in_wire(t.tags + size + 1, rest_n - 1);
    t.is_drained = (t.tags[size] & SERVICES_DRAINED) != 0;
    return t;
}

struct member_texts core_texts_of(const struct hs_core *c, uint32_t ix)
{
    static const struct names none;

    if (core_texts_are_in_record(c, ix)) {
        struct hs_record_fields f = core_record_fields(c, ix);
        return core_texts_of_record(&f, (enum texts_fault)c->mesh.entries[ix].texts_fault);
    }
    /* This node's names come from the configuration, and do not set name_bits. */
    const struct names *n =
        ix == SELF || (cold_of(c, ix)->name_bits & NAME_NAMES) != 0 ? &c->names[ix] : &none;

    return (struct member_texts){.hostname = n->hostname,
                                 .nodename = n->nodename,
                                 .client_ipv4 = n->client_ipv4,
                                 .client_ipv6 = n->client_ipv6,
                                 .zone = n->zone,
                                 .self_report = ix == SELF ? c->own.self_report : "",
                                 .shard_id = core_shard_of(c, ix),
                                 .keys = past_of(c, ix)->keys,
                                 .tags = core_tags_of(c, ix),
                                 .services = core_services_of(c, ix)->text,
                                 .client_port = n->client_port,
                                 .client_tls_port = n->client_tls_port,
                                 .is_drained = core_services_of(c, ix)->is_drained};
}

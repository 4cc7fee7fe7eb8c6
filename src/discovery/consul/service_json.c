/* service_json.c - turns the JSON of a service into the fields of an instance. */
#include "reader.h"

enum { WEIGHT_MAX = 65535 };

static const char IMPLEMENTED[] =
    "ID Name Tags Address TaggedAddresses Port Meta Weights Kind Check Checks EnableTagOverride";
/* These concern only ACLs and the service mesh. */
static const char IGNORED[] = "Token Locality";

static void put_labels(const struct reader *r, json_t *service)
{
    json_t *tags = reader_get(r, service, "Tags", JSON_ARRAY),
           *meta = reader_get(r, service, "Meta", JSON_OBJECT);
    size_t start = r->out->n;
    for (size_t i = 0; i < json_array_size(tags); i++)
        if (json_is_string(json_array_get(tags, i)))
            hs_fields_put(r->out, "tag=%s", json_string_value(json_array_get(tags, i)));
        else
            reader_complain(r, "Tags", "must be an array of strings");
    for (void *it = json_object_iter(meta); it != NULL; it = json_object_iter_next(meta, it)) {
        const char *value = json_string_value(json_object_iter_value(it));
        if (value == NULL && !json_is_null(json_object_iter_value(it)))
            reader_complain(r, "Meta", "must have strings as its values");
        if (strchr(json_object_iter_key(it), '=') != NULL)
            reader_complain(r, "Meta", "has a key with '='");
        hs_fields_put(r->out, "meta.%s=%s", json_object_iter_key(it), value != NULL ? value : "");
    }
    if (r->out->is_full || r->out->n - start > HS_MEMBER_LABELS_MAX)
        reader_complain(r, "Tags",
                        "and 'Meta' exceed the limit of 4 KiB (4096 bytes) per instance");
}

static void put_tagged_addresses(const struct reader *r, json_t *service)
{
    if (reader_is_empty(reader_find(service, "TaggedAddresses")))
        return; /* Consul accepts a name without an address too */
    json_t *all = reader_get(r, service, "TaggedAddresses", JSON_OBJECT);
    for (void *it = json_object_iter(all); it != NULL; it = json_object_iter_next(all, it)) {
        const char *name = json_object_iter_key(it);
        json_t *one = reader_object(r, json_object_iter_value(it));
        if (!json_is_object(one) || strchr(name, '=') != NULL)
            reader_complain(r, "TaggedAddresses",
                            "must map names without '=' to objects with Address and Port");
        reader_refuse_others(r, one, "Address Port", "");
        hs_fields_put(r->out, "tagged.%s=%lld %s", name, reader_number(r, one, "Port", 0),
                      reader_text(r, one, "Address"));
    }
}

static void put_weights(const struct reader *r, json_t *service)
{
    json_t *weights = reader_get(r, service, "Weights", JSON_OBJECT);
    if (reader_is_empty(weights))
        return;
    json_int_t passing = reader_number(r, weights, "Passing", r->is_file);
    json_int_t warning = reader_number(r, weights, "Warning", r->is_file);
    if (r->is_file)
        reader_refuse_others(r, weights, "Passing Warning", "");
    if (passing < 1 || passing > WEIGHT_MAX || warning < 0 || warning > WEIGHT_MAX)
        reader_complain(r, "Weights", "needs Passing from 1 to 65535, and Warning from 0 to 65535");
    if (passing != 1)
        hs_fields_put(r->out, "weight-passing=%lld", passing);
    if (warning != 1)
        hs_fields_put(r->out, "weight-warning=%lld", warning);
}

/* In a file, an empty SidecarService asks for a sidecar with the default settings. In a request,
 * it is how some libraries write an unused field. */
static void refuse_mesh(const struct reader *r, json_t *service)
{
    const char *kind = reader_text(r, service, "Kind");
    if (kind[0] != '\0' && strcmp(kind, "typical") != 0)
        reader_complain(r, "Kind", "is not supported, except for 'typical'");
    if (r->is_file && reader_find(reader_find(service, "Connect"), "SidecarService") != NULL)
        reader_complain(r, "Connect", "is not supported");
}

void service_json_put(const struct reader *r, json_t *service)
{
    const char *name = reader_text(r, service, "Name"), *id = reader_text(r, service, "ID");
    id = id[0] != '\0' ? id : name;
    refuse_mesh(r, service);
    reader_refuse_others(r, service, IMPLEMENTED, IGNORED);
    hs_fields_put(r->out, "service=%s", name);
    hs_fields_put(r->out, "id=%s", id);
    hs_fields_put(r->out, "port=%lld", reader_number(r, service, "Port", 0));
    const char *address = reader_copy(r, service, "Address", "address");
    if (address[0] != '\0' && address[strspn(address, "0.:")] == '\0')
        reader_complain(r, "Address",
                        "is a wildcard; leave it out to announce this member's address");
    put_labels(r, service);
    put_tagged_addresses(r, service);
    /* Only listed. Nomad registers an instance again and again if the listing differs. */
    if (reader_lax_flag(r, service, "EnableTagOverride"))
        hs_fields_put(r->out, "tag-override=yes");
    put_weights(r, service);
    check_json_put_nested(r, service, id);
    const char *why = r->refusal->status == 0 ? hs_definitions_check_buffer(r->out) : NULL;
    if (why != NULL)
        refuse(r->refusal, MHD_HTTP_BAD_REQUEST, "%s", why);
}

/* definitions.c - validates a member's definitions, and shares them between snapshots. */
#include "hearsay/definitions.h"

#include "hearsay/base.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <string.h>

#define ALNUM "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"

enum { HOST_MAX = 253, META_KEY_MAX = 128 };              /* as in DNS; as in Consul */
enum { KEY_DISTANCES = 1 << 21, FIRST_CHECKS = 1 << 10 }; /* that hs_definition has bits for */

_Static_assert(HS_DEFINITIONS_MAX + HS_INSTANCES_MAX * HS_SERVICE_NAME_SIZE < KEY_DISTANCES,
               "every key is within reach of its name");
_Static_assert((int)HS_CHECKS_MAX < (int)FIRST_CHECKS, "first_check fits");

static bool consists_of(const char *text, const char *allowed, size_t n_max)
{
    size_t n = strspn(text, allowed);
    return n > 0 && n <= n_max && text[n] == '\0';
}

static bool is_text(const char *p, size_t (*char_len)(const char *, size_t))
{
    while (*p >= ' ' && *p <= '~')
        p++;
    for (size_t n = strlen(p), len; n > 0; p += len, n -= len)
        if ((len = char_len(p, n)) == 0)
            return false;
    return true;
}

static bool is_id(const char *id, size_t size)
{
    return id[0] != '\0' && strlen(id) < size && is_text(id, hs_printable_len);
}

static bool is_host(const char *host)
{
    struct in6_addr ip;
    if (inet_pton(AF_INET6, host, &ip) == 1)
        return true;
    if (!consists_of(host, ALNUM "-_.", HOST_MAX))
        return false;
    for (size_t n; *host != '\0'; host += n + (host[n] == '.'))
        if ((n = strcspn(host, ".")) == 0 || n >= HS_SERVICE_NAME_SIZE)
            return false;
    return true;
}

const char *hs_definition_read(struct hs_fields f, struct hs_definition *d)
{
    int64_t port = hs_fields_number(f, "port=", -1);
    *d = (struct hs_definition){.fields = f,
                                .name = hs_fields_get(f, "service=", ""),
                                .id = hs_fields_get(f, "id=", ""),
                                .address = hs_fields_get(f, "address=", ""),
                                .is_in_maintenance = hs_fields_get(f, "maintenance=", NULL) != NULL,
                                .port = (uint16_t)port};
    if (!hs_services_is_name(d->name))
        return "the Name must have 1 to 63 letters, digits or characters of -_.:";
    if (!is_id(d->id, HS_INSTANCE_ID_SIZE))
        return "the ID must have 1 to 255 bytes of printable text";
    if (port < 0 || port > UINT16_MAX)
        return "the Port must be a number from 0 to 65535";
    if (d->address[0] != '\0' && !is_host(d->address))
        return "the Address must be an IP address or a host name";
    d->checks_n = (uint16_t)hs_fields_count(f, "check=");
    return NULL;
}

/* KEY=PORT ADDRESS */
static bool is_tagged_address(const char *text)
{
    const char *port = strchr(text, '=');
    if (port == NULL || port++ == text)
        return false;
    size_t n = strcspn(port, " ");
    return port[n] == ' ' &&
           (strncmp(port, "0 ", 2) == 0 || hs_port_parse(port, n, &(uint16_t){0}));
}

/* Adds the bytes of the instance's tags, metadata and tagged addresses to *member_n. */
static const char *check_labels(struct hs_fields instance, size_t *member_n)
{
    size_t n = 0;
    struct hs_fields f = instance;
    for (const char *tag; (tag = hs_fields_next(&f, "tag=")) != NULL;)
        n += tag[0] != '\0' ? strlen(tag) : 1;
    f = instance;
    for (const char *meta; (meta = hs_fields_next(&f, "meta.")) != NULL; n += strlen(meta) - 1) {
        size_t key_n = strspn(meta, ALNUM "-_");
        if (key_n == 0 || key_n > META_KEY_MAX || meta[key_n] != '=')
            return "a Meta key must have 1 to 128 letters, digits, hyphens or underscores";
    }
    f = instance;
    for (const char *tagged; (tagged = hs_fields_next(&f, "tagged.")) != NULL; n += strlen(tagged))
        if (!is_tagged_address(tagged))
            return "each of the TaggedAddresses needs a name, and a Port from 0 to 65535";
    *member_n += n;
    if (n > HS_INSTANCE_LABELS_MAX)
        return "an instance is limited to 4 KiB (4096 bytes) of Tags and Meta";
    if (*member_n > HS_MEMBER_LABELS_MAX)
        return HS_NODE_LIMIT "128 KiB (131072 bytes) of Tags and Meta";
    return NULL;
}

static bool is_public(const char *field)
{
    static const char *const prefixes[] = {
        "service=", "id=",         "port=",         "address=",     "tag=",
        "meta.",    "tagged.",     "tag-override=", "weight-",      "maintenance=",
        "check=",   "check-name=", "check-notes=",  "member-check="};
    for (size_t i = 0; i < sizeof(prefixes) / sizeof(prefixes[0]); i++)
        if (strncmp(field, prefixes[i], strlen(prefixes[i])) == 0)
            return true;
    return false;
}

static bool has_more_public(struct hs_fields f, ptrdiff_t max)
{
    if (f.end - f.p <= max)
        return false;
    for (const char *field; (field = hs_fields_next(&f, "")) != NULL;)
        max -= is_public(field) ? f.p - field : 0;
    return max < 0;
}

static const char *check_fields(struct hs_fields f)
{
    if (f.p < f.end && (f.end[-1] != '\0' || strncmp(f.p, "service=", strlen("service=")) != 0))
        return "the fields must start with a service, and must be terminated";
    struct hs_fields rest = f;
    for (const char *field; (field = hs_fields_next(&rest, "")) != NULL;)
        if (!is_text(field, hs_utf8_len))
            return "every value must be UTF-8";
    return has_more_public(f, HS_DEFINITIONS_PUBLIC_MAX) ? HS_NODE_LIMIT "240 KiB of definitions"
                                                         : NULL;
}

/* Adds an ID to the n IDs in the array, unless it is there already. */
static bool add_unique(const char **ids, size_t *n, const char *id)
{
    for (size_t i = 0; i < *n; i++)
        if (strcmp(ids[i], id) == 0)
            return false;
    ids[(*n)++] = id;
    return true;
}

const char *hs_definitions_check_ids(struct hs_fields f)
{
    const char *ids[HS_CHECKS_MAX];
    size_t n = 0;
    for (const char *id; (id = hs_fields_next(&f, "check=")) != NULL;) {
        if (n == HS_CHECKS_MAX)
            return HS_NODE_LIMIT "512 Checks";
        if (!is_id(id, HS_CHECK_ID_SIZE))
            return "a CheckID must have 1 to 271 bytes of printable text";
        if (!add_unique(ids, &n, id))
            return "two checks of this node have the same CheckID";
    }
    return NULL;
}

const char *hs_definitions_check(struct hs_fields f)
{
    const char *ids[HS_INSTANCES_MAX], *why = check_fields(f);
    size_t n = 0, labels_n = 0;
    struct hs_definition d;
    for (struct hs_fields rest = f, one; why == NULL && hs_fields_shift(&rest, "service=", &one);) {
        if (n == HS_INSTANCES_MAX)
            return HS_NODE_LIMIT "256 instances of services";
        why = hs_definition_read(one, &d);
        why = why != NULL ? why : check_labels(one, &labels_n);
        for (struct hs_fields check; why == NULL && hs_fields_shift(&one, "check=", &check);)
            why = hs_check_fields_check(check);
        if (why == NULL && !add_unique(ids, &n, d.id))
            return "two instances of this node have the same ID";
    }
    return why != NULL ? why : hs_definitions_check_ids(f);
}

bool hs_definitions_are_narrow(struct hs_fields f)
{
    enum { NARROW_LABELS_MAX = 32 << 10 };
    size_t n = 0, labels_n = 0;
    for (struct hs_fields rest = f, one; hs_fields_shift(&rest, "service=", &one); n++)
        if (f.end - f.p > NARROW_LABELS_MAX)
            check_labels(one, &labels_n);
    return n <= HS_NARROW_INSTANCES_MAX && labels_n <= NARROW_LABELS_MAX &&
           hs_fields_count(f, "check=") <= HS_NARROW_CHECKS_MAX &&
           f.end - f.p <= HS_NARROW_DEFINITIONS_MAX && !has_more_public(f, HS_DEFINITIONS_PART_MAX);
}

bool hs_definitions_is_full(const char *why)
{
    return why != NULL && strncmp(why, HS_NODE_LIMIT, strlen(HS_NODE_LIMIT)) == 0;
}

const char *hs_definitions_check_buffer(const struct hs_field_buffer *b)
{
    return b->is_full ? HS_NODE_LIMIT "384 KiB of definitions with their checks"
                      : hs_definitions_check(hs_fields_of(b));
}

void hs_definitions_put_public(struct hs_field_buffer *b, struct hs_fields f)
{
    for (const char *field; (field = hs_fields_next(&f, "")) != NULL;)
        if (is_public(field))
            hs_fields_append(b, (struct hs_fields){field, f.p});
}

/* The ID is the name. Further instances with that name add their port. */
struct hs_fields hs_definition_of_plain(const char *list, uint32_t index,
                                        char buf[HS_PLAIN_FIELDS_SIZE])
{
    struct hs_service s, earlier;
    char port[sizeof(":65535")] = "";
    bool exists = hs_services_at(list, index, &s);
    HS_ASSERT(exists);
    for (uint32_t i = 0; i < index && hs_services_next(&list, &earlier); i++)
        if (strcmp(earlier.name, s.name) == 0)
            snprintf(port, sizeof(port), ":%u", s.port);
    int n = snprintf(buf, HS_PLAIN_FIELDS_SIZE, "service=%s%cid=%s%s%cport=%u%ccheck=service:%s%s",
                     s.name, 0, s.name, port, 0, s.port, 0, s.name, port);
    return (struct hs_fields){buf, buf + n + 1};
}

void hs_definitions_put_plain(struct hs_field_buffer *b, const char *list)
{
    char buf[HS_PLAIN_FIELDS_SIZE];
    struct hs_service s;
    uint32_t i = 0;
    for (const char *at = list; hs_services_next(&at, &s);)
        hs_fields_append(b, hs_definition_of_plain(list, i++, buf));
}

static int severity_of(uint16_t result)
{
    return result == HS_CHECK_PASSED        ? 0
           : hs_services_is_damped(result)  ? 1
           : hs_services_is_warning(result) ? 2
                                            : 3;
}

uint16_t hs_definition_result(const struct hs_definition *d, const uint16_t *results)
{
    uint16_t worst = d->is_in_maintenance ? HS_CHECK_MAINTENANCE : HS_CHECK_PASSED;
    for (uint32_t i = d->first_check; i < d->first_check + d->checks_n; i++)
        if (severity_of(results[i]) > severity_of(worst))
            worst = results[i];
    return worst;
}

/* ---- shared copies ---- */

static bool has_capitals(const char *name)
{
    while (*name != '\0' && (*name < 'A' || *name > 'Z'))
        name++;
    return *name != '\0';
}

/* Returns the byte after the key. */
static char *put_key(char *key, const char *name)
{
    do
        *key++ = (char)tolower((unsigned char)*name);
    while (*name++ != '\0');
    return key;
}

/* One block has the instances, the keys that differ from their names, and the fields. */
struct hs_definitions *hs_definitions_create(struct hs_fields f)
{
    size_t n = 0, keys_size = 0, size = (size_t)(f.end - f.p);
    struct hs_fields rest = f;
    for (const char *name; (name = hs_fields_next(&rest, "service=")) != NULL; n++)
        keys_size += has_capitals(name) ? strlen(name) + 1 : 0;
    struct hs_definitions *all = hs_alloc(sizeof(*all) + n * sizeof(all->v[0]) + keys_size + size);
    if (all == NULL)
        return NULL;
    char *keys = (char *)&all->v[n], *copy = memcpy(keys + keys_size, f.p, size);
    atomic_init(&all->keepers, 1);
    all->hash = hs_hash(copy, size) | 1;
    f = all->fields = (struct hs_fields){copy, copy + size};
    for (struct hs_fields one; hs_fields_shift(&f, "service=", &one);) {
        struct hs_definition *d = &all->v[all->n++];
        const char *why = hs_definition_read(one, d);
        HS_ASSERT(why == NULL);
        if (has_capitals(d->name)) {
            d->key_distance = (unsigned)(d->name - keys) % KEY_DISTANCES;
            keys = put_key(keys, d->name);
        }
        d->first_check = all->checks_n % FIRST_CHECKS;
        all->checks_n += d->checks_n;
    }
    return all;
}

struct hs_definitions *hs_definitions_keep(struct hs_definitions *d)
{
    atomic_fetch_add(&d->keepers, 1);
    return d;
}

void hs_definitions_drop(struct hs_definitions *d)
{
    if (d != NULL && atomic_fetch_sub(&d->keepers, 1) == 1)
        hs_free(d);
}

struct hs_listing *hs_listing_create(struct hs_definitions *d, const uint16_t *results)
{
    struct hs_listing *l = hs_alloc(sizeof(*l) + d->checks_n * sizeof(results[0]));
    if (l == NULL)
        return NULL;
    atomic_init(&l->keepers, 1);
    l->definitions = hs_definitions_keep(d);
    memcpy(l->results, results, d->checks_n * sizeof(results[0]));
    return l;
}

void hs_listing_drop(struct hs_listing *l)
{
    if (l == NULL || atomic_fetch_sub(&l->keepers, 1) != 1)
        return;
    hs_definitions_drop(l->definitions);
    hs_free(l);
}

void hs_listing_assign(struct hs_listing **place, struct hs_listing *l)
{
    if (*place == l)
        return;
    if (l != NULL)
        atomic_fetch_add(&l->keepers, 1);
    hs_listing_drop(*place);
    *place = l;
}

/* sections.c - reads and writes the sections of the registry, and composes them into definitions.
 *
 * A section is an instance, or an attachment. An attachment has an empty service name. It adds
 * checks or a maintenance to the configured instance with its ID. With an empty ID, it has the
 * checks of the member. Each instance announces a copy of those, so that members of every version
 * withdraw the instance when such a check fails. The check runs only once. A copy has the ID
 * _member:NUMBER:INSTANCE, and the real ID in the field member-check.
 */
#include "registry_int.h"

bool sections_is_attachment(struct hs_fields section)
{
    return strcmp(section.p, "service=") == 0;
}

static bool has_id(struct hs_fields section, const char *id)
{
    return strcmp(hs_fields_get(section, "id=", ""), id) == 0;
}

bool sections_find_instance(struct hs_fields all, const char *id, struct hs_fields *instance)
{
    while (hs_fields_shift(&all, "service=", instance))
        if (!sections_is_attachment(*instance) && has_id(*instance, id))
            return true;
    return false;
}

bool sections_find_check(struct hs_fields all, const char *id, struct hs_fields *check)
{
    for (struct hs_fields section; hs_fields_shift(&all, "service=", &section);)
        if (hs_fields_find(section, "check=", "check=", id, check))
            return true;
    return false;
}

struct hs_fields sections_checks_of(struct hs_fields section)
{
    struct hs_fields rest = section, first;
    section.p = hs_fields_shift(&rest, "check=", &first) ? first.p : section.end;
    return section;
}

void sections_put_head(struct hs_field_buffer *b, struct hs_fields section, const char *maintenance)
{
    section.end = sections_checks_of(section).p;
    for (const char *field; (field = hs_fields_next(&section, "")) != NULL;) {
        if (strncmp(field, "maintenance=", strlen("maintenance=")) != 0)
            hs_fields_put(b, "%s", field);
        if (maintenance != NULL && strncmp(field, "id=", strlen("id=")) == 0)
            hs_fields_put(b, "maintenance=%s", maintenance);
    }
}

static uint64_t add_text(uint64_t hash, const char *text, size_t n)
{
    return hash * UINT64_C(0x9e3779b97f4a7c15) + hs_hash(text, n);
}

/* Another path, or another service of gRPC, still asks the same server. */
uint64_t sections_target(struct hs_fields instance, struct hs_fields check)
{
    static const char *const kinds[] = {"http=", "tcp=", "grpc="};
    const char *texts[] = {check.p, hs_fields_get(instance, "id=", ""),
                           hs_fields_get(instance, "address=", ""),
                           hs_fields_get(instance, "port=", "")};
    uint64_t hash = hs_fields_count(check, "ttl=") > 0;
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++)
        hash = add_text(hash, texts[i], strlen(texts[i]));
    for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++) {
        const char *to = hs_fields_get(check, kinds[i], NULL);
        if (to == NULL)
            continue;
        size_t n = strcspn(to, "/");
        if (n > 0 && strncmp(to + n - 1, "://", strlen("://")) == 0)
            n += strlen("//") + strcspn(to + n + strlen("//"), "/?#");
        hash = add_text(add_text(hash, kinds[i], strlen(kinds[i])), to, n);
    }
    return hash;
}

void sections_begin_attachment(struct hs_field_buffer *b, const char *id, const char *maintenance)
{
    hs_fields_put(b, "service=");
    hs_fields_put(b, "id=%s", id);
    if (maintenance != NULL)
        hs_fields_put(b, "maintenance=%s", maintenance);
}

void sections_end(struct hs_field_buffer *b, uint32_t start)
{
    struct hs_fields section = {b->p + start, b->p + b->n};
    if (b->n > start && sections_is_attachment(section) &&
        hs_fields_count(section, "check=") == 0 && hs_fields_count(section, "maintenance=") == 0)
        b->n = start;
}

/* ---- composing ---- */

/* They are collected once, because a search of all sections for each instance takes long. */
struct attachments {
    size_t n;
    struct attachment {
        const char *id;
        struct hs_fields fields;
    } v[HS_CHECKS_MAX + HS_INSTANCES_MAX]; /* each has a check, or an instance's maintenance */
};

/* False if there are too many. */
static bool collect_attachments(struct hs_fields all, struct attachments *a)
{
    a->n = 0;
    for (struct hs_fields section; hs_fields_shift(&all, "service=", &section);) {
        if (!sections_is_attachment(section))
            continue;
        if (a->n == sizeof(a->v) / sizeof(a->v[0]))
            return false;
        a->v[a->n++] = (struct attachment){hs_fields_get(section, "id=", ""), section};
    }
    return true;
}

static void put_copies(struct hs_field_buffer *b, struct hs_fields member, const char *instance_id)
{
    uint32_t ix = 0;
    for (struct hs_fields check; hs_fields_shift(&member, "check=", &check);) {
        hs_fields_put(b, "check=" HS_REGISTRY_MEMBER ":%u:%s", ++ix, instance_id);
        hs_fields_put(b, "member-check=%s", hs_fields_get(check, "check=", ""));
        for (const char *text; (text = hs_fields_next(&check, "check-")) != NULL;)
            hs_fields_put(b, "check-%s", text);
    }
}

static void put_attached_checks(struct hs_field_buffer *b, const struct attachments *a,
                                const char *id)
{
    for (size_t i = 0; i < a->n; i++)
        if (strcmp(a->v[i].id, id) == 0)
            hs_fields_append(b, sections_checks_of(a->v[i].fields));
}

void sections_compose(struct hs_fields all, struct composition *c)
{
    struct attachments a;
    hs_fields_clear(&c->instances);
    hs_fields_clear(&c->member);
    c->instances.is_full = !collect_attachments(all, &a);
    hs_fields_put(&c->member, "service=" HS_REGISTRY_MEMBER);
    hs_fields_put(&c->member, "id=" HS_REGISTRY_MEMBER);
    hs_fields_put(&c->member, "port=0");
    put_attached_checks(&c->member, &a, "");
    for (struct hs_fields rest = all, f; hs_fields_shift(&rest, "service=", &f);) {
        if (sections_is_attachment(f))
            continue;
        const char *id = hs_fields_get(f, "id=", "");
        const char *maintenance = hs_fields_get(f, "maintenance=", NULL);
        for (size_t i = 0; i < a.n; i++)
            if (strcmp(a.v[i].id, id) == 0)
                maintenance = hs_fields_get(a.v[i].fields, "maintenance=", maintenance);
        sections_put_head(&c->instances, f, maintenance);
        hs_fields_append(&c->instances, sections_checks_of(f));
        put_attached_checks(&c->instances, &a, id);
        put_copies(&c->instances, hs_fields_of(&c->member), id);
    }
}

/* The checks of an attachment are in no definitions until its instance is configured. */
static const char *check_checks(struct hs_fields all)
{
    const char *why = hs_definitions_check_ids(all);
    if (hs_fields_count(all, "member-check=") > 0)
        return "only hearsayd itself writes the field member-check";
    for (struct hs_fields section; hs_fields_shift(&all, "service=", &section);)
        for (struct hs_fields check; why == NULL && hs_fields_shift(&section, "check=", &check);)
            why = hs_fields_count(check, "id=") + hs_fields_count(check, "port=") > 0
                      ? "id= and port= must come before the first check of their instance"
                      : hs_check_fields_check(check);
    return why;
}

const char *sections_check(const struct hs_field_buffer *all, struct composition *c)
{
    if (all->is_full || (all->n > 0 && strncmp(all->p, "service=", strlen("service=")) != 0))
        return hs_definitions_check_buffer(all);
    sections_compose(hs_fields_of(all), c);
    const char *why = hs_definitions_check_buffer(&c->instances);
    why = why != NULL ? why : hs_definitions_check_buffer(&c->member);
    return why != NULL ? why : check_checks(hs_fields_of(all));
}

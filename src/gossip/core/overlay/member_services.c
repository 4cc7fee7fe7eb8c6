/* member_services.c - this node's services, and its copies of the other members' services.
 *
 * Services travel behind the tags, in the same extension and under the same stamp: a byte of flags,
 * and then the list of services.h. A summary follows an empty list.
 */
#include "overlay/overlay.h"

/* Tests NAME_TAGS first, so that a heartbeat loads no further cache line. */
const struct member_services *core_services_of(const struct hs_core *c, uint32_t ix)
{
    static const struct member_services none = {.size = 1};

    return (cold_of(c, ix)->name_bits & NAME_TAGS) != 0 && past_of(c, ix)->has_services
               ? &c->services[ix]
               : &none;
}

/* Any summary counts, because only its definitions say which instances pass. */
static bool has_passing(const char *list)
{
    for (struct hs_service s; hs_services_next(&list, &s);)
        if (s.result == HS_CHECK_PASSED)
            return true;
    return hs_services_is_summary(list);
}

/* Returns whether anything has changed. `text` may be the stored list itself. */
bool core_services_store(struct hs_core *c, uint16_t ix, const char *text, bool is_drained)
{
    const struct member_services *old = core_services_of(c, ix);
    struct member_services *s = &c->services[ix];
    uint16_t size = 1;

    if (old->is_drained == is_drained && strcmp(old->text, text) == 0)
        return false;
    if (c->mesh.is_sparse && !core_has_change_tree(c) && has_passing(old->text))
        core_hurry_all(c); /* consumers may be sending traffic to an instance that is gone */
    while (size < HS_SERVICES_SIZE && text[size - 1] != '\0')
        size++;
    core_tags_reserve(c, ix);
    memmove(s->text, text, size);
    s->size = size;
    s->is_drained = is_drained;
    edit_past(c, ix)->has_services = is_drained || size > 1;
    core_node_changed(c, ix);
    return true;
}

static bool announces_services(const struct hs_core *c)
{
    return core_services_of(c, SELF)->is_drained || core_services_of(c, SELF)->size > 1;
}

bool core_has_tags_to_put(const struct hs_core *c)
{
    return core_tags_size(c, SELF) > 1 || announces_services(c);
}

/* Writes the extension with this node's tags and services, and returns its length. */
uint32_t core_tags_put(const struct hs_core *c, uint8_t *dst)
{
    const struct member_services *own = core_services_of(c, SELF);
    char data[HS_TAGS_SIZE + 1 + HS_SERVICES_SIZE];
    uint32_t n = core_tags_size(c, SELF);
    uint32_t text_off = n + (hs_services_is_summary(own->text) ? 2 : 1);

    HS_ASSERT(text_off + own->size <= sizeof(data));
    memcpy(data, core_tags_of(c, SELF), n);
    data[n] = own->is_drained ? SERVICES_DRAINED : 0;
    data[n + 1] = '\0';
    memcpy(data + text_off, own->text, own->size);
    return hs_wire_put_ext_tags(dst, data, announces_services(c) ? text_off + own->size : n);
}

/* Reads the n bytes that follow a member's tags. A malformed list counts as an empty list. */
void core_services_read(struct hs_core *c, uint16_t ix, const char *p, uint32_t n)
{
    const char *text = n > 1 ? hs_services_from_wire(p + 1, n - 1) : NULL;
    bool is_valid = text != NULL;

    if (n > 1 && !is_valid)
        COUNT(c, tags_refused);
    core_services_store(c, ix, is_valid ? text : "", is_valid && (p[0] & SERVICES_DRAINED) != 0);
}

/* long_reply.c - copies a long topology reply once, instead of once per reactor.
 *
 * The copy frees the renderer's memory for other listings. A reactor waits for the lock no longer
 * than a copy of its own would take.
 */
#include "long_reply.h"

void commands_long_reply_release(struct long_reply *r)
{
    if (r == NULL || --r->refs > 0)
        return;
    hs_buffer_free(&r->text);
    hs_free(r);
}

static struct long_reply *create(const struct hs_rendered *text, uint64_t version)
{
    struct long_reply *r = hs_alloc(sizeof(*r));
    if (r == NULL)
        return NULL;
    *r = (struct long_reply){.refs = 1, .version = version};
    hs_buffer_put(&r->text, text->text, text->n);
    if (!r->text.failed)
        return r;
    commands_long_reply_release(r);
    return NULL;
}

struct long_reply *commands_long_reply(struct hs_commands *a, uint32_t form,
                                       const struct hs_rendered *text, uint64_t version)
{
    hs_lock_take(a->long_replies_lock);
    struct long_reply *r = a->long_replies[form];
    if (r == NULL || r->version < version) {
        commands_long_reply_release(r);
        r = a->long_replies[form] = create(text, version);
    }
    if (r != NULL)
        r->refs++;
    hs_lock_release(a->long_replies_lock);
    return r;
}

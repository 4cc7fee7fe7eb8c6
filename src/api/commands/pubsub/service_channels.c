/* service_channels.c - tells the subscribers of a service's channel that the service has changed.
 *
 * The events +service and -service would not do: they come for all services, and not for a change
 * of tags or metadata. A service's digest covers all that HEARSAY SERVICES lists.
 */
#include "commands_int.h"

static uint64_t digest_of(const struct hs_topo *topo, const struct topic *t)
{
    char name[HS_SERVICE_NAME_SIZE];
    size_t skip = strlen(HS_SERVICE_CHANNEL);
    commands_arg_text(&(struct hs_arg){.p = t->name + skip, .n = t->n - skip}, name, sizeof(name));
    const struct hs_catalog_service *s = hs_catalog_find(topo, name);
    return s != NULL ? s->digest : 0;
}

/* A new topic does not know which digest its subscribers have seen, so the first snapshot counts as
 * a change. */
void commands_service_changes_deliver(struct reactor *r)
{
    struct hs_snapshot *snapshot = r->admin->conf.snapshot;
    uint32_t reader = (uint32_t)(r - r->admin->reactors);
    struct topic *t = r->channels.kinds[TOPIC_CHANNEL].first;
    if (!r->has_new_snapshot)
        return;
    r->has_new_snapshot = false;
    const struct hs_published *view = hs_snapshot_begin(snapshot, reader);
    for (; view != NULL && t != NULL && channels_is_of_service(t); t = t->next) {
        uint64_t digest = digest_of(view->topo, t) << 1 | 1;
        if (digest != t->digest)
            commands_deliver_event(r, t,
                                   &(struct hs_publish){.channel = (const uint8_t *)t->name,
                                                        .message = (const uint8_t *)"",
                                                        .channel_len = t->n});
        t->digest = digest;
    }
    hs_snapshot_end(snapshot, reader);
}

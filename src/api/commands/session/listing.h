/* listing.h - replies that list members or instances, and so grow with the cluster.
 *
 * A short listing is written at once. A long one is written by the renderer (renderer.h), while its
 * client waits as it would for the owner.
 */
#ifndef COMMANDS_LISTING_H
#define COMMANDS_LISTING_H

#include "commands_int.h"

/* All that a listing may read. It has no session, because it may run on another thread. */
struct listing {
    const struct hs_commands *a;
    const struct hs_published *view;
    uint32_t reader; /* of the thread that it runs on */
    const struct hs_arg *argv;
    size_t argc;
    struct reader to;
    struct hs_zone_memory *zone_memory;
    struct hs_resp_sink *out;
};

/* Returns NULL, or an error sentence instead of any output. */
typedef const char *listing_put(const struct listing *l);
/* Sends a finished listing that shows the snapshot of that version. */
typedef void listing_send(struct session *s, const struct hs_rendered *text, uint64_t version,
                          size_t limit);

/* What a listing reads. The renderer's copy of the snapshot has a catalog only if it is needed. */
enum listing_source { FROM_NODES, FROM_CATALOG };

/* For a handler that has checked its arguments. items_n counts the members or instances. */
void commands_list(struct call *c, size_t items_n, listing_put *put, enum listing_source from);
/* Has the renderer write the listing, whatever its length. */
void commands_list_later(struct call *c, listing_put *put, enum listing_source from,
                         listing_send *send);
/* The listing of a call, to be written at once. */
struct listing commands_listing_of(struct call *c);

/* The longest reply that maxmemory-clients and client-output-buffer-limit allow. */
size_t commands_reply_limit(const struct hs_conf *conf);
/* False after an error reply that names the limit. */
bool commands_reply_fits(struct session *s, size_t n, size_t limit);

/* False: no memory. */
bool commands_listings_init(struct hs_commands *a);
/* Answers the clients whose listings are done, and disconnects overdue readers. */
void commands_listings_turn(struct hs_commands *a, uint32_t reactor);
/* The client is gone. */
void commands_listing_forget(struct session *s);
size_t commands_listing_bytes(const struct session *s);

#endif

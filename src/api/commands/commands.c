/* commands.c - the client port's interface.
 *
 * Nothing here runs per command: it makes what the sessions share, and hands
 * net the functions that feed them. */
#include "cluster/long_reply.h"
#include "session/listing.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/random.h>
#include <unistd.h>

/* Against chosen collisions of channel names. */
static uint64_t random_seed(void)
{
    uint64_t seed = 0;
    if (getrandom(&seed, sizeof(seed), 0) != (ssize_t)sizeof(seed))
        seed = (uint64_t)hs_clock().mono.ms;
    return seed;
}

/* The id of this run in INFO. Only meant to differ between runs, so a failing
 * getrandom() leaves zeros. */
static void make_run_id(char id[HS_ID_LEN + 1])
{
    if (!hs_hex_random(id, HS_ID_LEN))
        memset(id, '0', HS_ID_LEN);
    id[HS_ID_LEN] = '\0';
}

static bool init_reactors(struct reactor *reactors, uint32_t n)
{
    bool ok = true;
    for (uint32_t r = 0; r < n; r++) {
        TAILQ_INIT(&reactors[r].order.line);
        ok = commands_cmdstats_init(&reactors[r]) && ok;
    }
    return ok;
}

static void fini_reactors(struct reactor *reactors, uint32_t n)
{
    for (uint32_t r = 0; r < n; r++)
        commands_cmdstats_fini(&reactors[r]);
    hs_free(reactors);
}

struct hs_commands *hs_commands_create(const struct hs_commands_conf *conf)
{
    HS_ASSERT(conf->reactors >= 1);
    HS_ASSERT(conf->reactors <= HS_REACTORS_MAX);
    struct hs_commands *a = hs_alloc(sizeof(*a));
    struct reactor *reactors = hs_alloc(conf->reactors * sizeof(*reactors));
    struct hs_lock *lock = hs_lock_create();
    struct hs_lock *directory_lock = hs_lock_create();
    struct slowlog *slowlog = commands_slowlog_create();
    struct acl_log *acl_log = commands_acl_log_create();
    struct hs_tls_loader *loader = hs_tls_loader_create();
    bool ok = reactors != NULL && init_reactors(reactors, conf->reactors) && slowlog != NULL &&
              acl_log != NULL && loader != NULL;
    if (a == NULL || !ok || lock == NULL || directory_lock == NULL) {
        hs_tls_loader_destroy(loader);
        commands_acl_log_destroy(acl_log);
        commands_slowlog_destroy(slowlog);
        hs_lock_destroy(lock);
        hs_lock_destroy(directory_lock);
        fini_reactors(reactors, reactors != NULL ? conf->reactors : 0);
        hs_free(a);
        return NULL;
    }
    a->conf = *conf;
    a->reactors = reactors;
    a->clients_lock = lock;
    a->directory_lock = directory_lock;
    a->slowlog = slowlog;
    a->acl_log = acl_log;
    a->loader = loader;
    a->statm_fd = open("/proc/self/statm", O_RDONLY | O_CLOEXEC);
    a->next_client_id = 1;
    a->samples[0].at_ms = a->samples[1].at_ms = hs_clock().mono.ms;
    channels_init(&a->directory, random_seed());
    for (uint32_t r = 0; r < conf->reactors; r++) {
        reactors[r].admin = a;
        channels_init(&reactors[r].channels, random_seed());
    }
    make_run_id(a->run_id);
    a->long_replies_lock = hs_lock_create();
    if (commands_listings_init(a) && a->long_replies_lock != NULL)
        return a;
    hs_commands_destroy(a);
    return NULL;
}

void hs_commands_stop(struct hs_commands *a)
{
    hs_renderer_stop(a->renderer);
}

void hs_commands_destroy(struct hs_commands *a)
{
    if (a == NULL)
        return;
    HS_ASSERT(a->clients_n == 0);
    hs_renderer_destroy(a->renderer);
    for (uint32_t r = 0; r < a->conf.reactors; r++) {
        a->reactors[r].channels.fanout = (struct fanout){0}; /* a stop can interrupt a series */
        commands_departed_end(&a->reactors[r], UINT32_MAX);
        channels_fini(&a->reactors[r].channels);
        commands_rendered_fini(&a->reactors[r]);
        for (struct commands_request *q; (q = a->reactors[r].deferred) != NULL;) {
            a->reactors[r].deferred = q->next_deferred;
            commands_request_free(q);
        }
    }
    for (int form = 0; form < RENDERS * RENDER_FORMS; form++)
        commands_long_reply_release(a->long_replies[form]);
    hs_lock_destroy(a->long_replies_lock);
    channels_fini(&a->directory);
    commands_slowlog_destroy(a->slowlog);
    commands_acl_log_destroy(a->acl_log);
    hs_tls_loader_destroy(a->loader);
    if (a->statm_fd >= 0)
        close(a->statm_fd);
    hs_lock_destroy(a->directory_lock);
    hs_lock_destroy(a->clients_lock);
    fini_reactors(a->reactors, a->conf.reactors);
    hs_free(a);
}

struct hs_client_ops hs_commands_ops(struct hs_commands *a)
{
    return (struct hs_client_ops){
        .ctx = a,
        .open = commands_open,
        .feed = commands_feed,
        .reply = commands_reply,
        .listens = commands_listens,
        .watch_input = commands_watch_input,
        .may_overtake = commands_may_overtake,
        .session_bytes = commands_session_bytes,
        .request_bytes = commands_request_bytes,
        .publishes = commands_request_publishes,
        .stops = commands_request_stops,
        .close = commands_close,
        .drop = commands_drop,
        .deliver = commands_deliver,
        .settle = commands_settle,
        .changed = commands_changed,
        .turn = commands_turn,
    };
}

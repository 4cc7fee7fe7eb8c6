/* service_watch.c - the watch command: runs a handler with a service's passing instances.
 *
 * The command asks for the service's digest, and gets the list only if the digest has changed. It
 * compares that list with the list that the handler last accepted. No change can be missed that
 * way, and changes during a run are merged into the next run. Without a list from the node, the
 * handler does not run. A message on the service's channel only says when to ask.
 */
#include "membership.h"
#include "program.h"
#include "session.h"

#include "hearsay/catalog.h"

#include <ctype.h>
#include <errno.h>

enum {
    INTERVAL_MS = 100,   /* at least, between two questions */
    QUIET_MS = 2000,     /* at most: a silent node and the return to the own zone send no message */
    RETRY_MIN_MS = 1000, /* after a failed run; doubles with each further failure */
    RETRY_MAX_MS = 32000,
};

enum subscription {
    SUBSCRIPTION_DUE,
    SUBSCRIPTION_OPEN,
    SUBSCRIPTION_REFUSED, /* as to a user without SUBSCRIBE, who then asks at every interval */
};

struct watcher {
    const struct options *options;
    struct session session;
    struct server subscriber; /* at the session's node */
    enum subscription subscription;
    char digest[32];            /* of `last` */
    char *last;                 /* the input of the last run, or NULL */
    int64_t retry_at, retry_ms; /* retry_ms is 0 if the last run succeeded */
};

/* Leaves only the list in the reply. False if the reply has none, because nothing has changed. */
static bool take_digest(struct watcher *w, struct hs_reply *reply)
{
    struct hs_reply rest = *reply, digest;
    if (!hs_reply_shift(&rest, &digest))
        return true;
    snprintf(w->digest, sizeof(w->digest), "%.*s", REPLY_TEXT(digest));
    return hs_reply_shift(&rest, reply) || w->last == NULL;
}

static bool ask(struct watcher *w, struct hs_reply *list)
{
    const char *words[SERVICES_WORDS_MAX];
    size_t n = services_request(w->options, words);
    words[n] = "UNLESS";
    words[n + 1] = w->digest;
    return session_call(&w->session, words, n + 2, list);
}

/* The caller frees the text with hs_free(). */
static char *render(struct hs_reply list)
{
    json_capture();
    services_chosen_json(list);
    return json_captured();
}

static void run_handler(struct watcher *w, const char *input)
{
    char **argv = w->options->args + 1;
    int status = program_run(argv, input);
    if (status < 0 && w->last == NULL)
        die(EXIT_CANNOT_ASK, "cannot run '%s': %s", argv[0], strerror(-status));
    status = status < 0 ? 127 : status;
    if (status == 0) {
        w->retry_ms = 0;
        return;
    }
    if (w->retry_ms < RETRY_MAX_MS)
        w->retry_ms = w->retry_ms == 0 ? RETRY_MIN_MS : 2 * w->retry_ms;
    w->retry_at = hs_clock().mono.ms + w->retry_ms;
    fprintf(stderr, "hearsayctl: '%s' ended with status %d, and runs again in %s\n", argv[0],
            status, duration_text(w->retry_ms));
}

static void subscribe(struct watcher *w)
{
    const struct options *o = w->options;
    const struct entry_point *e = session_entry(&w->session);
    char channel[sizeof(HS_SERVICE_CHANNEL) + HS_SERVICE_NAME_SIZE];
    struct hs_reply reply;
    snprintf(channel, sizeof(channel), HS_SERVICE_CHANNEL "%s", o->args[0]);
    bool is_open = server_try_open(&w->subscriber, o,
                                   o->remote.socket_path == NULL ? e->host : NULL, e->port) &&
                   HS_REMOTE_CALL(&w->subscriber.remote, &reply, "SUBSCRIBE", channel) == 0 &&
                   reply.type == HS_REPLY_ARRAY;
    w->subscription = is_open ? SUBSCRIPTION_OPEN : SUBSCRIPTION_REFUSED;
    if (!is_open)
        server_close(&w->subscriber);
}

static void unsubscribe(struct watcher *w)
{
    if (w->subscription == SUBSCRIPTION_OPEN)
        server_close(&w->subscriber);
    w->subscription = SUBSCRIPTION_DUE;
}

/* Takes all messages that have arrived, because the next question covers them. */
static void await_message(struct watcher *w)
{
    struct hs_remote *remote = &w->subscriber.remote;
    struct hs_reply message;
    int err;
    remote->reply_ms =
        w->retry_ms > 0 ? hs_min(QUIET_MS, w->retry_at - hs_clock().mono.ms) : QUIET_MS;
    while ((err = hs_remote_receive(remote, &message)) == 0)
        remote->reply_ms = 0;
    if (err != -ETIMEDOUT)
        unsubscribe(w);
}

enum exit_status run_service_watch(const struct options *o)
{
    struct watcher w = {.options = o, .session.options = o};
    struct hs_reply list;
    char *name = o->args[0];
    for (char *p = name; *p != '\0'; p++)
        *p = (char)tolower((unsigned char)*p);
    if (!hs_services_is_name(name))
        die(EXIT_CANNOT_ASK,
            "'%s' is not a service name, which has up to 63 letters, digits "
            "or characters of -_.:",
            name);
    program_prepare();
    for (;;) {
        while (!ask(&w, &list)) {
            unsubscribe(&w);
            sleep_ms(RECONNECT_MS);
        }
        bool is_new = take_digest(&w, &list) || w.last == NULL;
        char *input = is_new ? render(list) : w.last;
        if (w.last == NULL || (is_new && strcmp(input, w.last) != 0) ||
            (w.retry_ms > 0 && hs_clock().mono.ms >= w.retry_at))
            run_handler(&w, input);
        if (is_new)
            hs_free(w.last);
        w.last = input;
        sleep_ms(INTERVAL_MS);
        if (w.subscription == SUBSCRIPTION_DUE)
            subscribe(&w); /* and ask at once, for a change before the subscription */
        else if (w.subscription == SUBSCRIPTION_OPEN)
            await_message(&w);
    }
}

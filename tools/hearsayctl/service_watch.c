/* service_watch.c - the watch command: runs a handler with a service's passing instances.
 *
 * The command polls the service's digest, and gets the list only if the digest has changed. It
 * compares that list with the list that the handler last accepted. No change can be missed that
 * way, and changes during a run are merged into the next run. Without a list from the node, the
 * handler does not run.
 */
#include "membership.h"
#include "program.h"
#include "session.h"

#include <ctype.h>

enum {
    INTERVAL_MS = 100,
    RETRY_MIN_MS = 1000, /* after a failed run; doubles with each further failure */
    RETRY_MAX_MS = 32000,
};

struct watcher {
    const struct options *options;
    struct session session;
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
        while (!ask(&w, &list))
            sleep_ms(RECONNECT_MS);
        bool is_new = take_digest(&w, &list) || w.last == NULL;
        char *input = is_new ? render(list) : w.last;
        if (w.last == NULL || (is_new && strcmp(input, w.last) != 0) ||
            (w.retry_ms > 0 && hs_clock().mono.ms >= w.retry_at))
            run_handler(&w, input);
        if (is_new)
            hs_free(w.last);
        w.last = input;
        sleep_ms(INTERVAL_MS);
    }
}

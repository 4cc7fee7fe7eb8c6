/* service_watch.c - the watch command: runs a handler with a service's passing instances.
 *
 * The command polls the service's digest, and gets the list only if the digest has changed. It
 * compares that list with the list that the handler last accepted. No change can be missed that
 * way, and changes during a run are merged into the next run. Without a list from the node, the
 * handler does not run.
 */
#include "membership.h"
#include "program.h"

#include <ctype.h>
#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
    INTERVAL_MS = 100,
    POLL_BYTES_PER_MS = 512, /* a long list is fetched less often */
    RECONNECT_MS = 250,
    RETRY_MIN_MS = 1000, /* after a failed run; doubles with each further failure */
    RETRY_MAX_MS = 32000,
};

struct watcher {
    const struct options *options;
    struct server server;
    uint32_t connects_n; /* each attempt uses the next address */
    bool is_connected;
    bool is_waiting;            /* the user has been told that there is no list */
    char digest[32];            /* of `last` */
    char *last;                 /* the input of the last run, or NULL */
    int64_t retry_at, retry_ms; /* retry_ms is 0 if the last run succeeded */
};

static sigset_t waited_signals(void)
{
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, SIGINT);
    sigaddset(&set, SIGTERM);
    sigaddset(&set, SIGCHLD);
    return set;
}

static void report_wait(struct watcher *w, const char *why)
{
    if (!w->is_waiting)
        fprintf(stderr, "hearsayctl: waiting for %s: %s\n", w->server.address, why);
    w->is_waiting = true;
}

static bool is_temporary(const struct hs_reply *reply)
{
    return hs_reply_starts(reply, "ERR " HS_CATALOG_NO_LIST) ||
           hs_reply_starts(reply, "ERR max number of clients") ||
           hs_reply_starts(reply, "ERR out of memory") ||
           hs_reply_starts(reply, "ERR replies that other clients have not read");
}

static int call(struct watcher *w, struct hs_reply *reply)
{
    const char *words[SERVICES_WORDS_MAX];
    size_t n = services_request(w->options, words);
    words[n] = "UNLESS";
    words[n + 1] = w->digest;
    return hs_remote_call(&w->server.remote, words, n + 2, reply);
}

/* Leaves only the list in the reply. False if the reply has none, because nothing has changed. */
static bool take_digest(struct watcher *w, struct hs_reply *reply)
{
    struct hs_reply rest = *reply, digest;
    if (!hs_reply_shift(&rest, &digest))
        return true;
    snprintf(w->digest, sizeof(w->digest), "%.*s", REPLY_TEXT(digest));
    return hs_reply_shift(&rest, reply) || w->last == NULL;
}

/* False if the node has no list now. An error that needs the operator ends the program. */
static bool ask(struct watcher *w, struct hs_reply *list)
{
    const struct options *o = w->options;
    struct server *s = &w->server;
    int err =
        w->is_connected ? 0 : server_connect(s, o, &o->entries[w->connects_n++ % o->entries_n]);
    *list = (struct hs_reply){.type = HS_REPLY_NIL, .text = ""};
    if (err == 0 && !w->is_connected && o->password != NULL)
        err = hs_remote_auth(&s->remote, o->user, o->password, list);
    if (err == 0 && !is_temporary(list)) {
        server_require_login(s, o, list);
        err = call(w, list);
    }
    w->is_connected = err == 0 && !is_temporary(list);
    if (!w->is_connected) {
        report_wait(w, err != 0 ? s->remote.error : "the node cannot give the member list yet");
        server_close(s);
        return false;
    }
    server_require_access(s, list);
    server_require_success(s, list);
    if (list->type != HS_REPLY_ARRAY)
        die(EXIT_CANNOT_ASK, "%s sent a malformed reply to HEARSAY SERVICES", s->address);
    if (w->is_waiting)
        fprintf(stderr, "hearsayctl: %s answers\n", s->address);
    w->is_waiting = false;
    return true;
}

/* The caller frees the text. */
static char *render(struct hs_reply list)
{
    char *text = NULL;
    size_t n;
    FILE *f = open_memstream(&text, &n);
    if (f == NULL)
        die(EXIT_CANNOT_ASK, "out of memory");
    json_redirect(f);
    json_open(NULL, '[');
    for (struct hs_reply instance; hs_reply_shift(&list, &instance);)
        if (instance_is_passing(instance) && reply_field(instance, "other-zone").number == 0)
            instance_json(instance);
    json_close(']');
    json_redirect(NULL);
    if (ferror(f) || fclose(f) != 0)
        die(EXIT_CANNOT_ASK, "out of memory");
    return text;
}

/* Returns the exit status. A signal to stop is passed on, and ends this process after the run. */
static int await_handler(pid_t pid, const sigset_t *signals)
{
    int status = 0, stop = 0;
    while (waitpid(pid, &status, WNOHANG) == 0) {
        int received = sigwaitinfo(signals, NULL);
        if (received == SIGINT || received == SIGTERM)
            kill(pid, stop = received);
    }
    if (stop != 0)
        raise(stop);
    return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

static void run_handler(struct watcher *w, const char *input)
{
    char **argv = w->options->args + 1;
    sigset_t signals = waited_signals();
    pid_t pid;
    sigprocmask(SIG_BLOCK, &signals, NULL);
    int err = program_start(&pid, argv, input, strlen(input), STDOUT_FILENO);
    if (err != 0 && w->last == NULL)
        die(EXIT_CANNOT_ASK, "cannot run '%s': %s", argv[0], strerror(err));
    int status = err != 0 ? 127 : await_handler(pid, &signals);
    sigprocmask(SIG_UNBLOCK, &signals, NULL);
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
    struct watcher w = {.options = o};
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
            free(w.last);
        w.last = input;
        sleep_ms(INTERVAL_MS + (is_new ? (int)(strlen(input) / POLL_BYTES_PER_MS) : 0));
    }
}

/* probe.c - the probe command: runs a script check, and reports each result to a TTL check.
 *
 * If this process ends or hangs, the TTL expires, so no failure goes unseen.
 */
#include "program.h"
#include "session.h"

#include <errno.h>
#include <limits.h>
#include <string.h>

enum { TIMEOUT_MS = 30000 }; /* as in Consul */

struct prober {
    const struct options *options;
    struct session session;
    bool has_reported; /* the node has accepted a report */
    bool is_refused;   /* the user has been told of the last refusal */
};

static void add_line(struct hs_output *out, const char *text)
{
    if (out->n > 0 && out->ring[(out->n - 1) % HS_OUTPUT_MAX] != '\n')
        hs_output_add(out, "\n", 1);
    hs_output_add(out, text, strlen(text));
}

/* Returns the exit status, or a negative errno. A silent failure says how it has ended. */
static int run_once(const struct options *o, char text[HS_OUTPUT_SIZE])
{
    struct hs_output out = {0};
    char line[HS_OUTPUT_SIZE] = "";
    int64_t timeout_ms = o->has_timeout ? o->remote.reply_ms : TIMEOUT_MS;
    int status = program_capture(o->args + 1, hs_clock().mono.ms + timeout_ms, &out);
    if (status == -ETIMEDOUT)
        snprintf(line, sizeof(line), "the command has timed out after %s",
                 duration_text(timeout_ms));
    else if (status < 0)
        snprintf(line, sizeof(line), "cannot run '%.500s': %s", o->args[1], strerror(-status));
    else if (status > 0 && out.n == 0)
        snprintf(line, sizeof(line), "the command has ended with status %d", status);
    if (line[0] != '\0')
        add_line(&out, line);
    hs_output_text(&out, text);
    return status;
}

/* Returns false while the node is down. The check may be absent for a while, as in a deployment,
 * but a first refusal is a mistake in the command line. */
static bool report(struct prober *p, int status, const char *text)
{
    const char *check = p->options->args[0];
    const char *word = status == 0 ? "passing" : status == 1 ? "warning" : "critical";
    struct hs_reply reply;
    if (!session_try(&p->session, WORDS("HEARSAY", "REPORT", check, word, text), &reply))
        return false;
    if (reply_is_unknown_command(&reply))
        server_require_success(&p->session.server, &reply);
    bool is_refused = reply.type == HS_REPLY_ERROR;
    if (is_refused && !p->has_reported)
        die(EXIT_REFUSED, "%s refused the report to '%s': %.*s. 'hearsayctl checks' lists the IDs",
            p->session.server.address, check, REPLY_TEXT(reply));
    if (is_refused && !p->is_refused)
        warn("%s refuses the reports to '%s': %.*s", p->session.server.address, check,
             REPLY_TEXT(reply));
    p->is_refused = is_refused;
    p->has_reported = true;
    return true;
}

static void sleep_until(int64_t at_ms)
{
    for (int64_t ms; (ms = at_ms - hs_clock().mono.ms) > 0;)
        sleep_ms((int)hs_min(ms, INT_MAX));
}

enum exit_status run_probe(const struct options *o)
{
    struct prober p = {.options = o, .session.options = o};
    char text[HS_OUTPUT_SIZE];
    if (!o->has_interval || o->program_n != o->args_n - 1)
        die(EXIT_CANNOT_ASK, "usage: hearsayctl probe CHECK --interval DURATION -- COMMAND");
    if (o->entries_n > 1)
        die(EXIT_CANNOT_ASK, "a check belongs to one node, so give only one address");
    program_prepare();
    for (bool is_first = true;; is_first = false) {
        int64_t next_ms = hs_clock().mono.ms + o->interval_ms;
        int status = run_once(o, text);
        bool is_mistyped = is_first && status < 0 && status != -ETIMEDOUT;
        while (!report(&p, status, text) && !is_mistyped &&
               hs_clock().mono.ms + RECONNECT_MS < next_ms)
            sleep_ms(RECONNECT_MS);
        if (is_mistyped)
            die(EXIT_CANNOT_ASK, "%s", text);
        sleep_until(next_ms);
    }
}

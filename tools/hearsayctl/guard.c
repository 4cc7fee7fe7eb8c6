/* guard.c - the commands for guards: check, pause and resume. */
#include "cluster.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

enum {
    REASON_MAX = 127, /* bytes that a guard keeps */
    PAUSE_MAX_S = 7 * 24 * 3600,
    TEXT_LEN = 1024,
};

/* Removes the first line from the text. */
static bool shift_line(struct hs_reply *text, char line[TEXT_LEN])
{
    const char *newline = memchr(text->text, '\n', text->n);
    size_t len = newline != NULL ? (size_t)(newline - text->text) + 1 : text->n;
    snprintf(line, TEXT_LEN, "%.*s", (int)len, text->text);
    line[strcspn(line, "\r\n")] = '\0';
    text->text += len;
    text->n -= len;
    return len > 0;
}

static bool starts(const char *line, const char *prefix)
{
    return strncmp(line, prefix, strlen(prefix)) == 0;
}

static void print_finding(const char *line)
{
    const char *mark = starts(line, "BAD")       ? "BAD"
                       : starts(line, "ok, but") ? "ok, but"
                       : starts(line, "ok")      ? "ok"
                                                 : "";
    const char *text = line + strlen(mark);
    bool is_advice = strcmp(mark, "ok, but") == 0;
    if (!output_is_json()) {
        say(mark[0] == 'B' ? RED : is_advice ? YELLOW : GREEN, "%s", mark);
        say_line(PLAIN, "%s", text);
        return;
    }
    json_open(NULL, '{');
    json_string("level", mark[0] == 'B'   ? "bad"
                         : is_advice      ? "advice"
                         : mark[0] == 'o' ? "ok"
                                          : "detail");
    json_string("text", text + strspn(text, " "));
    json_close('}');
}

enum exit_status run_check(const struct options *o)
{
    struct server s;
    char line[TEXT_LEN];
    server_open(&s, o, NULL, 0);
    struct hs_reply text = server_call(&s, WORDS("HEARSAY", "GUARD", "CHECK"));
    bool ok = text.n > 0 && memmem(text.text, text.n, "\nBAD", 4) == NULL;
    shift_line(&text, line);
    if (output_is_json()) {
        json_open(NULL, '{');
        json_bool("ok", ok);
        json_string("summary", line);
        json_open("checks", '[');
    } else {
        say_line(BOLD, "%s", line);
    }
    while (shift_line(&text, line))
        print_finding(line);
    if (output_is_json()) {
        json_close(']');
        json_close('}');
    }
    server_close(&s);
    return ok ? EXIT_OK : EXIT_REFUSED;
}

/* Reports an order that the guard accepted. "OK, but" means that too few guards received it. */
static enum exit_status report(struct server *s, const struct hs_reply *reply, const char *done)
{
    char text[TEXT_LEN];
    bool ok = !hs_reply_starts(reply, "OK, but");
    reply_copy(reply, text, sizeof(text));
    server_close(s);
    return say_outcome(ok, ok ? done : text);
}

/* The guard would cut in the middle of a character. */
static void shorten_reason(char *reason)
{
    size_t n = REASON_MAX;
    if (strlen(reason) <= n)
        return;
    while (n > 0 && ((uint8_t)reason[n] & 0xc0) == 0x80)
        n--;
    reason[n] = '\0';
    fprintf(stderr, "hearsayctl: the guards keep only the first %d bytes of the reason\n",
            REASON_MAX);
}

static void join_words(const struct options *o, int first, int end, char text[TEXT_LEN])
{
    text[0] = '\0';
    for (int i = first; i < end; i++) {
        size_t used = strlen(text);
        snprintf(text + used, TEXT_LEN - used, "%s%s", i > first ? " " : "", o->args[i]);
    }
}

/* The duration is the longest run of leading words that is one, as in "1 h 30 min". Returns the
 * number of its words, which is 1 if there is no such run. */
static int take_duration(const struct options *o, char text[TEXT_LEN])
{
    for (int n = o->args_n;; n--) {
        join_words(o, 0, n, text);
        if (n == 1 || duration_parse(text) >= 0)
            return n;
    }
}

enum exit_status run_pause(const struct options *o)
{
    struct server s;
    char seconds[24], duration[TEXT_LEN], reason[TEXT_LEN] = "", done[128];
    int words_n = take_duration(o, duration);
    int64_t ms = duration_parse(duration);
    if (ms < 1000 || ms > PAUSE_MAX_S * INT64_C(1000))
        die(EXIT_CANNOT_ASK, "pause takes a duration from 1s to 7d, such as 90s or 1h30m, not '%s'",
            duration);
    snprintf(seconds, sizeof(seconds), "%" PRId64, (ms + 999) / 1000);
    join_words(o, words_n, o->args_n, reason);
    shorten_reason(reason);
    snprintf(done, sizeof(done), "Guards are paused for %s. 'hearsayctl resume' ends the pause.",
             duration_text(ms));
    server_open(&s, o, NULL, 0);
    struct hs_reply reply = server_call(&s, WORDS("HEARSAY", "GUARD", "PAUSE", seconds, reason));
    return report(&s, &reply, done);
}

enum exit_status run_resume(const struct options *o)
{
    struct server s;
    server_open(&s, o, NULL, 0);
    struct hs_reply reply = server_call(&s, WORDS("HEARSAY", "GUARD", "RESUME"));
    return report(&s, &reply, "Guards have resumed.");
}

/* event.c - reads an event from a reply, and matches it against the command line's patterns. */
#include "events.h"

#include <fnmatch.h>
#include <string.h>

bool event_shift(struct hs_reply *changes, struct event *e)
{
    enum { SEQ, AT, NAME, TEXT, FIELDS };
    struct hs_reply reply, f[FIELDS];
    if (!hs_reply_shift(changes, &reply))
        return false;
    for (int i = 0; i < FIELDS; i++)
        if (!hs_reply_shift(&reply, &f[i]) || (i == AT && (uint64_t)f[i].number >> 47 != 0))
            die(EXIT_CANNOT_ASK, "the node sent a malformed event");
    e->seq = f[SEQ].number;
    e->at_ms = f[AT].number;
    reply_copy(&f[NAME], e->name, sizeof(e->name));
    reply_copy(&f[TEXT], e->text, sizeof(e->text));
    return true;
}

void event_each_field(const struct event *e, void (*take)(void *ctx, const char *, const char *),
                      void *ctx)
{
    char line[HS_EVENTS_TEXT_MAX], plain[HS_EVENTS_TEXT_MAX], *rest = line;
    memcpy(line, e->text, strlen(e->text) + 1);
    for (char *value; (value = strsep(&rest, " ")) != NULL;) {
        const char *key = strsep(&value, "=");
        if (value == NULL)
            continue;
        /* "-" stands for an empty value. */
        hs_percent_decode(value, strcmp(value, "-") == 0 ? 0 : strlen(value), plain, sizeof(plain));
        take(ctx, key, plain);
    }
}

/* A pattern without a sign selects both signs. */
static bool matches(const char *pattern, const char *name)
{
    return fnmatch(pattern, name, 0) == 0 ||
           (name[0] != '\0' && fnmatch(pattern, name + 1, 0) == 0);
}

bool event_is_end(const char *word)
{
    for (enum hs_events_kind kind = 0; word[0] == '-' && kind < HS_EVENTS_KINDS; kind++)
        if (fnmatch(word, hs_events_row(kind)->name, 0) == 0)
            return true;
    return false;
}

bool event_is_wanted(const struct options *o, const char *name)
{
    int patterns_n = o->args_n - o->program_n;
    for (int i = 0; i < patterns_n; i++)
        if (matches(o->args[i], name))
            return true;
    return patterns_n == 0;
}

void event_check_patterns(const struct options *o)
{
    for (int i = 0; i < o->args_n - o->program_n; i++) {
        enum hs_events_kind kind = 0;
        while (kind < HS_EVENTS_KINDS && !matches(o->args[i], hs_events_row(kind)->name))
            kind++;
        if (kind == HS_EVENTS_KINDS)
            die(EXIT_CANNOT_ASK,
                "no event matches '%s'. A member joins with +node, leaves with +left, and fails "
                "with +fail. Write -- before a command",
                o->args[i] + (o->args[i][0] == '\\'));
    }
}

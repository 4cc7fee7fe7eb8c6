/* events.c - the events command.
 *
 * Following polls the node's journal by sequence number. Unlike a subscription, that gives every
 * event its time and leaves no gap between the history and new events. */
#include "events.h"
#include "cluster.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* The number of node IDs in a list with commas, or 0 for any other value. */
static size_t count_ids(const char *value)
{
    for (size_t n = 1;; n++, value += HS_ID_LEN + 1) {
        if (strcspn(value, ",") != HS_ID_LEN || !hs_wire_id_valid((const uint8_t *)value))
            return 0;
        if (value[HS_ID_LEN] == '\0')
            return n;
    }
}

/* These events and fields mean nothing in a fleet. JSON output keeps them. */
static bool is_about_slots(const char *word)
{
    static const char *const words[] = {"+epoch", "+state", "role", "master", "slots"};
    for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++)
        if (strcmp(word, words[i]) == 0)
            return !output_is_json();
    return false;
}

static void print_field(void *is_fleet, const char *key, const char *value)
{
    if (*(bool *)is_fleet && is_about_slots(key))
        return;
    if (output_is_json()) {
        json_string(key, value);
    } else if (value[0] != '\0') {
        size_t ids_n = count_ids(value);
        say(PLAIN, " %s=%.*s", key, ids_n > 0 ? SHORT_ID : HS_EVENTS_TEXT_MAX,
            ids_n > 0 ? value : quoted(value));
        for (size_t i = 1; i < ids_n; i++)
            say(PLAIN, ",%.*s", SHORT_ID, value + i * (HS_ID_LEN + 1));
    }
}

static void print_event(const struct event *e, bool is_fleet)
{
    char at[HS_WALL_TEXT_LEN];
    hs_wall_text((hs_wall){e->at_ms}, at);
    if (is_fleet && is_about_slots(e->name))
        return;
    if (output_is_json()) {
        json_open(NULL, '{');
        json_string("event", e->name);
        json_number("at_ms", e->at_ms);
    } else {
        say(PLAIN, "%s  ", at);
        say(BOLD, "%-16s", e->name);
    }
    event_each_field(e, print_field, &is_fleet);
    if (output_is_json())
        json_close('}');
    else
        say_end();
}

/* A busy node overwrites the journal's oldest events before the next request arrives. */
enum { SEARCHED_MAX = 3500 };

static int64_t count_wanted(const struct options *o, struct hs_reply changes, int64_t newest)
{
    int64_t n = 0;
    for (struct event e; event_shift(&changes, &e) && e.seq <= newest;)
        n += event_is_wanted(o, e.name);
    return n;
}

/* Prints the events after *seq and advances it. Of those that preceded the command, it prints only
 * the last ones. False if the journal no longer has them. */
static bool print_since(struct server *s, const struct options *o, int64_t *seq,
                        const struct cluster *self)
{
    char since[24];
    snprintf(since, sizeof(since), "%" PRId64, *seq);
    struct hs_reply reply = server_call(s, WORDS("HEARSAY", "TOPOLOGY", "SINCE", since));
    struct hs_reply changes = reply_field(reply, "changes");
    int64_t surplus_n = count_wanted(o, changes, self->events_newest) - o->last;
    *seq = reply_field(reply, "version").number;
    for (struct event e; event_shift(&changes, &e);) {
        if (event_is_wanted(o, e.name) && surplus_n-- <= 0)
            print_event(&e, self->is_fleet);
        *seq = hs_max(*seq, e.seq);
    }
    return reply_field(reply, "full").number == 0;
}

enum exit_status run_events(const struct options *o)
{
    struct server s;
    struct cluster self;
    event_check_patterns(o);
    if (o->program_n > 0)
        events_handle(o);
    server_open(&s, o, NULL, 0);
    cluster_parse(&self, &s, server_call(&s, WORDS("HEARSAY", "STATUS", "MYSELF")));
    bool searches = o->args_n > 0 && o->last > 0;
    int64_t read_n = searches ? hs_max(o->last, SEARCHED_MAX) : o->last;
    int64_t seq = hs_max(self.events_newest - read_n, self.events_oldest);
    bool is_whole;
    for (;;) {
        is_whole = print_since(&s, o, &seq, &self);
        if (!is_whole)
            fputs("hearsayctl: some events were overwritten before they could be read\n", stderr);
        if (!o->follow || fflush(stdout) != 0)
            break;
        sleep_ms(FOLLOW_MS);
    }
    cluster_free(&self);
    server_close(&s);
    return is_whole ? EXIT_OK : EXIT_REFUSED;
}

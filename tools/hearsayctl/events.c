/* events.c - the events command.
 *
 * Following polls the node's journal by sequence number. Unlike a subscription, that gives every
 * event its time and leaves no gap between the history and new events. */
#include "cluster.h"

#include "hearsay/events.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

enum { FOLLOW_MS = 100, LINE_LEN = HS_EVENTS_TEXT_MAX, EVENT_LEN = 64 };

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

static void print_field(const char *key, const char *value)
{
    if (output_is_json()) {
        json_string(key, value);
    } else if (value[0] != '\0') {
        size_t ids_n = count_ids(value);
        say(PLAIN, " %s=%.*s", key, ids_n > 0 ? SHORT_ID : LINE_LEN,
            ids_n > 0 ? value : quoted(value));
        for (size_t i = 1; i < ids_n; i++)
            say(PLAIN, ",%.*s", SHORT_ID, value + i * (HS_ID_LEN + 1));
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

static void print_event(struct hs_reply event, bool is_fleet)
{
    enum { SEQ, AT, NAME, TEXT, FIELDS };
    struct hs_reply f[FIELDS];
    char at[HS_WALL_TEXT_LEN], name[EVENT_LEN], line[LINE_LEN], *rest = line;
    for (int i = 0; i < FIELDS; i++)
        if (!hs_reply_shift(&event, &f[i]) || (i == AT && (uint64_t)f[i].number >> 47 != 0))
            die(EXIT_CANNOT_ASK, "the node sent a malformed event");
    hs_wall_text((hs_wall){f[AT].number}, at);
    reply_copy(&f[NAME], name, sizeof(name));
    reply_copy(&f[TEXT], line, sizeof(line));
    if (is_fleet && is_about_slots(name))
        return;
    if (output_is_json()) {
        json_open(NULL, '{');
        json_string("event", name);
        json_number("at_ms", f[AT].number);
    } else {
        say(PLAIN, "%s  ", at);
        say(BOLD, "%-16s", name);
    }
    for (char *value; (value = strsep(&rest, " ")) != NULL;) {
        const char *key = strsep(&value, "=");
        if (value != NULL && !(is_fleet && is_about_slots(key))) {
            char plain[LINE_LEN]; /* "-" stands for an empty value */
            hs_percent_decode(value, strcmp(value, "-") == 0 ? 0 : strlen(value), plain,
                              sizeof(plain));
            print_field(key, plain);
        }
    }
    if (output_is_json())
        json_close('}');
    else
        say_end();
}

/* Prints the events after *seq and advances it. False if the journal no longer has them. */
static bool print_since(struct server *s, int64_t *seq, bool is_fleet)
{
    char since[24];
    snprintf(since, sizeof(since), "%" PRId64, *seq);
    struct hs_reply reply = server_call(s, WORDS("HEARSAY", "TOPOLOGY", "SINCE", since));
    struct hs_reply changes = reply_field(reply, "changes"), event, number;
    *seq = reply_field(reply, "version").number;
    while (hs_reply_shift(&changes, &event)) {
        print_event(event, is_fleet);
        if (hs_reply_shift(&event, &number) && number.number > *seq)
            *seq = number.number;
    }
    return reply_field(reply, "full").number == 0;
}

enum exit_status run_events(const struct options *o)
{
    struct server s;
    struct cluster self;
    server_open(&s, o, NULL, 0);
    cluster_parse(&self, &s, server_call(&s, WORDS("HEARSAY", "STATUS", "MYSELF")));
    int64_t oldest = self.events_oldest, newest = self.events_newest;
    int64_t seq = newest - o->last > oldest ? newest - o->last : oldest;
    for (;;) {
        if (!print_since(&s, &seq, self.is_fleet))
            fputs("hearsayctl: some events were overwritten before they could be read\n", stderr);
        if (!o->follow || fflush(stdout) != 0)
            break;
        sleep_ms(FOLLOW_MS);
    }
    cluster_free(&self);
    server_close(&s);
    return EXIT_OK;
}

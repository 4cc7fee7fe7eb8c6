/* events.h - what the two forms of the events command share. */
#ifndef HEARSAYCTL_EVENTS_H
#define HEARSAYCTL_EVENTS_H

#include "ctl.h"

#include "hearsay/events.h"

enum { FOLLOW_MS = 100, EVENT_NAME_LEN = 64 };

struct event {
    int64_t seq, at_ms;
    char name[EVENT_NAME_LEN], text[HS_EVENTS_TEXT_MAX];
};

/* event.c */
/* Takes the next element of `changes` in the reply to HEARSAY TOPOLOGY SINCE. */
bool event_shift(struct hs_reply *changes, struct event *e);
/* Calls `take` with each key, and its decoded value. */
void event_each_field(const struct event *e, void (*take)(void *ctx, const char *, const char *),
                      void *ctx);
/* Whether the word starts with a minus sign, and is a pattern of some event. */
bool event_is_end(const char *word);
/* Whether a pattern of the command line selects the event. All events match if there is none. */
bool event_is_wanted(const struct options *o, const char *name);
/* Ends the program if a pattern selects no kind of event. */
void event_check_patterns(const struct options *o);

/* event_handler.c */
_Noreturn void events_handle(const struct options *o);

#endif

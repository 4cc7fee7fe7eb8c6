/* askers.h - the clients that ask, and the subscribers that confirm and reply (askers.c). */
#ifndef HEARSAY_SIM_ASKERS_H
#define HEARSAY_SIM_ASKERS_H

#include "counters.h"

#include "hearsay/asks.h"
#include "hearsay/sim.h"

struct chore;

struct asker { /* one host */
    struct hs_sim *sim;
    struct hs_asks *asks; /* of the running process; NULL before its first ask */
    struct chore *chores; /* what the subscribers have yet to do, the soonest first */
    struct counter counter;
    int64_t started_at; /* of the process */
};

struct question;
bool askers_have_room(struct hs_sim *s, uint32_t i);
/* After the step of the command. */
void askers_start(struct hs_sim *s, uint32_t i, const struct hs_cmd *cmd, struct question *q);
void askers_start_count(struct hs_sim *s, uint32_t i, const struct hs_cmd *cmd,
                        struct open_count *count);
/* After the step of a frame that has caused this action. */
void askers_receive(struct hs_sim *s, uint32_t i, const struct hs_event *ev,
                    const struct hs_action *action);
/* The end of a turn of the daemon's owner. */
void askers_turn(struct hs_sim *s, uint32_t i);
int64_t askers_due_at(const struct hs_sim *s, uint32_t i);
/* The process has ended. */
void askers_stopped(struct asker *a);

/* scenario/asking.c */
struct words;
bool asking_is_statement(const char *verb);
bool asking_apply(struct hs_sim *s, const struct words *w, uint8_t *set);

#endif

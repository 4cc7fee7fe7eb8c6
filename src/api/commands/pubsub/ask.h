/* ask.h - the commands that wait for all members, and what they share with PUBLISH. */
#ifndef COMMANDS_ASK_H
#define COMMANDS_ASK_H

#include "commands_int.h"

/* An ask on this channel reaches no subscriber. Each member instead counts its subscribers of the
 * channel that the message names. */
#define COUNT_CHANNEL EVENTS_PREFIX "count"

void commands_hearsay_ask(struct call *c);
void commands_hearsay_reply(struct call *c);

/* counts.c */
/* PUBSUB NUMSUB for all members, with at least one channel. */
void commands_count_fleet(struct call *c);

/* batch.c */
/* Whether a client may publish this. Replies if not. */
bool commands_may_publish(struct call *c, const struct hs_arg *channel, size_t message_n);
/* A request with room for `max` messages of `bytes` in total; NULL after an error reply. */
struct commands_request *commands_batch_request(struct call *c, enum hs_request_kind kind,
                                                uint32_t max, size_t bytes);
/* A request for this command, which needs `first` bytes, and for the input behind it. */
struct commands_request *commands_batch_open(struct call *c, size_t first,
                                             bool (*join)(struct session *s,
                                                          const struct hs_arg *argv, size_t argc));
/* Whether a further message fits into the session's batch, and is certain to be accepted. */
bool commands_batch_takes(const struct session *s, const struct hs_arg *channel, size_t message_n);
/* Adds a message, and returns the place for its `message_n` bytes. */
uint8_t *commands_batch_add(struct commands_request *r, const struct hs_arg *channel,
                            size_t message_n);

#endif

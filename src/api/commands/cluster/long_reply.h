/* long_reply.h - the copy of a long topology reply that all reactors share. Thread-safe. */
#ifndef COMMANDS_LONG_REPLY_H
#define COMMANDS_LONG_REPLY_H

#include "commands_int.h"

struct long_reply {
    _Atomic uint32_t refs;
    uint64_t version;
    struct hs_buffer text;
};

/* Returns a reference to a copy of `text`, or to a newer reply of that form. NULL: out of memory.
 */
struct long_reply *commands_long_reply(struct hs_commands *a, uint32_t form,
                                       const struct hs_rendered *text, uint64_t version);
/* Accepts NULL. */
void commands_long_reply_release(struct long_reply *r);

#endif

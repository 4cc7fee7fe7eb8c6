/* receipt.h - whether a change on one node has reached the rest of its cluster. */
#ifndef HEARSAYCTL_RECEIPT_H
#define HEARSAYCTL_RECEIPT_H

#include "ctl.h"

/* Whether this reply to HEARSAY STATUS says that another member has all changes of the node. */
bool receipt_is_in(struct hs_reply status);
/* Call after a change of the node's tags or drain. Waits until another member has the change, and
 * prints the outcome. */
enum exit_status receipt_report(struct server *s, const char *done);
/* Waits until any other member answers the node. */
bool receipt_await_contact(struct server *s);

#endif

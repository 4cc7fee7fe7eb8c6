/* membership.h - the commands that list members, change tags and remove a node. */
#ifndef HEARSAYCTL_MEMBERSHIP_H
#define HEARSAYCTL_MEMBERSHIP_H

#include "member.h"

enum exit_status run_members(const struct options *o);
enum exit_status run_tag(const struct options *o);
enum exit_status run_leave(const struct options *o);
enum exit_status run_keygen(const struct options *o);
enum exit_status run_keys(const struct options *o);

/* tag.c. Splits KEY=VALUE into a key, which the caller frees, and the value. */
char *tag_split(const char *word, const char **value);

/* handover.c. Moves the slots of the node that listed `c` to another hearsayd node.
 * Ends the program if there is none, or if the slots do not move. */
void handover_slots(struct server *s, const struct options *o, struct cluster *c);

#endif

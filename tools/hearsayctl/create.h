/* create.h - the steps of the create command. */
#ifndef HEARSAYCTL_CREATE_H
#define HEARSAYCTL_CREATE_H

#include "plan.h"

enum { POLL_MS = 20 };

/* member.c. Connects to a member and reads its own view (HEARSAY STATUS MYSELF) into *self, which
 * the caller frees. Ends the program if a different node, or not a hearsayd, answers. */
void member_open(struct server *s, const struct options *o, const struct node *n,
                 struct cluster *self);
/* Frees *self and reads it again. */
void member_reload(struct server *s, struct cluster *self);
/* The view of a node that must be a hearsayd: its own row only, or all nodes. */
void member_read(struct server *s, struct cluster *view, bool only_myself);

/* survey.c. Waits until all members know each other. *c then holds the nodes that can take a
 * role, each with the role that it reports for itself. Returns how many only watch. */
uint32_t survey(struct cluster *c, const struct options *o);

/* apply.c */
void apply_plan(const struct plan *p, const struct options *o);
void await_agreement(const struct plan *p, const struct options *o);

#endif

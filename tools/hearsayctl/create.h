/* create.h - the steps of the create command. */
#ifndef HEARSAYCTL_CREATE_H
#define HEARSAYCTL_CREATE_H

#include "member.h"
#include "plan.h"

/* survey.c. Waits until all members know each other. *c then holds the nodes that can take a
 * role, each with the role that it reports for itself. Returns how many only watch. */
uint32_t survey(struct cluster *c, const struct options *o);

/* apply.c */
void apply_plan(const struct plan *p, const struct options *o);
void await_agreement(const struct plan *p, const struct options *o);

#endif

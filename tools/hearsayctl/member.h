/* member.h - connections to the hearsayd nodes of a cluster, for create and switchover. */
#ifndef HEARSAYCTL_MEMBER_H
#define HEARSAYCTL_MEMBER_H

#include "cluster.h"

enum { POLL_MS = 20, MESSAGE_LEN = 1024 };

/* Sets n->admin_port. `view` is the view of the node that listed n. */
void member_locate(struct node *n, const struct cluster *view, const struct options *o);
/* Connects to a located member and reads its own view (HEARSAY STATUS MYSELF) into *self, which
 * the caller frees. Ends the program if a different node, or not a hearsayd, answers. */
void member_open(struct server *s, const struct options *o, const struct node *n,
                 struct cluster *self);
/* Frees *self and reads it again. */
void member_reload(struct server *s, const struct options *o, struct cluster *self);
/* The view of a node that must be a hearsayd: its own row only, or all nodes. */
void member_read(struct server *s, const struct options *o, struct cluster *view, bool only_myself);

/* switchover.c. Makes a hearsayd master hand over to its replica, or ends the program. */
void member_fail_over(struct cluster *c, const struct options *o, struct node *master,
                      char message[MESSAGE_LEN]);

#endif

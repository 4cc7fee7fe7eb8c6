/* conf_node.h - a node's two configurations, which change as in the daemon, without its threads. */
#ifndef CONF_NODE_H
#define CONF_NODE_H

#include "conf_files.h"

/* `conf` of conf_files.h is the running configuration. After a failure, node_why has the cause. */
extern char node_why[1024];
/* The directives for which the last reload has asked for a restart, each with a space behind it. */
extern char node_waits[256];

/* Starts with main.conf, and with that option unless it is NULL. */
bool node_start(const char *option, const char *value);
bool node_reload(void);
bool node_rewrite(void);
void node_set(const char *name, const char *value);
/* ACL SETUSER, with rules that spaces separate. */
void node_set_user(const char *name, const char *rules);
const char *node_get(const char *name);
bool node_admits(const char *user, const char *password);
/* The text of a file of file(). It is valid until the next call. */
const char *node_file(const char *name);

#endif

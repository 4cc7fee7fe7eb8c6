/* ruleset.h - the agent's nftables table: its sets and rules, and how to read them back.
 *
 * A port is closed while it is in the set `enforced` and not in the set `open`. The elements of
 * both sets have timeouts. The agent refreshes them with commands: datagrams to itself, which the
 * table's own rules execute and then drop. docs/internals/lease.md lists the traffic that passes a
 * closed port.
 *
 * Commands replace netlink transactions because those wait for other programs. A command is a UDP
 * datagram with a random secret, and takes effect inside send(). The port closes at most one lease
 * after the request, however late the grant is applied, and up to 20 % early.
 *
 * No reply leaves a closed port, but TCP keeps the reply and delivers it after a renewal. If the
 * server becomes a replica, the agent resets connections with undelivered data before it opens the
 * port. On kernels that lack SOCK_DESTROY or forbid packet changes, a client notices the reset only
 * when it sends.
 *
 * Errors: 0 or a negative errno.
 */
#ifndef HEARSAY_AGENT_RULESET_H
#define HEARSAY_AGENT_RULESET_H

#include "address.h"
#include "netlink.h"

#include "hearsay/conf.h"

enum { RULESET_NAME_LEN = 24, RULESET_TIERS = 6 };

/* The SO_PRIORITY of the agent's connections to the servers. Only a privileged process can set this
 * value, and unlike a mark it affects neither routing nor other programs' rules. */
enum { RULESET_OWN_PRIORITY = 0x68730001 };

enum command_verb { COMMAND_TICKET = 1, COMMAND_OPEN, COMMAND_EXTEND, COMMAND_LIFT };

struct command { /* the payload of a datagram */
    uint8_t secret[8];
    uint8_t verb, server; /* server: EXTEND only */
    uint16_t port;        /* in network order */
    uint32_t term;        /* EXTEND and LIFT: term_tag * HS_AGENT_FOR_MAX + the server's position */
    uint32_t tickets[RULESET_TIERS];
};

struct ruleset { /* everything that the rules depend on */
    char name[RULESET_NAME_LEN];
    bool is_pin; /* the netlink socket owns the table, and commands go on to the main table */
    bool resets_clients; /* a late reply resets the client; otherwise the server's socket */
    uint8_t secret[8];
    uint16_t command_port; /* UDP */
    uint16_t own_port;     /* TCP: the source of the agent's connections to the servers */
    uint32_t lease_ms;
    uint32_t extend_ms[HS_AGENT_FOR_MAX]; /* 0: no rule yet */
};

struct exemption { /* who may use a server's ports while they are closed */
    struct ports ports;
    struct connections connections;
    struct connections guards; /* only the peer's address and port are set */
    struct binds binds;        /* packets for other local addresses belong to other servers */
};

/* Creates what is missing and replaces all rules, in one transaction. The sets keep their
 * elements, unless `recreate` deletes the table first. */
int ruleset_install(struct mnl_socket *nl, const struct ruleset *r, bool recreate);
/* Replaces the exemptions of all servers. */
int ruleset_exempt(struct mnl_socket *nl, const struct ruleset *r, const struct exemption *v,
                   uint32_t n);
int ruleset_remove(struct mnl_socket *nl, const struct ruleset *r);

/* ---- command_rules.c ---- */

struct batch;
/* The rules of the chain `commands`, and the rule in `output` that leads there. */
void command_rules_add(struct batch *b, const struct ruleset *r);

/* ---- readback.c ---- */

/* A number that changes with every transaction on any table of this network namespace. */
int readback_generation(struct mnl_socket *nl, uint32_t *out);
/* A hash of the table's flags, base chains, rules and exemptions. */
int readback_fingerprint(struct mnl_socket *nl, const struct ruleset *r, uint64_t *out);
/* For how long the port remains in `enforced`; 0 if it is not there. */
uint32_t readback_enforced_ms(struct mnl_socket *nl, const struct ruleset *r, uint16_t port);

/* The server's tag in `terms`; 0 unless there is exactly one. */
uint32_t readback_term_tag(struct mnl_socket *nl, const struct ruleset *r, uint32_t server);
/* 0 if the table exists. */
int readback_table(struct mnl_socket *nl, const char *name);

#endif

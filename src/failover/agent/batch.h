/* batch.h - builds one nftables transaction on one table of the inet family, with libnftnl.
 *
 * The first failure is remembered, later calls do nothing, and batch_commit() returns it.
 */
#ifndef HEARSAY_AGENT_BATCH_H
#define HEARSAY_AGENT_BATCH_H

#include "netlink.h"

#include "hearsay/base.h"

enum { SOURCE_PORT_OFF = 0, DESTINATION_PORT_OFF = 2 }; /* in TCP and UDP headers */

struct batch {
    const char *table;
    uint32_t table_flags;
    char *buf;
    size_t n;
    uint32_t sequence;
    int err;
    struct nftnl_rule *rule; /* under construction */
};

void batch_begin(struct batch *b, const char *table);
/* Frees the batch. 0 or a negative errno. */
int batch_commit(struct batch *b, struct mnl_socket *nl);

/* NFT_MSG_NEWTABLE, NFT_MSG_DELTABLE, or NFT_MSG_DELRULE for all rules of the table. */
void batch_table(struct batch *b, uint16_t type);
/* A base chain that accepts by default, or a regular chain if hook is negative. */
void batch_chain(struct batch *b, const char *name, int hook, int32_t priority);
void batch_set(struct batch *b, const char *name, uint32_t type, uint32_t key_n, uint32_t flags);
/* Adds one element, or removes all elements if key is NULL. */
void batch_element(struct batch *b, const char *set, const void *key, uint32_t key_n);

/* A rule is a series of these, and ends with rule_verdict() or rule_reset(). A load fills the
 * register at `word`, counted in 32 bits; matches and updates read from word 0. */
void rule_begin(struct batch *b, const char *chain);
void rule_load_meta(struct batch *b, uint32_t key);
void rule_store_meta(struct batch *b, uint32_t key);
void rule_load(struct batch *b, uint32_t base, size_t off, size_t n, uint32_t word);
void rule_equals(struct batch *b, const void *value, size_t n);
/* Changes a byte of an outgoing TCP header, whose checksum is computed later. The kernel may
 * refuse this in a user namespace. */
void rule_write(struct batch *b, size_t off, uint8_t byte);
void rule_has_bit(struct batch *b, uint8_t bit);
void rule_lookup(struct batch *b, const char *set, bool is_member);
/* Inserts the key or restarts its timeout; removes the key if timeout_ms is 0. */
void rule_update(struct batch *b, const char *set, uint32_t timeout_ms);
/* chain: for NFT_GOTO, otherwise NULL. */
void rule_verdict(struct batch *b, int verdict, const char *chain);
void rule_reset(struct batch *b);

void rule_begin_protocol(struct batch *b, const char *chain, uint8_t protocol);
void rule_match_meta(struct batch *b, uint32_t key, const void *value, size_t n);
void rule_load_port(struct batch *b, size_t off);
/* The packet uses the loopback interface and this port. `interface`: NFT_META_IIF or _OIF. */
void rule_match_local_port(struct batch *b, uint32_t interface, size_t off, uint16_t port);

#endif

/* core_asks.h - what asks (asks.h) need to know of a core's members and broadcast trees.
 * The rules of core.h for threads, errors and memory apply. No function changes the core.
 */
#ifndef HEARSAY_CORE_ASKS_H
#define HEARSAY_CORE_ASKS_H

#include "hearsay/core.h"

enum hs_presence { HS_PRESENCE_UP, HS_PRESENCE_FAILED, HS_PRESENCE_LEFT };

struct hs_ask_member {
    struct hs_node_id id;
    uint32_t process;          /* 0 if unknown */
    enum hs_presence presence; /* a suspected member is up */
    bool is_doubted;    /* up, but not `ok` in the member list; the journal does not cover this */
    bool lacks_asks;    /* the member is known to be Redis or Valkey */
    bool is_restarting; /* the member is up, but its process has announced its end */
};

/* False while a fleet member's short list would make an ask look complete. */
bool hs_core_knows_audience(const struct hs_core *c);
/* Whether a starting fleet member has had no other member's list, and is not yet cut off. */
bool hs_core_expects_audience(const struct hs_core *c);
/* No member has this index or a higher index. */
hs_ix hs_core_members_end(const struct hs_core *c);
/* An index without a member has left. *name may be "", and is valid until the next step. */
struct hs_ask_member hs_core_member_at(const struct hs_core *c, hs_ix ix, const char **name);
/* The length of the journal of changed members. Its last entry also stands for later changes. */
uint64_t hs_core_changes_n(const struct hs_core *c);
/* The index in this entry of the journal. HS_NIL if any member may have changed since. */
hs_ix hs_core_changed_member(const struct hs_core *c, uint64_t entry);
/* A node that is no member has left. */
struct hs_ask_member hs_core_member_with(const struct hs_core *c, const struct hs_node_id *id);
/* The key and the process of this node. */
struct hs_ask_item hs_core_own_item(const struct hs_core *c);

/* The last message or count that this node has published; all zeros if no tree has carried it. */
struct hs_ask_id hs_core_last_message(const struct hs_core *c, bool is_count);
/* The present incarnation of a message of this node. A stream can be renamed before it is sent. */
uint64_t hs_core_own_incarnation(const struct hs_core *c, const struct hs_ask_id *id);
/* Whether this node has delivered the message, or never will. */
bool hs_core_has_passed(const struct hs_core *c, const struct hs_ask_id *id);

/* These return the tree's peers that read asks, as a bit for each index. */
uint32_t hs_core_ask_peers(const struct hs_core *c);
/* Only the peers that get the message from this node, or may yet choose to. */
uint32_t hs_core_ask_children(const struct hs_core *c, const struct hs_ask_id *id);
struct hs_link hs_core_peer_link(const struct hs_core *c, uint32_t peer);
bool hs_core_link_is_up(const struct hs_core *c, struct hs_link l);

#endif

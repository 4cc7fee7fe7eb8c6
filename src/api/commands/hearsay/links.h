/* links.h - the fields about a node and its links, which HEARSAY LINKS and WHY share. */
#ifndef COMMANDS_LINKS_H
#define COMMANDS_LINKS_H

#include "report.h"

enum { LINK_PAIRS = 15 };

/* "ip:port@busport". Returns its length. */
size_t links_address(const struct hs_topo_node *n, char *buf, size_t cap);
/* One pair: milliseconds ago, or null for never. */
void links_put_ago(struct hs_resp_sink *out, const char *key, int64_t at_ms, int64_t now_ms);
/* Three pairs: the ID, the name and the address. */
void links_put_node(struct hs_resp_sink *out, const struct hs_topo_node *n);
/* LINK_PAIRS pairs. */
void links_put(struct hs_resp_sink *out, const struct hs_links *links, const struct hs_topo_node *n,
               int64_t now_ms, int64_t timeout_ms);
enum { LINK_TEST_PAIRS = 5 };
void links_put_test(struct hs_resp_sink *out, const struct hs_link_test *test);

#endif

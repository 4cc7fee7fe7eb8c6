/* catalog_edits.h - the edits that turn one catalog into the next. */
#ifndef HEARSAY_CATALOG_EDITS_H
#define HEARSAY_CATALOG_EDITS_H

#include "catalog_int.h"

struct edit {
    const char *service; /* not terminated; "" for an edit of the names */
    uint64_t digest, definition_digest;
    uint64_t service_tag_bits;
    struct hs_instance in;
    uint8_t service_n;
    bool is_added;
};

struct update {
    const struct hs_topo *before, *after;
    struct hs_catalog *catalog;
    bool has_names, has_failed;
    struct edit *edits;
    uint32_t edits_n, edits_max;
};

/* Appends the edits of the member at that index, in both topologies. */
void catalog_edit_member(struct update *u, uint32_t node);

/* catalog_alerts.c. Counts the alerts of the changed members again. False if out of memory. */
bool catalog_count_alerts(const struct update *u, struct hs_topo_changes changes);

#endif

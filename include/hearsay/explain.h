/* explain.h - the arithmetic of --explain. */
#ifndef HEARSAY_EXPLAIN_H
#define HEARSAY_EXPLAIN_H

#include "hearsay/conf.h"

/* The expected resident memory of a node, and the part that holds definitions, in bytes. */
double hs_conf_expected_bytes(const struct hs_conf *c, uint32_t nodes,
                              const struct hs_conf_workload *w);
/* The CPU time per second with which a node keeps the promise of recovery. */
double hs_conf_recovery_us(const struct hs_conf *c, uint32_t nodes,
                           const struct hs_conf_workload *w, double handshake_us);
double hs_conf_definitions_bytes(uint32_t nodes, const struct hs_conf_workload *w);
/* The estimate; and its warnings about ignored options and excessive loads. To standard output. */
void hs_conf_print_explain(const struct hs_conf *c, uint32_t nodes,
                           const struct hs_conf_workload *w);
void hs_conf_print_explain_warnings(const struct hs_conf *c, uint32_t nodes,
                                    const struct hs_conf_workload *w);

#endif

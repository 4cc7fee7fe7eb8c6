/* explain.h - the arithmetic of --explain, and the sheet that shows it as text or as JSON. */
#ifndef HEARSAY_EXPLAIN_H
#define HEARSAY_EXPLAIN_H

#include "hearsay/buffer.h"
#include "hearsay/conf.h"

enum hs_sheet_place { HS_SHEET_START, HS_SHEET_SECTION, HS_SHEET_WARNINGS };

/* Sections of figures, and then the warnings. Set only `is_json`. */
struct hs_sheet {
    bool is_json;
    enum hs_sheet_place place;
    struct hs_buffer out;
};

#define HS_SHEET_FORMAT(at) __attribute__((format(printf, at, (at) + 1)))

/* Begins an object of the JSON. The text shows nothing. */
void hs_sheet_section(struct hs_sheet *s, const char *key);
/* Only the JSON has these. Infinity becomes null. */
void hs_sheet_number(struct hs_sheet *s, const char *key, double value);
void hs_sheet_string(struct hs_sheet *s, const char *key, const char *value);
/* Only the text has this. */
void hs_sheet_prose(struct hs_sheet *s, const char *fmt, ...) HS_SHEET_FORMAT(2);
/* A number of the JSON, or a line of the text. */
void hs_sheet_figure(struct hs_sheet *s, const char *key, double value, const char *label,
                     const char *fmt, ...) HS_SHEET_FORMAT(5);
/* A paragraph of the text, or an element of the JSON's "warnings". No section may follow. */
void hs_sheet_warn(struct hs_sheet *s, const char *fmt, ...) HS_SHEET_FORMAT(2);
/* Writes the sheet to standard output, and frees it. False: out of memory. */
bool hs_sheet_print(struct hs_sheet *s);

/* The expected resident memory of a node, and the part that holds definitions, in bytes. */
double hs_conf_expected_bytes(const struct hs_conf *c, uint32_t nodes,
                              const struct hs_conf_workload *w);
double hs_conf_definitions_bytes(uint32_t nodes, const struct hs_conf_workload *w);
/* The CPU time per second that a node needs beyond its load, to keep the promise of recovery. */
double hs_conf_recovery_us(const struct hs_conf *c, uint32_t nodes, double handshake_us);
/* The load, and the command that measures its CPU time. */
void hs_conf_explain_load(struct hs_sheet *s, const struct hs_conf *c,
                          const struct hs_conf_result *r);
/* The estimate; and its warnings about ignored options and excessive loads. */
void hs_conf_explain(struct hs_sheet *s, const struct hs_conf *c, uint32_t nodes,
                     const struct hs_conf_workload *w);
void hs_conf_explain_warnings(struct hs_sheet *s, const struct hs_conf *c, uint32_t nodes,
                              const struct hs_conf_workload *w);

#endif

/* server_text.h - reads the text of replies to CLUSTER NODES, INFO and CONFIG GET.
 *
 * These functions do no I/O and allocate nothing. Every struct hs_arg points into the given text.
 */
#ifndef HEARSAY_SERVER_TEXT_H
#define HEARSAY_SERVER_TEXT_H

#include "hearsay/resp.h"
#include "hearsay/wire.h"

/* Removes the text up to the first separator from *rest, and returns it without the separator. */
struct hs_arg hs_text_cut(struct hs_arg *rest, char separator);
bool hs_text_is(struct hs_arg text, const char *word);
bool hs_text_starts(struct hs_arg text, const char *prefix);
bool hs_text_contains(struct hs_arg text, const char *part);
/* False unless the whole text is a decimal number of at most max. */
bool hs_text_number(struct hs_arg text, uint64_t max, uint64_t *out);
/* False unless the whole text is a node ID. */
bool hs_text_id(struct hs_arg text, struct hs_node_id *out);
/* The value of a key in a list such as "ip=10.0.0.2,port=6379"; empty if the key is missing. */
struct hs_arg hs_text_value(struct hs_arg list, char separator, const char *key);
/* The text of a bulk reply, without a last line that was cut off. Empty for other replies. */
struct hs_arg hs_text_lines(const struct hs_reply *reply);

/* Removes the next "name:value" line from *rest. False at the end. */
bool hs_info_next(struct hs_arg *rest, struct hs_arg *name, struct hs_arg *value);
/* Empty if the field is missing. */
struct hs_arg hs_info_find(struct hs_arg text, const char *name);
/* 0 if the field is missing. */
uint64_t hs_info_hash(struct hs_arg text, const char *name);
/* Whether the field is present, with another value. */
bool hs_info_differs(struct hs_arg text, const char *name, const char *value);

/* 0 unless the whole text is a decimal number below 10^12. */
int64_t hs_text_count(struct hs_arg text);
/* False, and *out is unchanged, unless the whole text is a decimal number from min to max. */
bool hs_text_integer(struct hs_arg text, int64_t min, int64_t max, int64_t *out);
/* Whether a field's name is the prefix and a number, as in "slave0". */
bool hs_info_is_item(struct hs_arg name, const char *prefix);

/* What INFO says about a server's program and process. A missing field is 0. */
struct hs_server_info {
    uint32_t redis_version; /* Valkey and hearsayd report a fixed number */
    uint32_t valkey_version;
    uint64_t release; /* hash of the product and its exact version */
    uint16_t port;    /* the plain port, if there is one */
    bool is_hearsayd, has_zone;
    uint64_t run; /* hs_hash() of run_id */
    int64_t pid;  /* in the server's own PID namespace */
    int64_t uptime_s, cpu_us;
    bool is_master, is_replica;
};

struct hs_server_info hs_info_server(const struct hs_reply *info);

/* A setting in a reply to CONFIG GET; empty if the setting is missing. */
struct hs_arg hs_setting_find(const struct hs_reply *settings, const char *name);

/* ID IP:PORT@CPORT[,HOSTNAME[,NAME=VALUE...]] FLAGS MASTER PING PONG EPOCH LINK [SLOTS...] */
struct hs_nodes_line {
    struct hs_node_id id, master;
    bool has_master, is_connected;
    uint16_t flags; /* HS_NODE_*; unknown flags are ignored */
    uint16_t port, cport;
    /* Empty if unknown, too long, or unsafe for logs and the resolver. ip may be a host name. */
    char ip[HS_IP_LEN], hostname[HS_HOSTNAME_MAX + 1];
    int64_t ping_sent_ms, pong_received_ms;
    uint64_t config_epoch;
    uint32_t slots_n;
    struct hs_arg slots; /* for hs_nodes_next_slots() */
};

/* Set rest to the text, and the other fields to zero. */
struct hs_nodes_reader {
    struct hs_arg rest;
    unsigned line_n;   /* number of the last line read, from 1 */
    const char *error; /* what is wrong with that line, or NULL */
};

enum hs_slots_kind { HS_SLOTS_OWNED, HS_SLOTS_MIGRATING, HS_SLOTS_IMPORTING };

struct hs_nodes_slots {
    enum hs_slots_kind kind;
    uint16_t first, last;
    struct hs_node_id peer; /* the other end of a migration */
};

/* Reads the next line. False at the end, and at an invalid line, which sets r->error. */
bool hs_nodes_next(struct hs_nodes_reader *r, struct hs_nodes_line *out);
/* Reads up to the line with the flag "myself". */
bool hs_nodes_self(struct hs_arg text, struct hs_nodes_line *out);
/* Removes the next item from line->slots. Skips bracketed items of an unknown form. */
bool hs_nodes_next_slots(struct hs_nodes_line *line, struct hs_nodes_slots *out);

#endif

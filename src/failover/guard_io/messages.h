/* messages.h - parses what servers and guards send, and formats what guards send.
 *
 * These functions use no connection and no state of the guard thread.
 */
#ifndef GUARD_IO_MESSAGES_H
#define GUARD_IO_MESSAGES_H

#include "hearsay/guard_io.h"
#include "hearsay/server_text.h"

struct address {
    char ip[HS_IP_LEN];
    uint16_t port;
};

/* ---- info.c ---- */
enum { GUARD_IO_REPLICAS_MAX = 16 }; /* of one master; further ones are ignored */
enum { GUARD_IO_REDIS_7 = 700 };     /* brought INFO with several sections, and functions */
struct info_extra {         /* what the guard thread needs of INFO, and the guard does not */
    int64_t ooms_n;         /* errorstat_OOM; -1: not reported */
    uint16_t port;          /* tcp_port; 0 if the section lacks it */
    uint32_t redis_version; /* 0 if the reply lacks it */
    const char *unreadable; /* the first field whose number cannot be read, or NULL */
    bool has_rdb_error, has_aof_error, has_rewrite_error;
    int64_t clock_ms;          /* server_time_usec; 0: not reported */
    bool evicts_only_expiring; /* maxmemory_policy is volatile-* */
    uint32_t replicas_n;
    struct address replicas[GUARD_IO_REPLICAS_MAX];
};
/* Updates *info with the sections of INFO that the reply has. If a number cannot be read, returns
 * false and leaves *info unchanged. */
bool guard_io_parse_info(const struct hs_reply *r, bool (*is_write)(struct hs_arg command),
                         struct hs_guard_info *info, struct info_extra *extra);

/* ---- guard_text.c: questions and answers between guards ---- */
enum { QUESTION_ARGS = 7 }; /* verb, asker, master, replica, and three of a pause */
/* Returns the length of the line. */
size_t guard_io_put_question(char line[HS_CHANNEL_TEXT_LEN], const struct hs_guard_question *q);
bool guard_io_get_question(const struct hs_arg *args, size_t args_n, struct hs_guard_question *q);
void guard_io_put_answer(char text[HS_CHANNEL_TEXT_LEN], const struct hs_guard_answer *a);
bool guard_io_get_answer(const char *text, size_t n, struct hs_guard_answer *a);
/* The words of a line. The last word may contain blanks. */
bool guard_io_split(const char *text, size_t n, struct hs_arg args[QUESTION_ARGS]);

#endif

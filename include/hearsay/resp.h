/* resp.h - RESP2 and RESP3 parsing and formatting. Depends on no other module.
 *
 * Servers get an incremental command parser, with the limits of Redis, and a reply writer. Clients
 * get a command writer and a reply reader.
 *
 * Threads: no state outside the structs.
 * Errors:  enum values.
 * Memory:  a parser allocates and frees its own buffer.
 */
#ifndef HEARSAY_RESP_H
#define HEARSAY_RESP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
    HS_RESP_INLINE_MAX = 64 * 1024,       /* Redis: PROTO_INLINE_MAX_SIZE */
    HS_RESP_ARGS_MAX = 1024 * 1024,       /* Redis: multibulk length */
    HS_RESP_BULK_MAX = 512 * 1024 * 1024, /* Redis: proto-max-bulk-len */
    HS_RESP_UNAUTH_ARGS_MAX = 10,         /* Redis: before AUTH */
    HS_RESP_UNAUTH_BULK_MAX = 16384,
    HS_RESP_QUERY_MAX = 1024 * 1024 * 1024, /* Redis: client-query-buffer-limit */
};

struct hs_arg {
    const char *p;
    size_t n;
};

enum hs_resp_err {
    HS_RESP_OK,   /* a whole command is in the parser */
    HS_RESP_MORE, /* more bytes are needed */
    HS_RESP_ERR_TOO_BIG_INLINE,
    HS_RESP_ERR_TOO_BIG_COUNT_STRING,
    HS_RESP_ERR_TOO_BIG_BULK_STRING,
    HS_RESP_ERR_MULTIBULK_LENGTH,
    HS_RESP_ERR_UNAUTH_MULTIBULK_LENGTH,
    HS_RESP_ERR_EXPECTED_DOLLAR, /* parser->got: the byte that came instead */
    HS_RESP_ERR_BULK_LENGTH,
    HS_RESP_ERR_UNAUTH_BULK_LENGTH,
    HS_RESP_ERR_UNBALANCED_QUOTES,
    HS_RESP_ERR_MEMORY,
    HS_RESP_ERR_QUERY_LIMIT,
};

struct hs_resp_parser {
    char *buf; /* input that has not been consumed yet */
    size_t len, cap;
    struct hs_arg *args; /* arguments of the command that hs_resp_next() found */
    size_t args_n, args_cap;
    /* progress: offsets into buf, cmd <= off <= scan <= len */
    size_t cmd;             /* where the command being read begins */
    size_t off;             /* next byte to be read */
    size_t scan;            /* no line ends between off and here */
    int64_t multibulk_left; /* arguments to come, 0 between commands */
    int64_t bulk_len;       /* length of the current argument; -1 until it is parsed */
    size_t given;           /* start of the last returned command */
    bool again;             /* hs_resp_put_back() was called; args is still valid */
    enum hs_resp_err err;   /* sticky error, or HS_RESP_OK */
    char got;
    size_t query_max; /* size limit of one command; the caller may lower it */
    bool limited;     /* not authenticated: the HS_RESP_UNAUTH_* limits apply */
};

void hs_resp_init(struct hs_resp_parser *p);
void hs_resp_fini(struct hs_resp_parser *p);
/* Appends bytes. False when out of memory or past HS_RESP_QUERY_MAX; nothing
 * was taken then. Arguments handed out before are no longer valid. */
bool hs_resp_feed(struct hs_resp_parser *p, const void *bytes, size_t n);
/* Parses the next command into args and args_n, which are valid until the next call. Skips empty
 * lines and arrays, as Redis does. HS_RESP_MORE frees the buffer if it is empty. Errors are sticky:
 * the caller must close the connection. */
enum hs_resp_err hs_resp_next(struct hs_resp_parser *p);
/* Makes hs_resp_next() return its last command again without reparsing, even after more input. */
void hs_resp_put_back(struct hs_resp_parser *p);
/* Frees or shrinks a mostly consumed buffer. The last command's arguments become invalid. */
void hs_resp_trim(struct hs_resp_parser *p);
/* Formats "Protocol error: ..." as Redis does. */
size_t hs_resp_err_text(const struct hs_resp_parser *p, enum hs_resp_err e, char *buf, size_t n);

/* Splits a string in place into NUL-terminated arguments, with the quoting rules of redis.conf.
 * Returns the number of arguments, or -1 for unbalanced quotes or more than `max` arguments. */
int hs_resp_split(char *line, struct hs_arg *args, int max);

/* ---- writing ---- */

struct hs_resp_sink {
    void (*put)(void *ctx, const void *p, size_t n);
    void *ctx;
    int proto; /* 2 or 3 */
};

void hs_resp_simple(struct hs_resp_sink *s, const char *text);
/* The text starts with the error code ("ERR ..."). CR and LF become spaces. */
void hs_resp_error(struct hs_resp_sink *s, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));
void hs_resp_int(struct hs_resp_sink *s, int64_t v);
void hs_resp_bulk(struct hs_resp_sink *s, const void *p, size_t n);
void hs_resp_bulk_str(struct hs_resp_sink *s, const char *text);
void hs_resp_verbatim(struct hs_resp_sink *s, const void *p, size_t n); /* "txt"; RESP2: bulk */
void hs_resp_null(struct hs_resp_sink *s);
void hs_resp_bool(struct hs_resp_sink *s, bool v);
void hs_resp_double(struct hs_resp_sink *s, double v);
void hs_resp_array(struct hs_resp_sink *s, size_t n);
void hs_resp_map(struct hs_resp_sink *s, size_t pairs); /* RESP2: array of 2n */
void hs_resp_set(struct hs_resp_sink *s, size_t n);
void hs_resp_push(struct hs_resp_sink *s, size_t n); /* RESP2: array */

/* ---- the client side (RESP2) ---- */

/* Writes a command as an array of bulk strings. */
void hs_resp_command(struct hs_resp_sink *s, const char *const *words, size_t words_n);

enum hs_reply_status {
    HS_REPLY_OK,      /* a reply is complete */
    HS_REPLY_MORE,    /* more bytes are needed */
    HS_REPLY_INVALID, /* not RESP2; final: close the connection */
};

enum hs_reply_type {
    HS_REPLY_SIMPLE = '+',
    HS_REPLY_ERROR = '-',
    HS_REPLY_INTEGER = ':',
    HS_REPLY_BULK = '$',
    HS_REPLY_ARRAY = '*',
    HS_REPLY_NIL = '_', /* "$-1" or "*-1" */
};

/* A view into the reader's buffer. The text is not NUL-terminated. */
struct hs_reply {
    enum hs_reply_type type;
    const char *text; /* the string or the digits; of an array, its encoded elements */
    size_t n;
    int64_t number; /* an integer's value, an array's element count, a bulk's full length */
    bool is_cut;    /* truncated to the reader's limit */
};

/* Finds the end of a reply without storing it. Zero it to begin. It validates every byte once
 * and needs no stack, because an array only adds to the number of values still expected. */
struct hs_reply_scan {
    uint64_t len;      /* bytes of the current reply so far */
    uint64_t values;   /* values that have not begun yet */
    uint64_t number;   /* magnitude of the number being read; then bulk bytes left */
    uint32_t line_len; /* bytes of the current line so far */
    uint8_t state;
    char type; /* first byte of the current value */
    bool is_negative;
};

/* Consumes bytes up to the end of one reply and stores their count in *used. After HS_REPLY_OK,
 * s->len is the reply's length, and the next call begins the next reply. Lines are limited to
 * HS_RESP_INLINE_MAX, bulks to HS_RESP_BULK_MAX, and open elements to INT32_MAX. */
enum hs_reply_status hs_reply_scan(struct hs_reply_scan *s, const char *p, size_t n, size_t *used);

/* Buffers the replies of one connection. The buffer grows with the bytes received, never with
 * an announced length, and never beyond max. */
struct hs_reply_reader {
    char *buf;
    size_t cap, max;
    size_t start, scanned, len; /* offsets into buf, in this order */
    struct hs_reply_scan scan;
    bool is_skipping; /* discarding the rest of a truncated reply */
};

/* max (at least 64) is the number of bytes kept of one reply. Allocates nothing yet. */
void hs_reply_init(struct hs_reply_reader *r, size_t max);
/* Frees the buffer. The reader is then ready for a new connection, with the same limit. */
void hs_reply_fini(struct hs_reply_reader *r);
/* Where to receive bytes, and how many fit (*n > 0). Call it only when hs_reply_next() has
 * returned HS_REPLY_MORE, or on a new reader. Invalidates earlier replies. NULL: out of memory. */
char *hs_reply_room(struct hs_reply_reader *r, size_t *n);
/* Reports that n bytes were written to the buffer from hs_reply_room(). */
void hs_reply_add(struct hs_reply_reader *r, size_t n);
/* The next reply, valid until hs_reply_room() or hs_reply_fini(). A reply longer than max is
 * returned with is_cut as soon as max bytes have arrived, and its remainder is discarded. */
enum hs_reply_status hs_reply_next(struct hs_reply_reader *r, struct hs_reply *out);
/* Removes the first element from *array. False if none is left, if the element was cut off, or
 * if *array is not an array. */
bool hs_reply_shift(struct hs_reply *array, struct hs_reply *element);
/* Whether the reply's text equals, or begins with, the given string. */
bool hs_reply_equals(const struct hs_reply *r, const char *text);
bool hs_reply_starts(const struct hs_reply *r, const char *prefix);

#endif

/* base.h - assertions, time, text, randomness, allocation, logging and child processes.
 *
 * Threads: any thread may log or assert. A struct hs_prng belongs to its caller.
 * Memory:  hs_alloc() is for start-up and for rare, bounded growth, never for hot paths.
 */
#ifndef HEARSAY_BASE_H
#define HEARSAY_BASE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/types.h>

/* HS_VERSION, followed by the commit in a build between releases: "1.2.3+4.g0a1b2c3d". */
extern const char hs_build_version[];

/* Active in release builds too. For broken invariants only: input from a peer, a file or the kernel
 * must never trigger an assertion. */
__attribute__((cold)) _Noreturn void hs_assert_fail(const char *cond, const char *file, int line,
                                                    const char *func);

#define HS_ASSERT(cond) ((cond) ? (void)0 : hs_assert_fail(#cond, __FILE__, __LINE__, __func__))

/* Distinct types keep the two clocks from being mixed. Intervals use the monotonic clock. The wall
 * clock is for wire fields and display. */
typedef struct {
    int64_t ms;
} hs_mono;

typedef struct {
    int64_t ms; /* since the Unix epoch */
} hs_wall;

static inline int64_t hs_mono_since(hs_mono now, hs_mono then)
{
    return now.ms - then.ms;
}

static inline int64_t hs_min(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

static inline int64_t hs_max(int64_t a, int64_t b)
{
    return a > b ? a : b;
}

/* Ascending order, for qsort(). */
static inline int hs_compare_int64(const void *left, const void *right)
{
    int64_t a = *(const int64_t *)left, b = *(const int64_t *)right;
    return (a > b) - (a < b);
}

/* Both clocks, sampled together once per batch of work. */
struct hs_now {
    hs_mono mono;
    hs_wall wall;
};

/* Reads both clocks. For I/O modules only: decision logic takes the time as an argument. */
struct hs_now hs_clock(void);
/* The monotonic clock, for measuring durations. */
int64_t hs_clock_ns(void);
/* The CPU time that this thread has used. */
int64_t hs_clock_cpu_ns(void);

enum { HS_WALL_TEXT_LEN = 32 };
/* "2026-12-20T17:09:36.567Z" */
void hs_wall_text(hs_wall at, char text[HS_WALL_TEXT_LEN]);

/* An index into a fixed-size table. */
typedef uint32_t hs_ix;
#define HS_NIL UINT32_MAX

/* The length of the UTF-8 character at s; 0 if it is invalid or longer than n bytes. */
size_t hs_utf8_len(const char *s, size_t n);

/* Whether each of the n bytes at s is an ASCII letter, a digit or one of `others`. Inline and
 * without libc, for the pure modules. */
static inline bool hs_is_made_of(const char *s, size_t n, const char *others)
{
    for (; n > 0; s++, n--) {
        bool fits =
            (*s >= '0' && *s <= '9') || (*s >= 'a' && *s <= 'z') || (*s >= 'A' && *s <= 'Z');
        for (const char *other = others; !fits && *other != '\0'; other++)
            fits = *other == *s;
        if (!fits)
            return false;
    }
    return true;
}

/* ---- Escaping untrusted text. These functions are pure. ---- */

/* The length of the character at s, or 0 if a terminal or a log must not show it: invalid UTF-8,
 * a control character, a line separator, or an override of the writing direction. */
size_t hs_printable_len(const char *s, size_t n);
bool hs_is_printable(const char *s, size_t n);
/* Replaces each byte of an unprintable character with '?'. */
void hs_make_printable(char *text);

enum { HS_JSON_CHAR_MAX = 6 }; /* the longest form of one character */
/* Writes the character at s as it stands inside a JSON string, and returns the bytes written.
 * *taken is its length at s; n > 0. Only invalid UTF-8 changes: each byte becomes U+FFFD. With
 * in_html, '<', '>' and '&' are escaped too, so that the string cannot end a <script> element. */
size_t hs_json_char(const char *s, size_t n, bool in_html, char out[HS_JSON_CHAR_MAX],
                    size_t *taken);
/* Writes a JSON string, with its quotes. */
void hs_json_print(FILE *f, const char *s, size_t n);

/* %XX, as in event lines and URLs. Both write a terminated string, as much as fits into size > 0
 * bytes, and return its length. The decoder leaves a '%' without two hex digits as it is. */
size_t hs_percent_encode(const char *text, char *out, size_t size);
size_t hs_percent_decode(const char *s, size_t n, char *out, size_t size);

/* Writes 2 * n lower-case hexadecimal digits, without a NUL. */
void hs_hex_encode(const uint8_t *bytes, size_t n, char *out);

/* Writes the reason for a refusal into the caller's text, and returns false. */
bool hs_refuse(char *why, size_t why_n, const char *fmt, ...) __attribute__((format(printf, 3, 4)));

/* ---- Parsing user input. All functions before hs_password_read() are pure. ---- */

/* Whether the n bytes at s are decimal digits, at least one, with a value of at most `max`. */
bool hs_number_parse(const char *s, size_t n, uint64_t max, uint64_t *out);
/* The same for the leading digits of a terminated text, which it removes. On false, *out is 0. */
bool hs_number_shift(const char **text, int64_t max, int64_t *out);

enum { HS_US_PER_MS = 1000, HS_US_PER_S = 1000000 };

/* A duration in microseconds: one or more numbers with a unit, as in 500ms, 1.5h, 1h30m or "2 min".
 * A whole number without a unit is multiplied by bare_us, or is invalid if bare_us is 0. */
bool hs_duration_parse(const char *text, int64_t bare_us, int64_t *us);

enum {
    HS_ENDPOINT_HOST_LEN = 256,
    HS_PASSWORD_LEN = 4096,
    HS_ENDPOINT_TEXT_LEN = HS_ENDPOINT_HOST_LEN + 8
};

enum { HS_BUS_PORT_OFFSET = 10000 }; /* from a client port to its default bus port */

/* A server's address. */
struct hs_endpoint {
    char host[HS_ENDPOINT_HOST_LEN]; /* a name or a numeric address, without brackets */
    uint16_t port, bus_port;         /* bus_port is 0 unless the text has one */
    bool has_port;                   /* false: port is the default */
    bool is_ambiguous; /* read as an IPv6 address, but its last group looks like a port */
    bool uses_tls;     /* rediss:// */
    char user[HS_ENDPOINT_HOST_LEN], password[HS_PASSWORD_LEN]; /* from a URL, or "" */
};

/* Removes the first address from a list that blanks or commas separate, and leaves *list at the
 * next address or at the end. The forms are HOST, HOST:PORT, HOST PORT, [IPV6], [IPV6]:PORT,
 * IP:PORT@BUS and redis[s]://[[USER:]PASSWORD@]HOST[:PORT]. default_port 0 requires a port. Returns
 * NULL, or a static error message that does not quote the input. */
const char *hs_endpoint_shift(const char **list, uint16_t default_port, struct hs_endpoint *out);
/* Like hs_endpoint_shift(), for a text that must hold exactly one address. */
const char *hs_endpoint_parse(const char *text, uint16_t default_port, struct hs_endpoint *out);
/* HOST:PORT, or [IPV6]:PORT. */
void hs_endpoint_text(const char *host, uint16_t port, char out[HS_ENDPOINT_TEXT_LEN]);
/* Whether the n bytes at s are a port from 1 to 65535. */
bool hs_port_parse(const char *s, size_t n, uint16_t *port);

/* Copies a text with "***" in place of secret keys and of credentials in addresses. Valid or not,
 * every address passes through here before it is printed. Returns out. */
const char *hs_redact(const char *text, char *out, size_t size);

/* The password in a file's decoded text: its only line, without the line end.
 * Returns NULL, or the cause. */
const char *hs_password_parse(const char *s, size_t n, char out[HS_PASSWORD_LEN]);
/* Reads the file and applies hs_password_parse(). */
const char *hs_password_read(const char *path, char out[HS_PASSWORD_LEN]);

/* Returns a copy of main()'s arguments, and hides keys and URLs' credentials in the process list.
 * Call it first, and use only the copy. */
char **hs_arguments_copy(int argc, char **argv);
/* Hides an argument of that copy in the process list, from `secret` to the argument's end. Does
 * nothing for any other pointer. */
void hs_arguments_hide(const char *secret);

/* 64-bit FNV-1a. Files and messages contain such hashes, so the function must not change. */
static inline uint64_t hs_hash(const void *p, size_t n)
{
    uint64_t h = UINT64_C(0xcbf29ce484222325);
    for (size_t i = 0; i < n; i++)
        h = (h ^ ((const uint8_t *)p)[i]) * UINT64_C(0x100000001b3);
    return h;
}

/* A seeded generator (xoshiro256**): same seed, same sequence, everywhere. */
struct hs_prng {
    uint64_t s[4];
};

void hs_prng_seed(struct hs_prng *r, uint64_t seed);
uint64_t hs_prng_next(struct hs_prng *r);
/* Uniform in [0, bound); bound > 0. */
uint32_t hs_prng_below(struct hs_prng *r, uint32_t bound);

/* Writes n hexadecimal digits from the kernel's generator, without a NUL. False if that fails. */
bool hs_hex_random(char *out, size_t n);

/* Returns zeroed, 64-byte aligned memory, or NULL. Large blocks are committed on first use.
 * hs_free(NULL) is allowed. */
void *hs_alloc(size_t n);
/* Like hs_alloc(), but the bytes are not zeroed. For buffers that are filled at once. */
void *hs_alloc_raw(size_t n);
/* For numerous or short-lived objects: not zeroed, without a header, and aligned only as malloc()
 * does. Any thread may pass the block, or NULL, to hs_free_plain(). */
void *hs_alloc_plain(size_t n);
void hs_free_plain(void *p);
/* Like hs_alloc(), but maps whole pages, which take no RAM until they are touched. For sparse
 * tables and temporary buffers. Costs system calls. */
void *hs_reserve(size_t n);
/* Like hs_reserve(), but a part is writable only after hs_commit(). Strict overcommit charges only
 * those parts, and hs_commit() returns false if the kernel refuses. */
void *hs_reserve_uncommitted(size_t n);
bool hs_commit(void *p, size_t n);
void hs_free(void *p);
/* Refuses huge pages, and commits the heap on demand. Call before the first allocation. */
void hs_limit_heap_pages(void);
void hs_limit_thread_stacks(void);
/* Discards n bytes of an allocation: the whole pages among them return to the kernel. */
void hs_forget(void *p, size_t n);
/* Returns this thread's free heap memory to the kernel. Can take half a millisecond. */
void hs_forget_freed(void);
/* Makes the whole pages among n bytes resident, which is cheaper than a page fault for each. Keeps
 * their contents. Does nothing before Linux 5.14. */
void hs_prefault(void *p, size_t n);

/* buckets[i] counts the values in (2^(i-1), 2^i], and the last bucket also counts all larger
 * values. Not thread-safe: other threads read a copy. */
enum { HS_HISTOGRAM_BUCKETS = 36 };

struct hs_histogram {
    uint64_t buckets[HS_HISTOGRAM_BUCKETS];
    uint64_t sum;
};

static inline void hs_histogram_add(struct hs_histogram *h, uint64_t v)
{
    uint32_t i = v <= 1 ? 0 : 64 - (uint32_t)__builtin_clzll(v - 1);
    h->buckets[i < HS_HISTOGRAM_BUCKETS ? i : HS_HISTOGRAM_BUCKETS - 1]++;
    h->sum += v;
}

enum hs_log_level { HS_LOG_DEBUG, HS_LOG_VERBOSE, HS_LOG_NOTICE, HS_LOG_WARNING, HS_LOG_NOTHING };

enum hs_log_format { HS_LOG_PLAIN, HS_LOG_LOGFMT, HS_LOG_JSON };

/* A field of a logfmt or JSON line. Values may be untrusted, and are truncated to 64 bytes. */
struct hs_log_field {
    const char *key, *value;
};

/* Includes the newline. Longer lines are truncated. */
enum { HS_LOG_LINE_MAX = 1024 };

/* Logs one line, by default in the Redis format (pid:role time level-sign text). An unprintable
 * character becomes '?', or an escape in JSON. */
void hs_log(enum hs_log_level level, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
void hs_log_with(enum hs_log_level level, const struct hs_log_field *fields, uint32_t fields_n,
                 const char *fmt, ...) __attribute__((format(printf, 4, 5)));
void hs_log_set_format(enum hs_log_format format);
void hs_log_set_level(enum hs_log_level level);
enum hs_log_level hs_log_get_level(void);
/* Appends the log to a file, or to standard output for "". Call before other threads log. Returns
 * 0, or a negative errno with the destination unchanged. */
int hs_log_open(const char *path);
/* Starts the log thread, so that logging never blocks on a disk or a terminal. If the output
 * stalls, lines are dropped and counted. Call before other threads log. Returns 0 or -errno. */
int hs_log_start(void);
/* Asks the log thread to reopen the file after a rotation. A failure is logged. */
void hs_log_reopen(void);
/* Waits, with a timeout, until the queued lines are written. Safe in a signal handler. */
void hs_log_flush(void);
/* The number of lines dropped because the queue was full. */
uint64_t hs_log_lost(void);
/* The errno of the last write to the log; 0 if that write has succeeded, and EAGAIN while a write
 * has been blocked for seconds. */
int hs_log_error(void);
/* Also sends every line to syslog. Call once, before other threads log. Returns 0 or -errno. If
 * only the syslog daemon is missing, lines are still sent, in case it starts later. */
int hs_log_syslog(const char *ident, int facility);
/* The role letter of the line prefix: 'M' master, 'S' replica. */
void hs_log_set_role(char role);

/* Starts the program at the path argv[0] without a shell. Returns 0 or a negative errno. The child
 * gets its own process group, default signal handling, no inherited descriptors, and only PATH in
 * its environment. Its standard streams are /dev/null, but output goes to `out` unless -1. */
int hs_spawn(pid_t *pid, int out, const char *const argv[]);

/* Whether a numeric address is "0.0.0.0" or "::" in any spelling. The empty text counts too. */
bool hs_address_is_wildcard(const char *ip);

struct sockaddr_in6;
/* Parses a numeric IPv4 or IPv6 address, with an optional scope (fe80::1%eth0). Returns the length
 * of the socket address, or 0 if the text is invalid. */
uint32_t hs_socket_address(const char *ip, uint16_t port, struct sockaddr_in6 *out);

struct hs_listening {
    const char *ip;
    uint16_t port;
    int backlog;        /* of a TCP socket */
    bool is_datagram;   /* UDP instead of TCP */
    bool is_dual_stack; /* "::" also takes IPv4, if the host's settings say so */
};

/* Opens a blocking socket that is bound, and listens if it is for TCP. Or a negative errno. */
int hs_socket_listen(const struct hs_listening *l);
/* Returns 0 or a negative errno. */
int hs_socket_unblock(int fd);
/* Sets an option whose value is an int. On false, errno has the cause. */
bool hs_socket_set(int fd, int level, int option, int value);

enum {
    HS_SOCKET_BUFFER_BYTES = 128 * 1024, /* 1 Gbit/s at a round trip of 1 ms */
    HS_SOCKET_SEND_BYTES = HS_SOCKET_BUFFER_BYTES + 64 * 1024, /* the last segment can exceed it */
};
/* Limits the unsent bytes of an accepted TCP socket to that size, and the receive buffer too if the
 * peer is near. Leaves other sockets alone. */
void hs_socket_limit_client(int fd);
/* Lets the socket take `bytes` of output, as far as the kernel allows. Never shrinks the buffer. */
void hs_socket_widen_output(int fd, int bytes);
/* Makes connections start from a stable IPv6 address, also where temporary ones are preferred. */
void hs_socket_avoid_temporary(int fd, int family);
/* TCP segments of this size fit every IPv6 link, and every common tunnel. */
enum { HS_SMALL_SEGMENT = 1220 };
/* Writes the source address that the routing table chooses for `peer`. Returns false if there is
 * no route. */
bool hs_address_towards(const char *peer, char ip[46]);
/* Whether this host owns the address now. */
bool hs_address_is_local(const char *ip);

#endif

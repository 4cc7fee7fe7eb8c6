/* base.h - the floor every module but wire and resp stands on: assertions, time,
 * randomness, memory at start, the log, programs of others.
 *
 * Threads: hs_log() and hs_assert_fail() may be called from any thread. A
 *          struct hs_prng belongs to its caller.
 * Memory:  hs_alloc() is for start-up and for bounded, rare growth. Hot paths
 *          use what was sized at start.
 */
#ifndef HEARSAY_BASE_H
#define HEARSAY_BASE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/types.h>

/* Always compiled in, release builds too. For broken invariants only: input
 * from a peer, a file or the kernel must never be able to reach one. */
__attribute__((cold)) _Noreturn void hs_assert_fail(const char *cond, const char *file, int line,
                                                    const char *func);

#define HS_ASSERT(cond) ((cond) ? (void)0 : hs_assert_fail(#cond, __FILE__, __LINE__, __func__))

/* Two clocks, two types, so that they cannot be mixed by accident. Intervals
 * are measured on mono; wall only ever goes into a wire field or a text. */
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

/* Both clocks, sampled together once per batch of work. */
struct hs_now {
    hs_mono mono;
    hs_wall wall;
};

/* Both clocks now. Only for modules that face the kernel: what decides something
 * is given its time as an argument. */
struct hs_now hs_clock(void);
/* The monotonic one in ns, to measure how long something took. */
int64_t hs_clock_ns(void);
/* What this thread has cost so far: the time in which others had the core is not in it. */
int64_t hs_clock_cpu_ns(void);

enum { HS_WALL_TEXT_LEN = 32 };
/* "2026-12-20T17:09:36.567Z" */
void hs_wall_text(hs_wall at, char text[HS_WALL_TEXT_LEN]);

/* A place in a table that was sized once, at start. */
typedef uint32_t hs_ix;
#define HS_NIL UINT32_MAX

/* How long the UTF-8 character at s is; 0 if it is none or n bytes cut it short. */
size_t hs_utf8_len(const char *s, size_t n);

/* ---- Text that a user or a server chose. These functions are pure. ---- */

/* The length of the character at s, or 0 if a terminal or a log must not show it: invalid UTF-8,
 * a control character, a line separator, or an override of the writing direction. */
size_t hs_printable_len(const char *s, size_t n);
/* Replaces each byte of such characters with '?'. */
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

/* ---- Input as people type it. All but hs_password_read() are pure. ---- */

enum { HS_US_PER_MS = 1000, HS_US_PER_S = 1000000 };

/* A duration in microseconds: one or more numbers with a unit, as in 500ms, 1.5h, 1h30m or
 * "2 min". A whole number without a unit counts in bare_us, or is invalid if that is 0. */
bool hs_duration_parse(const char *text, int64_t bare_us, int64_t *us);

enum {
    HS_ENDPOINT_HOST_LEN = 256,
    HS_PASSWORD_LEN = 4096,
    HS_ENDPOINT_TEXT_LEN = HS_ENDPOINT_HOST_LEN + 8
};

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
 * IP:PORT@BUS and redis[s]://[[USER:]PASSWORD@]HOST[:PORT]. default_port 0 requires a port.
 * Returns NULL, or the cause as a constant sentence that quotes nothing. */
const char *hs_endpoint_shift(const char **list, uint16_t default_port, struct hs_endpoint *out);
/* The same for a text that must hold exactly one address. */
const char *hs_endpoint_parse(const char *text, uint16_t default_port, struct hs_endpoint *out);
/* HOST:PORT, or [IPV6]:PORT. */
void hs_endpoint_text(const char *host, uint16_t port, char out[HS_ENDPOINT_TEXT_LEN]);
/* Whether the n bytes at s are a port from 1 to 65535. */
bool hs_port_parse(const char *s, size_t n, uint16_t *port);

/* Copies a text that may quote addresses, with "***" in place of their credentials. Valid or not,
 * every address passes through here before it is printed. Returns out. */
const char *hs_redact(const char *text, char *out, size_t size);

/* The password in a file's content: its only line, without a byte-order mark and the line end.
 * Returns NULL, or the cause. */
const char *hs_password_parse(const char *s, size_t n, char out[HS_PASSWORD_LEN]);
/* The same from a file. */
const char *hs_password_read(const char *path, char out[HS_PASSWORD_LEN]);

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

/* Zeroed memory, 64-byte aligned, lazily backed by the kernel for large n.
 * NULL when there is none. hs_free(NULL) is fine. */
void *hs_alloc(size_t n);
/* The same for a table that is mostly never used, and for what a thread needs now and then: of
 * whole pages, which are there once they are touched, until it is freed. Costs system calls. */
void *hs_reserve(size_t n);
void hs_free(void *p);
/* Nobody needs what is in these n bytes of such memory: whole pages among them go back to the
 * kernel until they are touched again. */
void hs_forget(void *p, size_t n);
/* So does what this thread's heap has free. Some microseconds: for now and then. */
void hs_forget_freed(void);
/* Asks for huge pages in a part of hs_reserve() that is about to be filled. */
void hs_prefer_huge_pages(void *p, size_t n);

/* How values are distributed, by powers of two: buckets[i] counts what is at
 * most 2^i and more than 2^(i-1), the last one all above. To add one costs a few
 * instructions; a reader on another thread is handed a copy. */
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

/* What a line is about, for the formats that machines read; a plain line has it
 * in its text. Keys are ours, values may be anybody's and are cut at 64 bytes. */
struct hs_log_field {
    const char *key, *value;
};

/* With its newline; a longer line is cut. */
enum { HS_LOG_LINE_MAX = 1024 };

/* One line, whole. Its form is the stock server's (pid:role time level-sign text) unless
 * another is set. A character that is not printable becomes '?', or an escape in JSON. */
void hs_log(enum hs_log_level level, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
void hs_log_with(enum hs_log_level level, const struct hs_log_field *fields, uint32_t fields_n,
                 const char *fmt, ...) __attribute__((format(printf, 4, 5)));
void hs_log_set_format(enum hs_log_format format);
void hs_log_set_level(enum hs_log_level level);
enum hs_log_level hs_log_get_level(void);
/* Sends the log to a file (appending), to standard output for "". 0, or a negative errno and
 * the old destination stays. Before other threads log. */
int hs_log_open(const char *path);
/* From now on a thread of its own writes the log, until the process ends, and nobody else waits
 * for a disk or a terminal: when these hang for long, lines are lost, and the log says how
 * many. Before other threads log. 0, or a negative errno. */
int hs_log_start(void);
/* After a rotation: that thread opens the same path again, or says why it cannot. */
void hs_log_reopen(void);
/* Waits, but not for ever, until what was logged so far is written. In a signal handler, too. */
void hs_log_flush(void);
/* Lines so far for which there was no room. */
uint64_t hs_log_lost(void);
/* Sends every line to syslog as well, from now on; once, before other threads
 * log. 0, or a negative errno if nobody listens there: lines are sent all the
 * same, for a syslog daemon that comes later, unless there is no socket at all. */
int hs_log_syslog(const char *ident, int facility);
/* The role letter of the line prefix: 'M' master, 'S' replica. */
void hs_log_set_role(char role);

/* Starts argv[0], a path, without a shell: 0, or a negative errno. The process has a
 * group of its own, no signal blocked or ignored, no descriptor of ours, PATH as its only
 * variable, and /dev/null for its standard streams; `out`, if it is not -1, takes what
 * it prints. */
int hs_spawn(pid_t *pid, int out, const char *const argv[]);

/* Runs task(arg) on a thread of its own, which nobody waits for. 0, or a negative errno. */
int hs_thread_begin(const char *name, void (*task)(void *arg), void *arg);

struct sockaddr_in6;
/* A numeric address of either family, also of one interface (fe80::1%eth0). Its length, or 0 if
 * the text is none. */
uint32_t hs_socket_address(const char *ip, uint16_t port, struct sockaddr_in6 *out);

#endif

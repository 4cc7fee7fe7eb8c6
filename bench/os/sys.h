/* sys.h - the tool's use of the operating system: clocks, signals, addresses, streams and /proc. */
#ifndef HEARSAY_BENCH_SYS_H
#define HEARSAY_BENCH_SYS_H

#include <netinet/in.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/epoll.h>
#include <sys/types.h>
#include <sys/uio.h>

#include "hearsay/wire.h"

/* ---- sys.c ---- */

#define NS_PER_MS INT64_C(1000000)

int64_t mono_ns(void);
void sleep_ms(uint32_t ms);
/* Like epoll_wait(), with a timeout that is finer than a millisecond. */
int epoll_wait_for(int epoll_fd, struct epoll_event *events, int events_max,
                   struct timespec timeout);
/* Prints why the benchmark cannot run, and returns its exit status, 2. */
int refuse(const char *fmt, ...) __attribute__((format(printf, 1, 2)));

/* Set by SIGINT, SIGTERM and SIGHUP once interrupt_catch() was called. */
extern atomic_bool is_interrupted;
void interrupt_catch(void);
/* Ends the process with the signal that was caught, if there was one. */
void interrupt_raise(void);

union address {
    struct sockaddr any;
    struct sockaddr_in v4;
    struct sockaddr_in6 v6;
};

socklen_t address_len(const union address *a);
union address address_with_port(const union address *a, uint32_t port);
const char *address_ip(const union address *a, char text[HS_IP_LEN]);
bool address_is_ipv4_loopback(const union address *a);

/* ---- stream.c: a non-blocking socket, with or without TLS ---- */

enum { RECV_MAX = 256 << 10 }; /* bytes of one read */

struct ssl_ctx_st;
struct ssl_st;
struct hs_keyring;
struct hs_tls_session;

struct stream {
    int fd;
    struct ssl_st *ssl;                 /* NULL: plain text */
    struct hs_tls_session *key_session; /* with a shared key, what the handshake records */
};

bool stream_start_tls(struct stream *s, struct ssl_ctx_st *tls, bool is_server);
bool stream_start_keyed(struct stream *s, struct hs_keyring *keyring, bool is_server);
/* Continues the TLS handshake. Returns 0 when it is complete or the stream is plain, -1 if it
 * failed, and otherwise the epoll event to wait for. */
int stream_handshake(struct stream *s);
/* Both return a byte count or a negative errno, which is -EAGAIN if the socket is not ready.
 * A read returns 0 at the end of the stream, and needs room for at least 16 KiB. After -EAGAIN,
 * the next write must offer at least as many bytes again. */
ssize_t stream_read(struct stream *s, void *buf, size_t n);
ssize_t stream_write(struct stream *s, struct iovec *iov, size_t iov_n);
/* The reason for a result of 0 or less. */
const char *stream_error(ssize_t result);
void stream_close(struct stream *s);

/* ---- proc.c ---- */

struct usage {
    double cpu_s, user_s, system_s;
    double owner_s; /* of hearsayd's owner thread; 0 if unknown */
    uint64_t rss_kb, peak_kb;
};

pid_t proc_listening_on(uint32_t port); /* 0 if no such process is visible */
bool proc_usage(pid_t pid, struct usage *u);
double proc_own_cpu_s(void);
double proc_busy_s(void); /* of all cores, since boot */
/* How long the tool and a hearsayd, which may be 0, have waited for a core. */
double proc_waited_s(pid_t target);
/* Descriptors allowed after raising the limit as far as it goes. */
uint64_t proc_raise_files(uint64_t wanted);
uint64_t proc_files_of(pid_t pid); /* allowed to another process; 0 if that is not known */
void proc_cpu_model(char *buf, size_t n);
void proc_machine(char *buf, size_t n);

#endif

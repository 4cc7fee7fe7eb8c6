/* process.h - finds a server's process in /proc, and sees its exit begin.
 *
 * Nothing here needs a capability, the server's user or ptrace access, which the sandbox denies.
 *
 * A server reports only the PID of its own namespace, so the agent recognizes the process by its
 * CPU time.
 */
#ifndef HEARSAY_AGENT_PROCESS_H
#define HEARSAY_AGENT_PROCESS_H

#include "hearsay/base.h"

enum { SUSPECTS_MAX = 256, PROCESS_THREADS = 2 };

/* A server knows only its PID in its own namespace, and every container has a PID 1. */
struct suspects {
    struct {
        pid_t pid;
        int64_t cpu_us;
    } v[SUSPECTS_MAX];
    uint32_t n;
};

/* The visible processes that have this PID in their own namespace, with their CPU time. */
void process_suspects(int64_t own_pid, struct suspects *out);
/* The only suspect whose CPU time has passed cpu_us since it was listed; 0 otherwise. */
pid_t process_identify(const struct suspects *s, int64_t cpu_us);
/* Whether the process is in the caller's network namespace. False if /proc does not tell. */
bool process_compare_network(pid_t pid, bool *is_shared);

struct process {
    int dir;                      /* /proc/PID, which never comes to mean another process */
    int threads[PROCESS_THREADS]; /* pidfds, or -1 */
};

/* False if the process is gone. */
bool process_open(struct process *p, pid_t pid);
void process_close(struct process *p);
/* Reopens `threads`. True: one of them becomes readable as soon as the process begins to exit.
 * False: the caller must poll, because Linux is older than 6.9 or there are too few threads. */
bool process_subscribe(struct process *p);
/* Whether every thread has entered the kernel's exit path, from which none returns. */
bool process_is_exiting(const struct process *p);

/* Whether the kernel is writing the process's core dump. The process runs no code after that. */
bool process_is_dumping(const struct process *p);

#endif

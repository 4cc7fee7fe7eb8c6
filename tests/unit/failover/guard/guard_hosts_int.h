/* guard_hosts_int.h - what the files of the simulated hosts share. */
#ifndef GUARD_HOSTS_INT_H
#define GUARD_HOSTS_INT_H

#include "guard_hosts.h"

#include <string.h>

enum kind {
    /* These wait while the host's hearsayd stalls, and are lost if it restarts. */
    TIMER,
    POLL,
    REQUEST,
    REPLY,
    ASKED,
    TOLD, /* an event for the guard */
    WRITTEN,
    /* These happen in the servers. */
    COMMAND,
    ELECTION,
    SOCKETS_CLOSE,
    CRON,
};

struct item {
    enum kind kind;
    int host, peer; /* peer: a host, a server or a disk */
    uint32_t life;
    union {
        struct hs_lease_request request;
        struct hs_lease_reply reply;
        struct hs_guard_action action;
        struct {
            struct hs_guard_event event;
            struct hs_guard_info info;
            struct hs_guard_question question;
            struct hs_guard_answer answer;
        };
    };
};

/* guard_hosts.c */
struct item *hosts_push(struct hosts *w, enum kind kind, int host, int peer, int64_t after_ms);
/* A message between two hearsayd processes. If it is lost, the result is a scratch item. */
struct item *hosts_send(struct hosts *w, enum kind kind, int from, int to);
int64_t hosts_delay(struct hosts *w);
bool hosts_reach(const struct hosts *w, int a, int b);
hs_mono hosts_clock(const struct hosts *w, int host);
int64_t hosts_true_ms(const struct hosts *w, int host, int64_t ms);
void hosts_wake(struct hosts *w, int host, hs_mono at);
struct hs_node_id hosts_id(char letter, int number); /* 'a': a server, 'f': a hearsayd */
int hosts_number(const struct hs_node_id *id);
void hosts_breach(struct hosts *w, const char *what, int server);
void hosts_trace(const struct hosts *w, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* guard_hosts_agents.c */
void hosts_agent_start(struct hosts *w, int host);
void hosts_agent_step(struct hosts *w, int host, const struct hs_lease_event *e);
void hosts_agent_resume(struct hosts *w, int host);
void hosts_agent_observe(struct hosts *w, int host);
void hosts_save(struct hosts *w, int host);
void hosts_written(struct hosts *w, int host, int disk);
void hosts_restore(struct hosts *w, int host);

/* guard_hosts_guards.c */
void hosts_guard_start(struct hosts *w, int host);
void hosts_guard_step(struct hosts *w, int host, const struct hs_guard_event *e);
void hosts_guard_poll(struct hosts *w, int host);
void hosts_guard_asked(struct hosts *w, struct item *it);
void hosts_guard_told(struct hosts *w, struct item *it);
/* An event about a server, in the order of that connection. */
struct item *hosts_tell(struct hosts *w, int host, int server, enum hs_guard_event_type type);

/* guard_hosts_servers.c */
void hosts_advance(struct hosts *w, int64_t to);
bool hosts_takes_writes(const struct hosts *w, int server);
/* Whether the host fails to connect to the bus ports of most masters. */
bool hosts_is_cut_off(const struct hosts *w, int host);
void hosts_check(struct hosts *w);
void hosts_command(struct hosts *w, const struct item *it);
void hosts_election(struct hosts *w, int replica);
void hosts_sockets_close(struct hosts *w, int server);
void hosts_cron(struct hosts *w);

#endif

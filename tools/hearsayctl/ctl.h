/* ctl.h - the command line, connections, and the commands of hearsayctl.
 *
 * Errors: a function that cannot continue calls die(). Commands return the exit status. */
#ifndef HEARSAYCTL_CTL_H
#define HEARSAYCTL_CTL_H

#include "output.h"

#include "hearsay/client.h"

enum { ENTRIES_MAX = 16, FILTERS_MAX = 32 };

/* An address of the node to ask. */
struct entry_point {
    char host[HS_ENDPOINT_HOST_LEN];
    uint16_t port;
};

struct options {
    struct hs_remote_conf remote;            /* without host and port */
    struct entry_point entries[ENTRIES_MAX]; /* the first that accepts a connection is used */
    uint32_t entries_n;
    struct hs_remote_tls_conf tls;
    const char *user, *password;
    const char *node, *to;         /* the NODE argument, and --to */
    const char *tags[FILTERS_MAX]; /* each --tag */
    uint32_t tags_n;
    const char *state, *except, *expect, *release, *problem, *member, *zone;
    bool use_tls, all, yes, force, follow, watch, summary, replies;
    int64_t replicas, nodes, last, wait_ms, interval_ms;
    bool has_interval, has_timeout; /* on the command line */
    const struct command *command;
    char **args; /* the words after the command */
    int args_n;
    int program_n; /* how many of those words follow a -- */
};

/* options.c. Exits after --help, --version or a usage error. */
void options_parse(struct options *o, int argc, char **argv);

/* The options -h, -p and -s of this call, each with a final blank, for a command that is advised.
 */
const char *options_connection(void);

#define ADDRESS_FILE "/etc/hearsay/address"

/* entry.c. Sets the entries, and the credentials and TLS that a URL implies. hosts is NULL and
 * port is 0 if the command line has none. */
void entry_choose(struct options *o, const char *hosts, uint16_t port);
/* "HOST PORT" as one text if the second word is a port, otherwise NULL. */
const char *entry_join_port(const char *host, const char *word, char out[HS_PASSWORD_LEN]);

/* commands.c */
struct command {
    const char *name, *arguments;
    const char *options; /* the letters of the options that apply only to some commands */
    int args_min, args_max;
    enum exit_status (*run)(const struct options *o);
    const char *summary, *details, *example;
};

extern const struct command commands[];
extern const size_t commands_n;
/* Ends the program if there is no such command, or if name is NULL. */
const struct command *command_find(const char *name);

/* watch.c. Returns once per interval, each time in a new process that then runs the command. */
void watch_repeat(const struct options *o);

/* duration.c. A bare number means seconds. Returns milliseconds, or -1 if invalid. */
int64_t duration_parse(const char *text);
/* "850 ms", "12.3 s", "5 min", "2 h 10 min". Valid until the next call. */
const char *duration_text(int64_t ms);

/* help.c */
void help_print(void);
void help_print_command(const struct command *c);

/* server.c */
enum { ADDRESS_LEN = 272 };

struct server {
    struct hs_remote remote;
    char address[ADDRESS_LEN];
    bool has_answered; /* on this connection */
};

/* Connects and authenticates. host NULL: the node named on the command line. */
void server_open(struct server *s, const struct options *o, const char *host, uint16_t port);
/* The same for the node named on the command line, with server_identify(). */
void server_open_hearsayd(struct server *s, const struct options *o);
/* Ends the program unless the peer is a hearsayd. It must precede each command that Redis would
 * also execute, because the default port is Redis's. 0, or a negative errno. */
int server_identify(struct server *s);
/* Like server_open() for a host, but false if the connection or the login fails. */
bool server_try_open(struct server *s, const struct options *o, const char *host, uint16_t port);
/* Connects to one address of the command line, without a login. 0, or a negative errno. */
int server_connect(struct server *s, const struct options *o, const struct entry_point *e);
/* These end the program if the reply rejects a login, or denies a command. */
void server_require_login(const struct server *s, const struct options *o,
                          const struct hs_reply *reply);
void server_require_access(const struct server *s, const struct hs_reply *reply);
void server_close(struct server *s);
/* Returns error replies too, except those that deny access. */
struct hs_reply server_try(struct server *s, const char *const *words, size_t words_n);
/* An error reply ends the program with EXIT_REFUSED. */
struct hs_reply server_call(struct server *s, const char *const *words, size_t words_n);
#define WORDS(...) \
    (const char *const[]){__VA_ARGS__}, sizeof((const char *const[]){__VA_ARGS__}) / sizeof(char *)
/* Ends the program if the reply is an error, and names the node's release if that differs. */
void server_require_success(struct server *s, const struct hs_reply *reply);
bool reply_is_unknown_command(const struct hs_reply *reply);
/* The value of a key in a RESP2 map; nil if the key is absent. */
struct hs_reply reply_field(struct hs_reply map, const char *key);
/* Like reply_field() for each of the n keys. Takes one pass, so it suits the rows of a long list.
 */
void reply_fields(struct hs_reply map, const char *const *keys, size_t n, struct hs_reply *values);
/* Copies as much of the text as fits. */
void reply_copy(const struct hs_reply *reply, char *to, size_t size);
/* Arguments for "%.*s". */
#define REPLY_TEXT(r) (int)(r).n, (r).text
void sleep_ms(int ms);

enum exit_status run_status(const struct options *o);
enum exit_status run_create(const struct options *o);
enum exit_status run_why(const struct options *o);
enum exit_status run_events(const struct options *o);
enum exit_status run_config(const struct options *o);
enum exit_status run_check(const struct options *o);
enum exit_status run_switchover(const struct options *o);
enum exit_status run_batches(const struct options *o);
enum exit_status run_forget(const struct options *o);
enum exit_status run_pause(const struct options *o);
enum exit_status run_resume(const struct options *o);
enum exit_status run_publish(const struct options *o);
enum exit_status run_ask(const struct options *o);
enum exit_status run_answer(const struct options *o);
enum exit_status run_probe(const struct options *o);
enum exit_status run_checks(const struct options *o);

#endif

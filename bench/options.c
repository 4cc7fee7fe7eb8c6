/* options.c - the command line, and what a mode means where it says nothing. */
#include <arpa/inet.h>
#include <netdb.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "bench.h"

enum { CLIENTS = 16 }; /* that read the topology */

static const char *const modes[MODES] = {
    [MODE_STEADY] = "steady",   [MODE_FLOOD] = "flood",       [MODE_STORM] = "storm",
    [MODE_PUBLISH] = "publish", [MODE_TOPOLOGY] = "topology", [MODE_JOIN] = "join",
    [MODE_ECHO] = "echo",
};

const char *mode_name(enum mode m)
{
    return modes[m];
}

static bool number(const char *text, uint64_t min, uint64_t max, uint64_t *to)
{
    char *end;
    unsigned long long v = strtoull(text, &end, 10);

    *to = v;
    return end != text && (*end == '\0' || (*end == '%' && end[1] == '\0')) && v >= min && v <= max;
}

static bool number32(const char *text, uint32_t min, uint32_t max, uint32_t *to)
{
    uint64_t v;

    if (!number(text, min, max, &v))
        return false;
    *to = (uint32_t)v;
    return true;
}

static bool duration(const char *text, uint32_t *to)
{
    char *end;
    double v = strtod(text, &end);
    double unit = strcmp(end, "ms") == 0  ? 1
                  : strcmp(end, "s") == 0 ? 1000
                  : strcmp(end, "m") == 0 ? 60000
                                          : -1;

    if (end == text || unit < 0 || v < 0 || v * unit > 86400000)
        return false;
    *to = (uint32_t)(v * unit);
    return true;
}

/* The emulated peers live on 127.1.0.0/16, so only a target on IPv4 loopback can reach them. */
static bool resolve_loopback(const char *name, struct options *o)
{
    struct addrinfo hints = {.ai_family = AF_INET, .ai_socktype = SOCK_STREAM}, *all;
    bool found = false;

    if (getaddrinfo(name, NULL, &hints, &all) != 0)
        return false;
    for (const struct addrinfo *a = all; a != NULL && !found; a = a->ai_next) {
        struct sockaddr_in address;
        memcpy(&address, a->ai_addr, sizeof(address));
        found = ntohl(address.sin_addr.s_addr) >> 24 == 127 &&
                inet_ntop(AF_INET, &address.sin_addr, o->host, sizeof(o->host)) != NULL;
    }
    freeaddrinfo(all);
    return found;
}

static bool target(const char *text, struct options *o)
{
    const char *colon = strchr(text, ':');
    char name[NI_MAXHOST];
    uint32_t port;

    if (colon == NULL || !number32(colon + 1, 1, 65535, &port))
        return false;
    snprintf(name, sizeof(name), "%.*s", (int)(colon - text), text);
    o->port = (uint16_t)port;
    return resolve_loopback(name, o);
}

static bool one_of(const char *text, const char *const *words, uint32_t n, uint32_t *which)
{
    for (*which = 0; *which < n; (*which)++)
        if (strcasecmp(text, words[*which]) == 0)
            return true;
    return false;
}

static bool topology_command(const char *text, struct options *o)
{
    static const char *const words[] = {"SLOTS", "SHARDS", "NODES"};
    uint32_t which;

    if (!one_of(text, words, 3, &which))
        return false;
    o->command = words[which];
    return true;
}

/* Options that say how much. */
static const struct amount {
    const char *name;
    uint32_t min, max;
    size_t off;
} amounts[] = {
    {"--peers", 2, PEERS_MAX, offsetof(struct options, peers)},
    {"--links", 0, PEERS_MAX, offsetof(struct options, links)},
    {"--window", 1, WINDOW_MAX, offsetof(struct options, window)},
    {"--clients", 1, 10000, offsetof(struct options, clients)},
    {"--threads", 1, THREADS_MAX, offsetof(struct options, threads)},
    {"--node-timeout", 1, 86400000, offsetof(struct options, node_timeout_ms)},
    {"--kill", 0, 100, offsetof(struct options, kill_percent)},
    {"--suspect", 0, 50, offsetof(struct options, suspect_percent)},
    {"--payload", 1, 4000, offsetof(struct options, payload_len)},
    {"--rounds", 1, 100, offsetof(struct options, rounds)},
    {"--echo", 1, 65535, offsetof(struct options, echo_port)},
    {"--reply", 1, 1 << 28, offsetof(struct options, reply_len)},
};

static const struct amount *amount(const char *name)
{
    for (size_t i = 0; i < sizeof(amounts) / sizeof(amounts[0]); i++)
        if (strcmp(name, amounts[i].name) == 0)
            return &amounts[i];
    return NULL;
}

static bool set_number(struct options *o, const char *name, const char *value)
{
    const struct amount *a = amount(name);

    return a != NULL && number32(value, a->min, a->max, (uint32_t *)(void *)((char *)o + a->off));
}

static bool set(struct options *o, const char *name, const char *value)
{
    uint32_t n = 0;
    bool ok = true;

    if (strcmp(name, "--target") == 0) {
        ok = target(value, o);
    } else if (strcmp(name, "--bus-port") == 0) {
        ok = number32(value, 1, 65535, &n);
        o->bus_port = (uint16_t)n;
    } else if (strcmp(name, "--target-pid") == 0) {
        ok = number32(value, 1, INT32_MAX, &n);
        o->target_pid = (pid_t)n;
    } else if (strcmp(name, "--mode") == 0) {
        ok = one_of(value, modes, MODES, &n);
        o->mode = (enum mode)n;
    } else if (strcmp(name, "--warmup") == 0) {
        ok = duration(value, &o->warmup_ms);
    } else if (strcmp(name, "--duration") == 0) {
        ok = duration(value, &o->duration_ms);
    } else if (strcmp(name, "--form-timeout") == 0) {
        ok = duration(value, &o->form_ms);
    } else if (strcmp(name, "--seed") == 0) {
        ok = number(value, 0, UINT64_MAX, &o->seed);
    } else if (strcmp(name, "--command") == 0) {
        ok = topology_command(value, o);
    } else if (strcmp(name, "--json") == 0) {
        o->json = value;
    } else if (strcmp(name, "--plot") == 0) {
        o->plot = value;
    } else {
        ok = set_number(o, name, value);
    }
    return ok;
}

/* What that option's value has to be; NULL for what is no option. */
static const char *wanted(const char *name, char *buf, size_t n)
{
    static const struct {
        const char *name, *text;
    } rows[] = {
        {"--target", "a host on IPv4 loopback and a port, such as localhost:7100"},
        {"--bus-port", "a port, 1 to 65535"},
        {"--target-pid", "a process id"},
        {"--mode", "steady, flood, storm, publish, topology, join or echo"},
        {"--warmup", "a time such as 500ms, 5s or 2m"},
        {"--duration", "a time such as 500ms, 5s or 2m"},
        {"--form-timeout", "a time such as 500ms, 5s or 2m"},
        {"--seed", "a number"},
        {"--command", "SLOTS, SHARDS or NODES"},
        {"--compare", "two commands"},
    };
    const struct amount *a = amount(name);

    if (a != NULL) {
        snprintf(buf, n, "a number, %u to %u", a->min, a->max);
        return buf;
    }
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
        if (strcmp(name, rows[i].name) == 0)
            return rows[i].text;
    return NULL;
}

static void by_mode(struct options *o)
{
    bool clients = o->mode == MODE_TOPOLOGY || o->mode == MODE_PUBLISH;
    bool flood = o->mode == MODE_FLOOD || (o->mode == MODE_ECHO && !o->full_rate);

    if (o->mode == MODE_ECHO && o->reply_len > 0 && o->links == UNSET)
        o->links = CLIENTS;
    if (o->mode == MODE_ECHO && o->reply_len > 0 && o->window == UNSET)
        o->window = 1;
    if (o->links == UNSET)
        o->links = flood ? 64 : o->mode == MODE_TOPOLOGY ? 0 : o->peers;
    if (o->links > o->peers)
        o->links = o->peers;
    if (o->window == UNSET)
        o->window = flood ? 4 : o->mode == MODE_PUBLISH ? 32 : 1;
    if (o->clients == UNSET || !clients)
        o->clients = o->mode == MODE_TOPOLOGY ? CLIENTS : clients ? 4 : 0;
    if (o->duration_ms == UNSET) { /* twice what a storm should take; a silent one has no end */
        o->duration_ms = o->mode != MODE_STORM ? 10000
                         : o->silent           ? 3 * o->node_timeout_ms + 1000
                                               : 5 * o->node_timeout_ms + 10000;
    }
    if (o->warmup_ms == UNSET)
        o->warmup_ms = o->full_rate ? o->node_timeout_ms / 2 + 1000 : 2000;
    if (o->bus_port == 0)
        o->bus_port = (uint16_t)(o->port + 10000);
}

static bool stop(int *status, int code)
{
    *status = code;
    return false;
}

static bool complain(int *status, const char *what, const char *about)
{
    fprintf(stderr, "hearsay-bench: %s '%s'. See --help.\n", what, about);
    return stop(status, 2);
}

static bool refuse_value(int *status, const char *name, const char *value)
{
    char buf[64];
    const char *text = wanted(name, buf, sizeof(buf));

    if (text == NULL) {
        return complain(status,
                        value == NULL ? "unknown option, or missing value for" : "unknown option",
                        name);
    }
    fprintf(stderr, "hearsay-bench: %s needs %s%s%s%s\n", name, text,
            value == NULL ? "" : ", not '", value == NULL ? "" : value, value == NULL ? "" : "'");
    return stop(status, 2);
}

bool options_parse(struct options *o, int argc, char **argv, int *status)
{
    static char payload[4001];

    *o = (struct options){.peers = 1000,
                          .threads = 1,
                          .links = UNSET,
                          .window = UNSET,
                          .clients = UNSET,
                          .warmup_ms = UNSET,
                          .duration_ms = UNSET,
                          .node_timeout_ms = 15000,
                          .form_ms = 120000,
                          .kill_percent = 33,
                          .seed = 1,
                          .command = "SLOTS",
                          .payload_len = 64,
                          .rounds = 3,
                          .mode = MODE_STEADY,
                          .progress = isatty(2) != 0,
                          .payload = payload};
    for (int i = 1; i < argc; i++) {
        if (strcmp(argv[i], "--help") == 0 || strcmp(argv[i], "-h") == 0) {
            help_print();
            return stop(status, 0);
        }
        if (strcmp(argv[i], "--version") == 0) {
            puts("hearsay-bench " HS_VERSION);
            return stop(status, 0);
        }
        if (strcmp(argv[i], "--full-rate") == 0) {
            o->full_rate = true;
        } else if (strcmp(argv[i], "--silent") == 0) {
            o->silent = true;
        } else if (strcmp(argv[i], "--fragmented") == 0) {
            o->fragmented = true;
        } else if (strcmp(argv[i], "--light") == 0) {
            o->light = true;
        } else if (strcmp(argv[i], "--answer") == 0) {
            o->answer = true;
        } else if (strcmp(argv[i], "--compare") == 0 && i + 2 < argc) {
            o->compare[0] = argv[++i];
            o->compare[1] = argv[++i];
        } else if (i + 1 == argc) {
            return refuse_value(status, argv[i], NULL);
        } else if (!set(o, argv[i], argv[i + 1])) {
            return refuse_value(status, argv[i], argv[i + 1]);
        } else {
            i++;
        }
    }
    if (o->port == 0 && o->compare[0] == NULL && o->echo_port == 0)
        return complain(status, "no target given. Name a fresh node with",
                        "--target localhost:PORT");
    if (o->suspect_percent > 0 && o->mode != MODE_FLOOD)
        return complain(status, "--suspect needs", "--mode flood");
    memset(payload, 'x', o->payload_len);
    by_mode(o);
    return true;
}

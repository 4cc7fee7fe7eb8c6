/* options.c - parses the command line from one table, and fills in the defaults of each mode. */
#include "options.h"

#include <errno.h>
#include <getopt.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum {
    TOPOLOGY_CLIENTS = 16,
    PAYLOAD_MAX = 4000, /* two commands fit into a client's send buffer */
    DAY_MS = 86400000,
    ROW_FIRST = 256, /* getopt_long() returns this plus the row, above every short option */
};

static const char *const modes[MODES + 1] = {
    [MODE_STEADY] = "steady",   [MODE_FLOOD] = "flood",       [MODE_STORM] = "storm",
    [MODE_PUBLISH] = "publish", [MODE_TOPOLOGY] = "topology", [MODE_JOIN] = "join",
    [MODE_ECHO] = "echo",
};
static const char *const commands[] = {"SLOTS", "SHARDS", "NODES", NULL};

enum kind {
    FLAG,
    TEXT,
    NUMBER,
    TIME,
    SEED,
    TARGET,
    MODE,
    PEER_TYPE,
    COMMAND,
    COMPARE,
    HELP,
    VERSION
};

/* What a value has to look like, for error messages. */
static const char *const formats[] = {
    [TEXT] = "a value",
    [TIME] = "a time such as 500ms, 5s or 2m",
    [SEED] = "a number",
    [TARGET] = "a host and a port, such as localhost:7100 or [::1]:7100",
    [MODE] = "steady, flood, storm, publish, topology, join or echo",
    [PEER_TYPE] = "redis or hearsayd",
    [COMMAND] = "SLOTS, SHARDS or NODES",
    [COMPARE] = "two commands",
};

#define AT(field) offsetof(struct options, field)

static const struct row {
    const char *name;
    enum kind kind;
    size_t off;
    uint32_t min, max; /* of a NUMBER */
} rows[] = {
    {"pass", TEXT, AT(password), 0, 0}, /* the first row is also -a */
    {"user", TEXT, AT(user), 0, 0},
    {"target", TARGET, 0, 0, 0},
    {"bus-port", NUMBER, AT(bus_port), 1, 65535},
    {"peer-port", NUMBER, AT(peer_port), 1024, 65535},
    {"target-pid", NUMBER, AT(target_pid), 1, INT32_MAX},
    {"tls", FLAG, AT(use_tls), 0, 0},
    {"cacert", TEXT, AT(tls.ca_file), 0, 0},
    {"cacertdir", TEXT, AT(tls.ca_dir), 0, 0},
    {"cert", TEXT, AT(tls.cert_file), 0, 0},
    {"key", TEXT, AT(tls.key_file), 0, 0},
    {"sni", TEXT, AT(sni), 0, 0},
    {"insecure", FLAG, AT(tls.is_insecure), 0, 0},
    {"mode", MODE, 0, 0, 0},
    {"peer-type", PEER_TYPE, 0, 0, 0},
    {"peers", NUMBER, AT(peers), 2, PEERS_MAX},
    {"links", NUMBER, AT(links), 0, PEERS_MAX},
    {"window", NUMBER, AT(window), 1, WINDOW_MAX},
    {"clients", NUMBER, AT(clients), 1, 10000},
    {"threads", NUMBER, AT(threads), 1, THREADS_MAX},
    {"warmup", TIME, AT(warmup_ms), 0, 0},
    {"duration", TIME, AT(duration_ms), 0, 0},
    {"form-timeout", TIME, AT(form_ms), 0, 0},
    {"node-timeout", NUMBER, AT(node_timeout_ms), 1, DAY_MS},
    {"full-rate", FLAG, AT(full_rate), 0, 0},
    {"kill", NUMBER, AT(kill_percent), 0, 100},
    {"silent", FLAG, AT(silent), 0, 0},
    {"suspect", NUMBER, AT(suspect_percent), 0, 50},
    {"fragmented", FLAG, AT(fragmented), 0, 0},
    {"light", FLAG, AT(light), 0, 0},
    {"answer", FLAG, AT(answer), 0, 0},
    {"command", COMMAND, 0, 0, 0},
    {"payload", NUMBER, AT(payload_len), 1, PAYLOAD_MAX},
    {"seed", SEED, 0, 0, 0},
    {"json", TEXT, AT(json), 0, 0},
    {"plot", TEXT, AT(plot), 0, 0},
    {"compare", COMPARE, 0, 0, 0},
    {"rounds", NUMBER, AT(rounds), 1, ROUNDS_MAX},
    {"echo", NUMBER, AT(echo_port), 1, 65535},
    {"reply", NUMBER, AT(reply_len), 1, 1 << 28},
    {"help", HELP, 0, 0, 0},
    {"version", VERSION, 0, 0, 0},
};

enum { ROWS = sizeof(rows) / sizeof(rows[0]) };

const char *mode_name(enum mode m)
{
    return modes[m];
}

static bool parse_number(const char *text, uint64_t *to)
{
    char *end;

    errno = 0;
    *to = strtoull(text, &end, 10);
    return errno == 0 && end != text && (*end == '\0' || strcmp(end, "%") == 0);
}

static bool parse_range(const char *text, uint32_t min, uint32_t max, uint32_t *to)
{
    uint64_t v;

    if (!parse_number(text, &v) || v < min || v > max)
        return false;
    *to = (uint32_t)v;
    return true;
}

static bool parse_time(const char *text, uint32_t *to)
{
    char *end;
    double v = strtod(text, &end);
    double unit = strcmp(end, "ms") == 0  ? 1
                  : strcmp(end, "s") == 0 ? 1000
                  : strcmp(end, "m") == 0 ? 60000
                                          : -1;

    if (end == text || unit < 0 || !(v >= 0 && v * unit <= DAY_MS))
        return false;
    *to = (uint32_t)(v * unit);
    return true;
}

/* HOST:PORT. An IPv6 address may stand in brackets. */
static bool parse_target(const char *text, struct options *o)
{
    const char *colon = strrchr(text, ':');

    if (colon == NULL || !parse_range(colon + 1, 1, 65535, &o->port))
        return false;
    size_t len = (size_t)(colon - text);
    if (len >= 2 && text[0] == '[' && text[len - 1] == ']') {
        text++;
        len -= 2;
    }
    snprintf(o->host, sizeof(o->host), "%.*s", (int)len, text);
    return len > 0 && len < sizeof(o->host);
}

/* The index of text in words, or of the NULL that ends them. */
static uint32_t find_word(const char *text, const char *const *words)
{
    uint32_t i = 0;

    while (words[i] != NULL && strcasecmp(text, words[i]) != 0)
        i++;
    return i;
}

static bool set(struct options *o, const struct row *row, const char *value, const char *next)
{
    void *field = (char *)o + row->off;

    switch (row->kind) {
    case FLAG:
        *(bool *)field = true;
        return true;
    case TEXT:
        *(const char **)field = value;
        return true;
    case NUMBER:
        return parse_range(value, row->min, row->max, field);
    case TIME:
        return parse_time(value, field);
    case SEED:
        return parse_number(value, &o->seed);
    case TARGET:
        return parse_target(value, o);
    case MODE:
        o->mode = (enum mode)find_word(value, modes);
        return o->mode != MODES;
    case PEER_TYPE:
        o->is_overlay = strcasecmp(value, "hearsayd") == 0;
        return o->is_overlay || strcasecmp(value, "redis") == 0;
    case COMMAND:
        o->command = commands[find_word(value, commands)];
        return o->command != NULL;
    case COMPARE:
        o->compare[0] = value;
        o->compare[1] = next;
        return next != NULL;
    default:
        return false;
    }
}

static void apply_mode_defaults(struct options *o)
{
    bool clients = o->mode == MODE_TOPOLOGY || o->mode == MODE_PUBLISH;
    bool flood = o->mode == MODE_FLOOD || (o->mode == MODE_ECHO && !o->full_rate);

    if (o->mode == MODE_ECHO && o->reply_len > 0 && o->links == UNSET)
        o->links = TOPOLOGY_CLIENTS;
    if (o->mode == MODE_ECHO && o->reply_len > 0 && o->window == UNSET)
        o->window = 1;
    if (o->links == UNSET)
        o->links = flood                      ? 64
                   : o->mode == MODE_TOPOLOGY ? 0
                   : o->is_overlay            ? OVERLAY_RINGS
                                              : o->peers;
    if (o->links > o->peers)
        o->links = o->peers;
    if (o->window == UNSET)
        o->window = flood ? 4 : o->mode == MODE_PUBLISH ? 32 : 1;
    if (o->clients == UNSET || !clients)
        o->clients = o->mode == MODE_TOPOLOGY ? TOPOLOGY_CLIENTS : clients ? 4 : 0;
    if (o->duration_ms == UNSET) { /* twice what a storm should take; a silent one has no end */
        o->duration_ms = o->mode != MODE_STORM ? 10000
                         : o->silent           ? 3 * o->node_timeout_ms + 1000
                                               : 5 * o->node_timeout_ms + 10000;
    }
    if (o->warmup_ms == UNSET)
        o->warmup_ms = o->full_rate ? o->node_timeout_ms / 2 + 1000 : 2000;
}

/* What is wrong with the combination of options, or NULL. */
static const char *conflict(const struct options *o)
{
    bool has_tls_option = o->tls.ca_file != NULL || o->tls.ca_dir != NULL || o->sni != NULL ||
                          o->tls.key_file != NULL || o->tls.is_insecure;

    if (o->port == 0 && o->compare[0] == NULL && o->echo_port == 0)
        return "no target given. Name a fresh node with --target HOST:PORT";
    if (o->suspect_percent > 0 && o->mode != MODE_FLOOD)
        return "--suspect needs --mode flood";
    if (o->is_overlay &&
        (o->mode == MODE_STORM || o->mode == MODE_ECHO || o->full_rate || o->suspect_percent > 0))
        return "storm mode, echo mode, --suspect and --full-rate need --peer-type redis";
    if (o->user != NULL && o->password == NULL)
        return "--user needs a password: set REDISCLI_AUTH or use --pass";
    if (has_tls_option && !o->use_tls && o->tls.cert_file == NULL)
        return "the TLS options need --tls for the client port, or --cert for the bus";
    if (o->mode == MODE_ECHO && (o->use_tls || o->tls.cert_file != NULL))
        return "echo mode does not support TLS";
    return NULL;
}

static void print_bad_value(const struct row *row, const char *value)
{
    fprintf(stderr, "hearsay-bench: --%s needs ", row->name);
    if (row->kind == NUMBER)
        fprintf(stderr, "a number, %u to %u", row->min, row->max);
    else
        fputs(formats[row->kind], stderr);
    if (value != NULL)
        fprintf(stderr, ", not '%s'", value);
    fputc('\n', stderr);
}

static bool takes_value(const struct row *row)
{
    return row->kind != FLAG && row->kind != HELP && row->kind != VERSION;
}

static const struct row *row_of(int code)
{
    return code == 'a' ? &rows[0] : code >= ROW_FIRST ? &rows[code - ROW_FIRST] : NULL;
}

/* Returns the exit status, or -1 if the options were read. */
static int read_arguments(struct options *o, int argc, char **argv)
{
    struct option longs[ROWS + 1] = {0};

    for (int i = 0; i < ROWS; i++)
        longs[i] = (struct option){rows[i].name, takes_value(&rows[i]), NULL, ROW_FIRST + i};
    optind = 0;
    for (int code; (code = getopt_long(argc, argv, "+:a:h", longs, NULL)) != -1;) {
        const struct row *row = row_of(code == ':' ? optopt : code);
        if (code == 'h' || (row != NULL && row->kind == HELP)) {
            help_print();
            return 0;
        }
        if (row == NULL) {
            fprintf(stderr, "hearsay-bench: unknown option '%s'. See --help.\n", argv[optind - 1]);
            return 2;
        }
        if (row->kind == VERSION) {
            puts("hearsay-bench " HS_VERSION);
            return 0;
        }
        if (code == ':' || !set(o, row, optarg, argv[optind])) {
            print_bad_value(row, code == ':' ? NULL : optarg);
            return 2;
        }
        optind += row->kind == COMPARE;
    }
    if (optind == argc)
        return -1;
    fprintf(stderr, "hearsay-bench: unexpected argument '%s'. See --help.\n", argv[optind]);
    return 2;
}

bool options_parse(struct options *o, int argc, char **argv, int *status)
{
    static char payload[PAYLOAD_MAX + 1];
    const char *password = getenv("REDISCLI_AUTH");

    *o = (struct options){.peer_port = 20000,
                          .password = password != NULL && password[0] != '\0' ? password : NULL,
                          .peers = 1000,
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
    *status = read_arguments(o, argc, argv);
    if (*status >= 0)
        return false;
    if (conflict(o) != NULL) {
        fprintf(stderr, "hearsay-bench: %s. See --help.\n", conflict(o));
        *status = 2;
        return false;
    }
    memset(payload, 'x', o->payload_len);
    apply_mode_defaults(o);
    return true;
}

/* options.c - parses the command line from one table. */
#include "options.h"
#include "fleet/roster.h"
#include "values.h"

#include "hearsay/definitions.h"
#include "os/sys.h"

#include <getopt.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum {
    BROADCAST_PAYLOAD_MAX = 1000000,
    INSTANCE_TAGS_MAX = 16, /* 64 such instances stay within a member's limit for tags */
    ROW_FIRST = 256,        /* getopt_long() returns this plus the row, above every short option */
};

static const char *const modes[MODES + 1] = {
    [MODE_STEADY] = "steady",     [MODE_FLOOD] = "flood",
    [MODE_STORM] = "storm",       [MODE_PUBLISH] = "publish",
    [MODE_TOPOLOGY] = "topology", [MODE_JOIN] = "join",
    [MODE_ECHO] = "echo",         [MODE_BROADCAST] = "broadcast",
    [MODE_FLEET] = "fleet",       [MODE_SUBSCRIBERS] = "subscribers",
    [MODE_CHECK] = "check",
};
static const char *const ramps[RAMPS + 1] = {"", "churn", "queries", "rate"};
static const char *const commands[] = {"SLOTS", "SHARDS", "NODES", NULL};

enum kind {
    FLAG,
    TEXT,
    NUMBER,
    RATE,
    TIME,
    LINGER,
    PASS_FILE,
    SEED,
    TARGET,
    MODE,
    RAMP,
    PEER_TYPE,
    COMMAND,
    COMPARE,
    HELP,
    VERSION
};

/* What a value has to look like, for error messages. */
static const char *const formats[] = {
    [TEXT] = "a value",
    [TIME] = "a time of up to a day, such as 500ms, 5s or 2m",
    [LINGER] = "a time of 0 to 100 ms, such as 5 or 5ms",
    [PASS_FILE] = "a file that holds the password",
    [SEED] = "a number",
    [TARGET] = "a host and a port, such as localhost:7100 or [::1]:7100",
    [MODE] = ("steady, flood, storm, publish, topology, join, echo, broadcast, fleet, "
              "subscribers or check"),
    [RAMP] = "churn, queries or rate",
    [PEER_TYPE] = "redis or hearsayd",
    [COMMAND] = "SLOTS, SHARDS or NODES",
    [COMPARE] = "two commands, or two saved results",
};

#define AT(field) offsetof(struct options, field)

static const struct row {
    const char *name;
    enum kind kind;
    size_t off;
    uint32_t min, max; /* of a NUMBER or a RATE; a TIME has a minimum in ms */
} rows[] = {
    {"pass", TEXT, AT(password), 0, 0}, /* the first row is also -a */
    {"pass-file", PASS_FILE, 0, 0, 0},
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
    {"cluster-key-file", TEXT, AT(key_file), 0, 0},
    {"mode", MODE, 0, 0, 0},
    {"peer-type", PEER_TYPE, 0, 0, 0},
    {"peers", NUMBER, AT(peers), 2, PEERS_MAX},
    {"nodes", NUMBER, AT(peers), 2, PEERS_MAX},
    {"links", NUMBER, AT(links), 0, PEERS_MAX},
    {"window", NUMBER, AT(window), 1, BROADCAST_WINDOW_MAX},
    {"publishers", NUMBER, AT(publishers), 1, PEERS_MAX},
    {"subscribers", NUMBER, AT(subscribers), 0, PEERS_MAX},
    {"channels", NUMBER, AT(channels), 1, PEERS_MAX},
    {"members", NUMBER, AT(members), 1, MEMBERS_MAX},
    {"rate", RATE, AT(rate), 0, RATE_MAX},
    {"asks", RATE, AT(asks), 0, RATE_MAX},
    {"messages", NUMBER, AT(messages), 1, INT32_MAX},
    {"loss-timeout", TIME, AT(loss_ms), 1, 0},
    {"services", NUMBER, AT(services), 0, HS_NARROW_INSTANCES_MAX},
    {"service-size", NUMBER, AT(service_size), 1, SERVICE_SLOTS},
    {"zones", NUMBER, AT(zones), 0, PEERS_MAX},
    {"host-services", NUMBER, AT(host_services), 0, HS_NARROW_INSTANCES_MAX},
    {"watchers", NUMBER, AT(watchers), 0, 4096}, /* the target's limit of waiting queries */
    {"instance-tags", NUMBER, AT(instance_tags), 0, INSTANCE_TAGS_MAX},
    {"churn", RATE, AT(churn), 0, CHURN_MAX},
    {"queries", RATE, AT(queries), 0, QUERIES_MAX},
    {"idle-streams", NUMBER, AT(idle_streams), 0, PEERS_MAX},
    {"broadcast-linger", LINGER, AT(linger_ms), 0, 0},
    {"no-lost-hosts", FLAG, AT(loses_no_hosts), 0, 0},
    {"allow-restarts", FLAG, AT(allows_restarts), 0, 0},
    {"ramp", RAMP, 0, 0, 0},
    {"within", TIME, AT(within_ms), 1, 0},
    {"heartbeats", NUMBER, AT(heartbeats), 1, 1000},
    {"clients", NUMBER, AT(clients), 1, 10000},
    {"threads", NUMBER, AT(threads), 1, THREADS_MAX},
    {"warmup", TIME, AT(warmup_ms), 0, 0},
    {"duration", TIME, AT(duration_ms), 0, 0},
    {"form-timeout", TIME, AT(form_ms), 0, 0},
    {"node-timeout", TIME, AT(node_timeout_ms), 1, 0},
    {"full-rate", FLAG, AT(full_rate), 0, 0},
    {"kill", NUMBER, AT(kill_percent), 0, 100},
    {"silent", FLAG, AT(silent), 0, 0},
    {"suspect", NUMBER, AT(suspect_percent), 0, 50},
    {"fragmented", FLAG, AT(fragmented), 0, 0},
    {"light", FLAG, AT(light), 0, 0},
    {"answer", FLAG, AT(answer), 0, 0},
    {"command", COMMAND, 0, 0, 0},
    {"payload", NUMBER, AT(payload_len), 1, BROADCAST_PAYLOAD_MAX},
    {"seed", SEED, 0, 0, 0},
    {"json", TEXT, AT(json), 0, 0},
    {"plot", TEXT, AT(plot), 0, 0},
    {"compare", COMPARE, 0, 0, 0},
    {"tune", TEXT, AT(tune), 0, 0},
    {"budget", TIME, AT(budget_ms), 1, 0},
    {"rounds", NUMBER, AT(rounds), 1, ROUNDS_MAX},
    {"echo", NUMBER, AT(echo_port), 1, 65535},
    {"reply", NUMBER, AT(reply_len), 1, 1 << 28},
    {"help", HELP, 0, 0, 0},
    {"version", VERSION, 0, 0, 0},
};

enum { ROWS = sizeof(rows) / sizeof(rows[0]) };
_Static_assert((int)ROWS <= OPTIONS_MAX, "options.given has a place for each row");

const char *mode_name(enum mode m)
{
    return modes[m];
}

bool options_has(const struct options *o, const char *name)
{
    for (size_t i = 0; i < OPTIONS_MAX; i++)
        if (o->given[i] != NULL && strcmp(name, o->given[i]) == 0)
            return true;
    return false;
}

/* Returns NULL, or what is wrong. `port` is the next argument if that is a number. */
static const char *parse_target(const char *text, const char *port, struct options *o)
{
    static struct hs_endpoint e; /* the options point into it */
    char whole[2 * HS_PASSWORD_LEN];

    if (snprintf(whole, sizeof(whole), "%s %s", text, port != NULL ? port : "") >=
        (int)sizeof(whole))
        return "the address is too long";
    const char *why = hs_endpoint_parse(whole, 0, &e);
    if (why != NULL)
        return why;
    snprintf(o->host, sizeof(o->host), "%s", e.host);
    o->port = e.port;
    o->bus_port = o->bus_port != 0 ? o->bus_port : e.bus_port;
    o->use_tls = o->use_tls || e.uses_tls;
    if (o->user == NULL && e.user[0] != '\0')
        o->user = e.user;
    if (o->password == NULL && e.password[0] != '\0')
        o->password = e.password;
    return NULL;
}

static const char *read_password(const char *path, struct options *o)
{
    static char password[HS_PASSWORD_LEN];

    o->password = password;
    return hs_password_read(path, password);
}

/* The index of text in words, or of the NULL that ends them. */
static uint32_t find_word(const char *text, const char *const *words)
{
    uint32_t i = 0;

    while (words[i] != NULL && strcasecmp(text, words[i]) != 0)
        i++;
    return i;
}

/* False if the value is invalid, with the cause in *why if there is more to say than the format. */
static bool set(struct options *o, const struct row *row, const char *value, const char *next,
                const char **why)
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
        return values_range(value, row->min, row->max, field);
    case RATE:
        return values_rate(value, row->max, field);
    case TIME: /* the node timeout has the unit of the target's directive */
        return values_time(value, row->off == AT(node_timeout_ms) ? HS_US_PER_MS : HS_US_PER_S,
                           row->min, field);
    case LINGER:
        return values_linger(value, field);
    case SEED:
        return values_number(value, &o->seed);
    case TARGET:
        return (*why = parse_target(value, next, o)) == NULL;
    case PASS_FILE:
        return (*why = read_password(value, o)) == NULL;
    case MODE:
        o->mode = (enum mode)find_word(value, modes);
        return o->mode != MODES;
    case RAMP:
        o->ramp = (enum ramp)find_word(value, ramps);
        return o->ramp != RAMP_NONE && o->ramp != RAMPS;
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

static int refuse_value(const struct row *row, const char *value, const char *why)
{
    char range[64], shown[256];
    const char *format = row->kind == NUMBER || row->kind == RATE ? range : formats[row->kind];

    snprintf(range, sizeof(range), "a number, %u to %u", row->min, row->max);
    if (row->kind == RATE)
        snprintf(range, sizeof(range), "a number, 0 or %g to %u", RATE_MIN, row->max);
    if (value == NULL)
        return refuse("--%s needs %s", row->name, format);
    return refuse("--%s needs %s, not '%s'%s%s", row->name, format,
                  hs_redact(value, shown, sizeof(shown)), why != NULL ? ": " : "",
                  why != NULL ? why : "");
}

/* The argument after an option's value if it belongs to that option, or NULL. */
static const char *second_value(const struct row *row, const char *next)
{
    bool is_number = next != NULL && next[0] != '\0' && next[strspn(next, "0123456789")] == '\0';

    return row->kind == COMPARE || (row->kind == TARGET && is_number) ? next : NULL;
}

static bool takes_value(const struct row *row)
{
    return row->kind != FLAG && row->kind != HELP && row->kind != VERSION;
}

static const struct row *row_of(int code)
{
    return code == 'a' ? &rows[0] : code >= ROW_FIRST ? &rows[code - ROW_FIRST] : NULL;
}

/* The commands of --compare may give their servers a password. */
static void hide_secrets(const struct row *row, const char *value, const char *next)
{
    if (row == row_of('a'))
        hs_arguments_hide(value);
    if (row->kind == COMPARE) {
        hs_arguments_hide(strcasestr(value, "pass"));
        hs_arguments_hide(strcasestr(next, "pass"));
    }
}

/* The topic follows --help, or else is that of the earlier options. */
static int show_help(const struct options *o, const char *next)
{
    const char *topic = next != NULL && next[0] != '-' ? next
                        : o->tune != NULL              ? "tune"
                                                       : modes[o->mode];

    return help_print(topic) ? 0 : refuse("--help has no topic '%s'. See --help.", topic);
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
        if (code == 'h' || (row != NULL && row->kind == HELP))
            return show_help(o, argv[optind]);
        if (row == NULL && optopt > 0 && optopt < ROW_FIRST)
            return refuse("unknown option '-%c'. See --help.", optopt);
        if (row == NULL) /* the value of --password=... must not be printed */
            return refuse("unknown option '%.*s'. See --help.", (int)strcspn(argv[optind - 1], "="),
                          argv[optind - 1]);
        if (row->kind == VERSION) {
            printf("hearsay-bench %s\n", hs_build_version);
            return 0;
        }
        const char *why = NULL, *next = second_value(row, argv[optind]);
        if (code == ':' || !set(o, row, optarg, next, &why))
            return refuse_value(row, code == ':' ? NULL : optarg, why);
        hide_secrets(row, optarg, next);
        optind += next != NULL;
        o->given[row - rows] = row->name;
    }
    return optind == argc ? -1 : refuse("unexpected argument '%s'. See --help.", argv[optind]);
}

bool options_parse(struct options *o, int argc, char **argv, int *status)
{
    static char payload[BROADCAST_PAYLOAD_MAX + 1];
    const char *password = getenv("REDISCLI_AUTH");

    *o = (struct options){.peer_port = 20000,
                          .peers = 1000,
                          .threads = 1,
                          .links = UNSET,
                          .window = UNSET,
                          .clients = UNSET,
                          .warmup_ms = UNSET,
                          .duration_ms = UNSET,
                          .node_timeout_ms = 15000,
                          .form_ms = 120000,
                          .kill_percent = UNSET,
                          .services = 3,
                          .service_size = SERVICE_SLOTS,
                          .heartbeats = UNSET,
                          .churn = UNSET,
                          .queries = UNSET,
                          .within_ms = UNSET,
                          .publishers = UNSET,
                          .subscribers = UNSET,
                          .channels = 1,
                          .rate = UNSET,
                          .loss_ms = 10000,
                          .seed = 1,
                          .command = "SLOTS",
                          .payload_len = 64,
                          .rounds = UNSET,
                          .budget_ms = 300000,
                          .mode = MODES,
                          .asks = UNSET,
                          .progress = isatty(2) != 0,
                          .payload = payload};
    *status = read_arguments(o, argc, argv);
    if (*status >= 0)
        return false;
    if (o->password == NULL && password != NULL && password[0] != '\0')
        o->password = password;
    if (o->mode == MODES)
        o->mode = o->tune != NULL ? MODE_FLEET : o->asks != UNSET ? MODE_BROADCAST : MODE_STEADY;
    if (o->watchers > 0 && !options_has(o, "host-services"))
        o->host_services = 1;
    o->has_asks = o->asks != UNSET && o->mode == MODE_BROADCAST;
    if (mode_conflict(o) != NULL) {
        fprintf(stderr, "hearsay-bench: %s. See --help.\n", mode_conflict(o));
        *status = 2;
        return false;
    }
    memset(payload, 'x', o->payload_len);
    mode_apply_defaults(o);
    return true;
}

/* options.c - the command line. Options may come before or after the command. */
#include "events.h"

#include <getopt.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { REPLY_MAX = 256 << 20 }; /* a node's own limit for a listing */
enum { EVENTS_MAX = 4096, NODES_MAX = 65535 };

/* An option without a short form is identified by a capital letter. */
static const struct option long_options[] = {
    {"host", 1, NULL, 'h'},
    {"port", 1, NULL, 'p'},
    {"uri", 1, NULL, 'u'},
    {"pass-file", 1, NULL, 'P'},
    {"watch", 0, NULL, 'w'},
    {"interval", 1, NULL, 'M'},
    {"to", 1, NULL, 'O'},
    {"except", 1, NULL, 'B'},
    {"expect", 1, NULL, 'F'},
    {"tag", 1, NULL, 'G'},
    {"state", 1, NULL, 'X'},
    {"release", 1, NULL, 'r'},
    {"problem", 1, NULL, 'q'},
    {"member", 1, NULL, 'm'},
    {"zone", 1, NULL, 'z'},
    {"summary", 0, NULL, 'Y'},
    {"replies", 0, NULL, 'Z'},
    {"socket", 1, NULL, 's'},
    {"pass", 1, NULL, 'a'},
    {"user", 1, NULL, 'U'},
    {"timeout", 1, NULL, 't'},
    {"tls", 0, NULL, 'T'},
    {"cacert", 1, NULL, 'C'},
    {"cacertdir", 1, NULL, 'D'},
    {"cert", 1, NULL, 'E'},
    {"key", 1, NULL, 'K'},
    {"sni", 1, NULL, 'S'},
    {"insecure", 0, NULL, 'I'},
    {"json", 0, NULL, 'J'},
    {"all", 0, NULL, 'A'},
    {"replicas", 1, NULL, 'R'},
    {"nodes", 1, NULL, 'N'},
    {"wait", 1, NULL, 'W'},
    {"yes", 0, NULL, 'y'},
    {"force", 0, NULL, '!'},
    {"last", 1, NULL, 'L'},
    {"follow", 0, NULL, 'f'},
    {"help", 0, NULL, 'H'},
    {"version", 0, NULL, 'V'},
    {"no-auth-warning", 0, NULL, 'Q'},
    {0},
};
static const char short_options[] = ":h:u:p:s:a:t:yfw";
static const char command_options[] = "ARNWy!LfwMOGXYZBFrqmz", tls_options[] = "CDEKSI";

/* What the options say, before the environment and URLs are considered. */
struct given {
    bool has[UCHAR_MAX + 1];
    const char *hosts, *password_file;
    uint16_t port;
};

static const char *name_of(int letter)
{
    const struct option *option = long_options;
    while (option->val != letter)
        option++;
    return option->name;
}

static int64_t number(int letter, long min, long max)
{
    char *end;
    long n = strtol(optarg, &end, 10);
    if (end == optarg || *end != '\0' || n < min || n > max)
        die(EXIT_CANNOT_ASK, "--%s takes a number from %ld to %ld, not '%s'", name_of(letter), min,
            max, optarg);
    return n;
}

static int64_t duration(int letter)
{
    int64_t ms = duration_parse(optarg);
    if (ms <= 0)
        die(EXIT_CANNOT_ASK, "--%s takes a duration such as 500ms, 10s or 2m, not '%s'",
            name_of(letter), optarg);
    return ms;
}

static const char **text_option(struct options *o, struct given *g, int letter)
{
    const char *letters = "huPsaUCDEKSOXBFrqmz", *at = strchr(letters, letter);
    const char **fields[] = {
        &g->hosts,         &g->hosts,        &g->password_file, &o->remote.socket_path,
        &o->password,      &o->user,         &o->tls.ca_file,   &o->tls.ca_dir,
        &o->tls.cert_file, &o->tls.key_file, &o->remote.sni,    &o->to,
        &o->state,         &o->except,       &o->expect,        &o->release,
        &o->problem,       &o->member,       &o->zone};
    return at != NULL ? fields[at - letters] : NULL;
}

static void add_filter(struct options *o)
{
    if (o->tags_n == FILTERS_MAX)
        die(EXIT_CANNOT_ASK, "--tag can be given at most %d times", FILTERS_MAX);
    o->tags[o->tags_n++] = optarg;
}

static void take_value(struct options *o, struct given *g, int letter)
{
    const char **text = text_option(o, g, letter);
    if (text != NULL)
        *text = optarg;
    else if (letter == 'p')
        g->port = (uint16_t)number(letter, 1, UINT16_MAX);
    else if (letter == 't')
        o->remote.connect_ms = o->remote.reply_ms = duration(letter);
    else if (letter == 'R')
        o->replicas = number(letter, 0, NODES_MAX);
    else if (letter == 'N')
        o->nodes = number(letter, 1, NODES_MAX);
    else if (letter == 'L')
        o->last = number(letter, 0, EVENTS_MAX);
    else if (letter == 'W')
        o->wait_ms = duration(letter);
    else if (letter == 'M')
        o->interval_ms = duration(letter);
    else if (letter == 'G')
        add_filter(o);
}

static _Noreturn void reject_option(int result, const char *word)
{
    if (result == ':' && optopt == 'h')
        die(EXIT_CANNOT_ASK, "-h takes a host name, as in redis-cli. For help, use --help.");
    if (result == ':')
        die(EXIT_CANNOT_ASK, "%s needs a value", word);
    if (strncmp(word, "--", 2) != 0)
        die(EXIT_CANNOT_ASK, "unknown option '-%c'. See 'hearsayctl --help'.", optopt);
    /* The value of --password=... must not be printed. */
    die(EXIT_CANNOT_ASK, "unknown option '%.*s'. See 'hearsayctl --help'.", (int)strcspn(word, "="),
        word);
}

static void read_options(struct options *o, struct given *g, int argc, char **argv)
{
    static char host_and_port[HS_PASSWORD_LEN];
    for (int c; (c = getopt_long(argc, argv, short_options, long_options, NULL)) != -1;) {
        if (c == '?' || c == ':')
            reject_option(c, argv[optind - 1]);
        g->has[c] = true;
        take_value(o, g, c);
        if (c == 'a')
            hs_arguments_hide(optarg);
        if (c == 'h' && entry_join_port(optarg, argv[optind], host_and_port) != NULL) {
            g->hosts = host_and_port;
            optind++;
        }
    }
}

static void read_password(struct options *o, const char *path)
{
    static char password[HS_PASSWORD_LEN];
    if (o->password != NULL)
        die(EXIT_CANNOT_ASK, "give either --pass or --pass-file");
    const char *why = hs_password_read(path, password);
    if (why != NULL)
        die(EXIT_CANNOT_ASK, "--pass-file '%s': %s", path, why);
    o->password = password;
}

/* A NODE may be two words, HOST PORT. */
static void take_arguments(struct options *o, char **args, int args_n)
{
    static char host_and_port[HS_PASSWORD_LEN];
    const struct command *c = o->command;
    o->args = args;
    o->args_n = args_n;
    if (args_n > 0 && strcmp(c->arguments, " NODE") == 0) {
        bool has_port = entry_join_port(args[0], args[1], host_and_port) != NULL;
        o->node = has_port ? host_and_port : args[0];
        args_n -= has_port;
    }
    if (args_n < c->args_min || args_n > c->args_max)
        die(EXIT_CANNOT_ASK, "usage: hearsayctl [OPTION...] %s%s. See 'hearsayctl help %s'.",
            c->name, c->arguments, c->name);
}

static void check_usage(const struct options *o, const struct given *g)
{
    for (const char *p = command_options; *p != '\0'; p++)
        if (g->has[(int)*p] && strchr(o->command->options, *p) == NULL)
            die(EXIT_CANNOT_ASK, "--%s does not apply to '%s'", name_of(*p), o->command->name);
    for (const char *p = tls_options; *p != '\0'; p++)
        if (g->has[(int)*p] && !o->use_tls)
            die(EXIT_CANNOT_ASK, "--%s needs --tls", name_of(*p));
    if (g->has['M'] && !o->watch && strchr(o->command->options, 'w') != NULL)
        die(EXIT_CANNOT_ASK, "--interval needs --watch");
    if (o->user != NULL && o->password == NULL)
        die(EXIT_CANNOT_ASK, "--user needs a password: set REDISCLI_AUTH or use --pass-file");
}

static bool asks_for_json(int argc, char **argv)
{
    for (int i = 1; i < argc && strcmp(argv[i], "--") != 0; i++)
        if (strcmp(argv[i], "--json") == 0)
            return true;
    return false;
}

/* getopt_long() drops the --, and would take the name of an event such as -fail for options. A
 * backslash hides that sign, and means nothing in a pattern. Returns the words after the --. */
static int prepare_words(int argc, char **argv)
{
    bool has_events = false;
    for (int i = 1; i < argc; i++) {
        if (strcmp(argv[i], "--") == 0)
            return argc - i - 1;
        if (has_events && event_is_end(argv[i]) && asprintf(&argv[i], "\\%s", argv[i]) < 0)
            die(EXIT_CANNOT_ASK, "out of memory");
        has_events |= strcmp(argv[i], "events") == 0;
    }
    return 0;
}

static _Noreturn void exit_with_help(const char *topic)
{
    if (topic == NULL || strcmp(topic, "help") == 0)
        help_print();
    else
        help_print_command(command_find(topic));
    exit(EXIT_OK);
}

static char connection[256];

const char *options_connection(void)
{
    return connection;
}

/* A URL can contain a password, so it is not repeated. */
static void note_connection(const struct given *g, const char *socket_path)
{
    char port[16] = "";
    if (g->port != 0)
        snprintf(port, sizeof(port), "-p %u ", (unsigned)g->port);
    if (socket_path != NULL)
        snprintf(connection, sizeof(connection), "-s %.200s ", socket_path);
    else if (g->hosts == NULL)
        snprintf(connection, sizeof(connection), "%s", port);
    else if (strpbrk(g->hosts, "/@") == NULL)
        snprintf(connection, sizeof(connection), "-h %.200s %s", g->hosts, port);
}

void options_parse(struct options *o, int argc, char **argv)
{
    struct given g = {.hosts = NULL};
    *o = (struct options){
        .remote = {.connect_ms = 5000, .reply_ms = 5000, .reply_max = REPLY_MAX},
        .last = 20,
        .wait_ms = 120000,
        .interval_ms = 1000,
    };
    output_init(asks_for_json(argc, argv)); /* so that usage errors are JSON too */
    int words_n = prepare_words(argc, argv);
    read_options(o, &g, argc, argv);
    if (g.has['V']) {
        printf("hearsayctl %s\n", hs_build_version);
        exit(EXIT_OK);
    }
    if (optind < argc && strcmp(argv[optind], "help") == 0)
        exit_with_help(argv[optind + 1]);
    if (g.has['H'])
        exit_with_help(argv[optind]);
    output_init(g.has['J']);
    o->command = command_find(argv[optind]);
    o->use_tls = g.has['T'];
    o->tls.is_insecure = g.has['I'];
    o->all = g.has['A'];
    o->summary = g.has['Y'];
    o->replies = g.has['Z'];
    o->yes = g.has['y'];
    o->force = g.has['!'];
    o->follow = g.has['f'];
    o->watch = g.has['w'];
    o->has_interval = g.has['M'];
    o->has_timeout = g.has['t'];
    take_arguments(o, argv + optind + 1, argc - optind - 1);
    o->program_n = (int)hs_min(words_n, o->args_n);
    if (g.password_file != NULL)
        read_password(o, g.password_file);
    note_connection(&g, o->remote.socket_path);
    entry_choose(o, g.hosts, g.port);
    check_usage(o, &g);
}

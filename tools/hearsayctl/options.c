/* options.c - the command line. Options may come before or after the command. */
#include "ctl.h"

#include <getopt.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define COUNT(a) (sizeof(a) / sizeof((a)[0]))

enum { REPLY_MAX = 64 << 20, EVENTS_MAX = 4096, NODES_MAX = 65535 };

/* An option without a short form is identified by a capital letter. */
static const struct option long_options[] = {
    {"host", 1, NULL, 'h'},
    {"port", 1, NULL, 'p'},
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
    {"last", 1, NULL, 'L'},
    {"follow", 0, NULL, 'f'},
    {"help", 0, NULL, 'H'},
    {"version", 0, NULL, 'V'},
    {"no-auth-warning", 0, NULL, 'Q'},
    {0},
};
static const char short_options[] = ":h:p:s:a:t:yf";
static const char command_options[] = "ARNWyLf", tls_options[] = "CDEKSI";

static const struct command {
    const char *name, *usage, *options;
    int args_min, args_max;
    enum exit_status (*run)(const struct options *o);
} commands[] = {
    {"status", " [--all]", "A", 0, 0, run_status},
    {"create", " [--replicas N] [--nodes N] [--yes]", "ARNWy", 0, 0, run_create},
    {"why", " NODE", "", 1, 1, run_why},
    {"events", " [--last N] [--follow]", "Lf", 0, 0, run_events},
    {"check", "", "", 0, 0, run_check},
    {"switchover", " NODE", "y", 1, 1, run_switchover},
    {"pause", " DURATION [REASON]", "", 1, INT_MAX, run_pause},
    {"resume", "", "", 0, 0, run_resume},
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

static const char **text_option(struct options *o, int letter)
{
    const char *letters = "hsaUCDEKS", *at = strchr(letters, letter);
    const char **fields[] = {&o->remote.host,   &o->remote.socket_path, &o->password,
                             &o->user,          &o->tls.ca_file,        &o->tls.ca_dir,
                             &o->tls.cert_file, &o->tls.key_file,       &o->remote.sni};
    return at != NULL ? fields[at - letters] : NULL;
}

static void take_value(struct options *o, int letter)
{
    const char **text = text_option(o, letter);
    if (text != NULL)
        *text = optarg;
    else if (letter == 'p')
        o->remote.port = (uint16_t)number(letter, 1, UINT16_MAX);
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
}

static _Noreturn void reject_option(int result, const char *word)
{
    if (result == ':' && optopt == 'h')
        die(EXIT_CANNOT_ASK, "-h takes a host name, as in redis-cli. For help, use --help.");
    if (result == ':')
        die(EXIT_CANNOT_ASK, "%s needs a value", word);
    if (strncmp(word, "--", 2) != 0)
        die(EXIT_CANNOT_ASK, "unknown option '-%c'. See 'hearsayctl --help'.", optopt);
    die(EXIT_CANNOT_ASK, "unknown option '%s'. See 'hearsayctl --help'.", word);
}

static const struct command *find_command(const char *name)
{
    const char *known = "status, create, why, events, check, switchover, pause and resume";
    if (name == NULL)
        die(EXIT_CANNOT_ASK, "no command given. The commands are %s. See --help.", known);
    for (size_t i = 0; i < COUNT(commands); i++)
        if (strcmp(commands[i].name, name) == 0)
            return &commands[i];
    die(EXIT_CANNOT_ASK, "unknown command '%s'. The commands are %s.", name, known);
}

static void check_usage(const struct options *o, const struct command *c, const bool *given)
{
    if (o->args_n < c->args_min || o->args_n > c->args_max)
        die(EXIT_CANNOT_ASK, "usage: hearsayctl [-h HOST] [-p PORT] %s%s", c->name, c->usage);
    for (const char *p = command_options; *p != '\0'; p++)
        if (given[(int)*p] && strchr(c->options, *p) == NULL)
            die(EXIT_CANNOT_ASK, "--%s does not apply to '%s'", name_of(*p), c->name);
    for (const char *p = tls_options; *p != '\0'; p++)
        if (given[(int)*p] && !o->use_tls)
            die(EXIT_CANNOT_ASK, "--%s needs --tls", name_of(*p));
    if (o->user != NULL && o->password == NULL)
        die(EXIT_CANNOT_ASK, "--user needs a password: set REDISCLI_AUTH or use --pass");
}

static bool asks_for_json(int argc, char **argv)
{
    for (int i = 1; i < argc; i++)
        if (strcmp(argv[i], "--json") == 0)
            return true;
    return false;
}

void options_parse(struct options *o, int argc, char **argv)
{
    bool given[UCHAR_MAX + 1] = {false};
    const char *password = getenv("REDISCLI_AUTH");
    *o = (struct options){
        .remote = {.host = "127.0.0.1",
                   .port = 6379,
                   .connect_ms = 5000,
                   .reply_ms = 5000,
                   .reply_max = REPLY_MAX},
        .password = password != NULL && password[0] != '\0' ? password : NULL,
        .last = 20,
        .wait_ms = 120000,
    };
    output_init(asks_for_json(argc, argv)); /* so that usage errors are JSON too */
    for (int c; (c = getopt_long(argc, argv, short_options, long_options, NULL)) != -1;) {
        if (c == '?' || c == ':')
            reject_option(c, argv[optind - 1]);
        given[c] = true;
        take_value(o, c);
    }
    if (given['V']) {
        puts("hearsayctl " HS_VERSION);
        exit(EXIT_OK);
    }
    if (given['H'] || (optind < argc && strcmp(argv[optind], "help") == 0)) {
        help_print();
        exit(EXIT_OK);
    }
    output_init(given['J']);
    const struct command *command = find_command(argv[optind]);
    o->use_tls = given['T'];
    o->tls.is_insecure = given['I'];
    o->all = given['A'];
    o->yes = given['y'];
    o->follow = given['f'];
    o->run = command->run;
    o->args = argv + optind + 1;
    o->args_n = argc - optind - 1;
    check_usage(o, command, given);
}

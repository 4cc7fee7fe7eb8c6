/* arguments.c - the command line: what to do, and directives that win over the file's. */
#include "conf_int.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

/* A file behind an option would be read as its value, and the node start without what
 * it says: a password, say. Modules do take files. The rest of a password must not be quoted. */
static bool is_file_behind(const struct hs_arg *args, int n)
{
    struct stat st;
    const char *last = args[n - 1].p;
    const char *dot = strrchr(last, '.');
    int words_max = strcasecmp(args[0].p, "service") == 0 ? 4 : conf_is_tags(&args[0]) ? 3 : 2;
    if (n <= words_max || strcasecmp(args[0].p, "loadmodule") == 0 || conf_may_be_secret(args[0].p))
        return false;
    if (words_max > 2 && strchr(last, '=') != NULL)
        return false;
    return last[0] == '/' || strncmp(last, "./", 2) == 0 || strncmp(last, "../", 3) == 0 ||
           (dot != NULL && strcmp(dot, ".conf") == 0) ||
           (stat(last, &st) == 0 && S_ISREG(st.st_mode));
}

/* --name=value, or --name and the words up to the next --name; the first of these may be
 * one word with it ("--port 7000"). Returns how many arguments were used, 0 if it failed. */
static int option(struct conf_loader *l, int argc, char **argv)
{
    struct hs_arg args[CONF_WORDS_MAX];
    char whole[CONF_VALUE_MAX];
    int used = 1, n = 1;
    size_t name_n = strcspn(argv[0] + 2, "= \t");
    size_t len = strlen(argv[0] + 2);
    const char *behind = argv[0] + 2 + name_n;
    if (len >= sizeof(whole))
        return conf_refuse(l, "the value of '%.*s' is too long", (int)(name_n < 100 ? name_n : 100),
                           argv[0] + 2);
    memcpy(whole, argv[0] + 2, len + 1);
    if (*behind == '=') {
        whole[name_n] = '\0';
        args[0] = (struct hs_arg){whole, name_n};
        args[1] = (struct hs_arg){whole + name_n + 1, len - name_n - 1};
        return conf_load_words(l, args, 2) ? 1 : 0;
    }
    args[0] = (struct hs_arg){whole, len};
    if (*behind != '\0')
        n = hs_resp_split(whole, args, CONF_WORDS_MAX);
    if (n <= 0)
        return conf_refuse(l, "unbalanced quotes behind --%.*s", (int)(name_n < 100 ? name_n : 100),
                           argv[0] + 2);
    for (; used < argc && n < CONF_WORDS_MAX && strncmp(argv[used], "--", 2) != 0; used++)
        args[n++] = (struct hs_arg){argv[used], strlen(argv[used])};
    if (is_file_behind(args, n))
        return conf_refuse(
            l, "'%.200s' follows --%.100s; a configuration file comes before all options",
            args[n - 1].p, args[0].p);
    return conf_load_words(l, args, n) ? used : 0;
}

static int reload_option(struct conf_loader *l, const char *text)
{
    int64_t pid;
    if (!conf_whole(text, 10, &pid) || pid < 1 || pid > INT32_MAX) {
        conf_refuse(l, "--reload takes the process ID of a running hearsayd");
        return -1;
    }
    l->r->mode = HS_CONF_RELOAD;
    l->r->reload_pid = (int32_t)pid;
    return 2;
}

/* What to do instead of running. Returns the arguments used, 0 if it is none of
 * these, -1 if it failed. */
static int mode(struct conf_loader *l, int argc, char **argv)
{
    const char *a = argv[0];
    if (strcmp(a, "--help") == 0 || strcmp(a, "-h") == 0)
        l->r->mode = HS_CONF_HELP;
    else if (strcmp(a, "--version") == 0 || strcmp(a, "-v") == 0)
        l->r->mode = HS_CONF_VERSION;
    else if (strcmp(a, "--check-config") == 0)
        l->r->mode = HS_CONF_CHECK;
    else if (strcmp(a, "--explain") == 0)
        l->r->mode = HS_CONF_EXPLAIN;
    else if (strcmp(a, "--reload") == 0)
        return reload_option(l, argc > 1 ? argv[1] : "");
    else
        return conf_explain_option(l, argc, argv);
    return 1;
}

static bool options(struct conf_loader *l, int argc, char **argv)
{
    conf_explain_defaults(&l->r->workload);
    for (int i = 0; i < argc;) {
        int used = mode(l, argc - i, argv + i);
        if (used == 0 && strncmp(argv[i], "--", 2) != 0)
            return conf_refuse(l,
                               "'%.200s' is not an option; options start with --, and the "
                               "configuration file must come first",
                               argv[i]);
        if (used == 0)
            used = option(l, argc - i, argv + i);
        if (used <= 0)
            return false;
        i += used;
    }
    return conf_explain_check(l);
}

/* A valkey.conf may have more: with no data there is none but the first. */
static void settle(struct conf_loader *l)
{
    if (l->c->cluster_databases == 1)
        return;
    conf_warn(l, "cluster-databases is 1 here: hearsay keeps no data");
    l->c->cluster_databases = 1;
}

static void warn_count_scope(struct conf_loader *l)
{
    if (l->c->count_scope == HS_COUNT_FLEET && !hs_conf_is_fleet(l->c))
        conf_warn(l, "'pubsub-count-scope fleet' is set outside a fleet: cluster clients add up "
                     "the counts of all nodes, and so count each subscriber several times");
}

/* Nobody would see it before a master is dead, and no quorum there. */
static void warn_guard(struct conf_loader *l)
{
    if (l->c->guard != HS_GUARD_NO && l->c->requirepass[0] == '\0' && conf_needs_login(l->c))
        conf_warn(l, "guards log in at each other with requirepass, and 'user default' lets nobody "
                     "in without: set the same requirepass on all guards");
}

/* As in Redis, the line wins. An operator who set requirepass believes the node is protected. */
static void warn_default_user(struct conf_loader *l)
{
    struct hs_user u;
    char hash[HS_HASH_LEN];
    const char *password = l->c->requirepass;
    if (password[0] == '\0' || hs_conf_user(l->c, "default", 7) == NULL)
        return;
    hs_user_get(l->c, "default", 7, &u);
    hs_conf_hash(password, strlen(password), hash);
    if (!u.is_on || strstr(u.part[HS_USER_PASSWORDS], hash) != NULL)
        return;
    hs_conf_warn(l->r, &l->r->users[conf_user_ix(l->c, "default", 7)],
                 strstr(u.part[HS_USER_FLAGS], "nopass") != NULL
                     ? "'user default' overrides requirepass: clients need NO password. Replace "
                       "'nopass' with '>PASSWORD' in this line"
                     : "'user default' overrides requirepass: clients cannot log in with that "
                       "password. Add '>PASSWORD' to this line to accept it");
}

static bool is_loopback(const char *host)
{
    host += host[0] == '-';
    return strncmp(host, "127.", 4) == 0 || strcmp(host, "::1") == 0 ||
           strcmp(host, "localhost") == 0;
}

bool conf_binds_only_loopback(const struct hs_conf *c)
{
    for (uint32_t i = 0; i < c->bind_n; i++)
        if (!is_loopback(c->bind[i]))
            return false;
    return true;
}

/* A seed admits a node only after it has connected back to the node's bus port. */
static void warn_loopback(struct conf_loader *l)
{
    const struct hs_conf *c = l->c;
    if (!conf_binds_only_loopback(c))
        return;
    for (uint32_t i = 0; i < c->join_n; i++) {
        if (is_loopback(c->join[i].name))
            continue;
        hs_conf_warn(l->r, &l->r->places[hs_conf_find("bind", 4)],
                     "'bind' has only loopback addresses, so a seed of 'join' on another host "
                     "cannot connect back. Add this host's address to 'bind'");
        return;
    }
}

/* Refuses a `join` of which every value was empty. */
static bool check_seeds(struct conf_loader *l)
{
    const struct hs_conf_place *at = &l->r->places[hs_conf_find("join", strlen("join"))];
    return !at->is_set || l->c->join_n > 0 ||
           hs_conf_refuse(l->r, at, "join is empty; give a value, or leave the directive out");
}

/* Redis's ACL SAVE writes a default user without a password, so a shared file often has one. */
static bool load_access(struct conf_loader *l, const char *dir)
{
    bool had_login = conf_needs_login(l->c);
    if (!conf_load_aclfile(l, dir))
        return false;
    if (had_login && !conf_needs_login(l->c))
        return hs_conf_refuse(l->r, &l->r->users[conf_user_ix(l->c, "default", 7)],
                              "this 'user default' would override requirepass, so clients would "
                              "need no password. Replace 'nopass' with '>PASSWORD', or set "
                              "'aclfile \"\"' to run without this file's users");
    return conf_check_restrictions(l);
}

int hs_conf_load(struct hs_conf *c, int argc, char **argv, struct hs_conf_result *r)
{
    char real[PATH_MAX];
    struct stat st;
    *r = (struct hs_conf_result){.mode = HS_CONF_RUN};
    hs_conf_defaults(c);
    if (getcwd(c->started_in, sizeof(c->started_in)) == NULL)
        c->started_in[0] = '\0';
    struct conf_loader l = {.c = c, .r = r, .place = "command line"};
    int first = 1;
    bool standard = argc > 1 && strcmp(argv[1], "-") == 0;
    if (standard || (argc > 1 && argv[1][0] != '-')) {
        if (!conf_load_file(&l, argv[1]))
            return -1;
        if (!standard && realpath(argv[1], real) != NULL)
            snprintf(r->file, sizeof(r->file), "%s", real);
        r->is_from_pipe = standard || stat(argv[1], &st) != 0 || !S_ISREG(st.st_mode);
        first = 2;
    }
    if ((argc > first && !options(&l, argc - first, argv + first)) || !check_seeds(&l))
        return -1;
    bool is_for_start = r->mode == HS_CONF_RUN || r->mode == HS_CONF_CHECK;
    if (is_for_start && !load_access(&l, c->dir))
        return -1;
    conf_fleet_defaults(c, c->fleet, r);
    settle(&l);
    conf_settle_synonyms(c);
    warn_loopback(&l);
    warn_default_user(&l);
    warn_guard(&l);
    warn_count_scope(&l);
    return 0;
}

/* The process has entered `dir` since its start. */
void conf_main_path(const struct hs_conf_source *s, char path[CONF_MAIN_PATH_MAX])
{
    bool is_relative = s->argv[1][0] != '/';
    snprintf(path, CONF_MAIN_PATH_MAX, "%s%s%s", is_relative ? s->read.started_in : "",
             is_relative ? "/" : "", s->argv[1]);
}

static bool load_main(struct conf_loader *l, const char *path, const struct hs_buffer *text)
{
    if (text == NULL)
        return conf_load_file(l, path);
    struct conf_loader inner = *l;
    size_t mark_n = hs_text_mark_len(text->p, text->n);
    inner.place = path;
    inner.depth = 1;
    inner.file = conf_add_file(l->r, path);
    return conf_load_text(&inner, text->p + mark_n, text->n - mark_n);
}

bool conf_load_again(const struct hs_conf_source *s, const struct hs_buffer *text,
                     struct hs_conf_files *out)
{
    char path[CONF_MAIN_PATH_MAX];
    struct conf_loader l = {
        .c = &out->conf, .r = &out->loaded, .place = "command line", .from = s->read.started_in};
    HS_ASSERT(s->argc > 1);
    int first = strncmp(s->argv[1], "--", 2) == 0 ? 1 : 2;
    conf_main_path(s, path);
    memset(l.r, 0, sizeof(*l.r));
    hs_conf_defaults(l.c);
    if ((first == 2 && !load_main(&l, path, text)) ||
        !options(&l, s->argc - first, s->argv + first) || !check_seeds(&l) || !load_access(&l, "."))
        return false;
    conf_fleet_defaults(l.c, l.c->fleet, l.r);
    settle(&l);
    return true;
}

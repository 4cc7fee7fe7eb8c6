/* copy.c - the configuration from which --tune starts its targets.
 *
 * The copy takes only the directives of cost_directives from the user's file. Nothing else can
 * reach a target, so a target knows no seed, state file, service, script or certificate, even if a
 * later release adds such a directive.
 */
#include "tune.h"

#include <errno.h>
#include <fcntl.h>
#include <openssl/rand.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

/* The copy has its own value for these, or they cost nothing. */
static const char *const replaced[] = {
    "availability-zone", "bind",         "bus-allow",    "cluster-config-file",
    "cluster-key-file",  "cluster-name", "cluster-port", "consul-bind",
    "consul-port",       "daemonize",    "dir",          "dns-bind",
    "dns-port",          "fleet",        "join",         "logfile",
    "metrics-bind",      "metrics-port", "pidfile",      "port",
    "requirepass",       "supervised",   NULL,
};

int copy_read(struct tune *t)
{
    /* With --explain, the loader opens no file but those with directives. */
    char path[HS_REAL_PATH_MAX], name[] = "hearsayd", mode[] = "--explain", nodes[] = "--nodes=2";
    char *argv[] = {name, path, mode, nodes, NULL};
    const struct hs_conf *c = &t->file.conf;
    struct stat st;

    if (realpath(t->o.tune, path) == NULL || stat(path, &st) != 0)
        return refuse("cannot read %s: %s", t->o.tune, strerror(errno));
    if (!S_ISREG(st.st_mode))
        return refuse("--tune needs a configuration file, and %s is no regular file", t->o.tune);
    if (hs_conf_load(&t->file.conf, sizeof(argv) / sizeof(argv[0]) - 1, argv, &t->file.loaded) != 0)
        return refuse("%s", t->file.loaded.why);
    if (!hs_conf_is_fleet(c))
        return refuse("--tune measures a fleet member, but %s has no line 'fleet NAME'. For a "
                      "cluster with slots, see --help steady and --help compare.",
                      t->o.tune);
    t->has_dns = c->dns_port != 0 || (options_has(&t->o, "queries") && t->o.queries > 0);
    t->has_consul = c->consul_port != 0 || t->o.watchers > 0;
    return 0;
}

static bool is_among(const char *name, const char *const *names)
{
    while (*names != NULL && strcmp(name, *names) != 0)
        names++;
    return *names != NULL;
}

/* The values of cost_directives are numbers and plain words, which need no quotes. */
static void put_directives(struct tune *t, struct hs_buffer *out)
{
    struct hs_buffer left_out = hs_buffer_fixed(t->left_out, sizeof(t->left_out));
    char value[HS_PATH_MAX];

    if (t->file.conf.services.fields.n > 0)
        hs_buffer_puts(&left_out, "the checks of the service lines");
    for (uint32_t i = 0; i < hs_conf_count(); i++) {
        const char *name = hs_conf_name(i);

        if (!t->file.loaded.places[i].is_set || is_among(name, replaced))
            continue;
        if (is_among(name, cost_directives)) {
            hs_conf_get(&t->file.conf, i, value, sizeof(value));
            hs_buffer_printf(out, "%s %s\n", name, value);
        } else {
            hs_buffer_printf(&left_out, "%s%s", left_out.n > 0 ? ", " : "", name);
        }
    }
}

static int write_file(const char *path, const char *text)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR);
    bool is_written = fd >= 0 && dprintf(fd, "%s\n", text) == (int)strlen(text) + 1;
    int status = is_written ? 0 : refuse("cannot write %s: %s", path, strerror(errno));

    if (fd >= 0)
        close(fd);
    return status;
}

/* A key stands in for tls-cluster too, because both encrypt with TLS. */
static int write_key(struct tune *t)
{
    char key[HS_KEY_TEXT_LEN];

    if (!hs_conf_has_key(&t->file.conf) && !t->file.conf.tls_cluster)
        return 0;
    snprintf(t->key, sizeof(t->key), "%s/key", t->dir);
    t->o.key_file = t->key;
    return hs_key_generate(key) ? write_file(t->key, key) : refuse("OpenSSL cannot generate a key");
}

int copy_write(struct tune *t)
{
    struct hs_buffer out = {0};
    unsigned long long secret[3];

    if (RAND_bytes((unsigned char *)secret, sizeof(secret)) != 1)
        return refuse("OpenSSL cannot generate a password");
    if (write_key(t) != 0)
        return 2;
    snprintf(t->password, sizeof(t->password), "%016llx%016llx", secret[0], secret[1]);
    t->o.password = t->password;
    hs_buffer_printf(&out, "fleet tune-%016llx\nbind 127.0.0.1\nrequirepass %s\n", secret[2],
                     t->password);
    if (t->o.zones > 0) /* one of the zones of the emulated members */
        hs_buffer_puts(&out, "availability-zone az-0\n");
    put_directives(t, &out);
    snprintf(t->copy, sizeof(t->copy), "%s/copy.conf", t->dir);
    int status = out.failed ? refuse("not enough memory") : write_file(t->copy, out.p);

    hs_buffer_free(&out);
    return status;
}

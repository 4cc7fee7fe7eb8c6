/* estimate.c - asks hearsayd --explain for the arithmetic of the load. That command opens no port,
 * and writes no file. */
#include "tune.h"

#include <errno.h>
#include <math.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

enum { WORDS_MAX = 32, WORD_SIZE = 48 };

struct command {
    const char *words[WORDS_MAX];
    char numbers[WORDS_MAX][WORD_SIZE];
    uint32_t n;
};

static void add_number(struct command *c, const char *option, double value)
{
    snprintf(c->numbers[c->n], WORD_SIZE, "--%s=%.10g", option, value);
    c->words[c->n] = c->numbers[c->n];
    c->n++;
}

static void add_load(struct command *c, const struct tune *t)
{
    const struct options *o = &t->o;

    add_number(c, "nodes", o->peers);
    add_number(c, "zones", o->zones);
    add_number(c, "host-services", o->host_services);
    add_number(c, "churn", o->churn);
    add_number(c, "queries", o->queries);
    add_number(c, "watchers", o->watchers);
    if (options_has(o, "services"))
        add_number(c, "services", o->services);
    if (options_has(o, "instance-tags"))
        add_number(c, "instance-tags", o->instance_tags);
    if (o->rate == 0)
        return;
    add_number(c, "rate", o->rate);
    add_number(c, "payload", o->payload_len);
    add_number(c, "publishers", o->publishers);
    add_number(c, "subscribers", o->subscribers);
}

/* The file may be that of another host, whose directory is missing here. */
static _Noreturn void become_explain(const struct tune *t, int fd)
{
    const struct hs_conf *conf = &t->file.conf;
    struct command c = {{t->hearsayd, t->file.loaded.file, "--explain", "--json"}, .n = 4};

    add_load(&c, t);
    if (t->has_dns && conf->dns_port == 0)
        add_number(&c, "dns-port", 1);
    if (t->has_consul && conf->consul_port == 0)
        add_number(&c, "consul-port", 2);
    if (access(conf->dir, X_OK) != 0) {
        c.words[c.n++] = "--dir";
        c.words[c.n++] = t->dir;
    }
    if (dup2(fd, STDOUT_FILENO) >= 0)
        execvp(t->hearsayd, (char *const *)c.words);
    _exit(refuse("cannot run %s: %s. It must lie beside this tool, or in PATH", t->hearsayd,
                 strerror(errno)));
}

static int run_explain(struct tune *t, int64_t deadline_ns)
{
    int ends[2], status = 0;

    if (pipe(ends) != 0)
        return refuse("cannot run hearsayd: %s", strerror(errno));
    pid_t parent = getpid(), pid = fork();

    if (pid == 0) {
        child_follow(parent);
        become_explain(t, ends[1]);
    }
    close(ends[1]);
    int err = pid < 0 ? -errno : text_read(ends[0], &t->estimate_text, deadline_ns);

    close(ends[0]);
    if (pid > 0 && err != 0)
        kill(pid, SIGKILL);
    if (pid > 0)
        (void)TEMP_FAILURE_RETRY(waitpid(pid, &status, 0));
    if (is_interrupted)
        return 2;
    if (err != 0)
        return refuse("hearsayd --explain has failed: %s", strerror(-err));
    t->estimate = json_parse(t->estimate_text.p);
    return status == 0 && t->estimate.n > 0
               ? 0
               : refuse("hearsayd --explain has failed for %s, so nothing was measured", t->o.tune);
}

/* A figure that does not apply is absent. */
static uint32_t whole(const struct tune *t, const char *section, const char *key)
{
    double v = json_number(json_member(t->estimate, section), key);

    return isnan(v) ? 0 : (uint32_t)v;
}

int estimate_read(struct tune *t, int64_t deadline_ns)
{
    struct options *o = &t->o;

    if (run_explain(t, deadline_ns) != 0)
        return 2;
    o->services = whole(t, "load", "services");
    o->instance_tags = whole(t, "load", "instance_tags");
    t->hops = whole(t, "broadcast", "hops_max");
    if (o->services > HS_NARROW_INSTANCES_MAX)
        return refuse("%s has %u instances, but this tool emulates at most %d on each member. Add "
                      "--services %d",
                      o->tune, o->services, HS_NARROW_INSTANCES_MAX, HS_NARROW_INSTANCES_MAX);
    return mode_conflict(o) == NULL ? 0 : refuse("%s. See --help tune.", mode_conflict(o));
}

/* environ.c - the process: its directory, terminal, limits and pid file. */
#include "daemon_int.h"

#include "hearsay/descriptors.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
    FDS_OWN = 64,        /* log, lock, listeners, temporary files, the monitor's 19 connections */
    FDS_METRICS = 136,   /* 128 connections, the listener, what its library opens */
    FDS_PER_REACTOR = 4, /* ring, doorbell, and what a library may open */
    CLIENTS_MIN = 16,    /* fewer are of no use: redis-cli --cluster needs several */
    NODES_MIN = 16,
    FLEET_PEERS_MAX = 2048, /* a fleet member links only to its neighbours, joiners and suspects */
};

int daemon_enter_dir(struct daemon *d)
{
    char *dir = d->conf.dir;
    char full[2 * HS_PATH_MAX];
    hs_conf_full_path(dir, full, sizeof(full));
    if (chdir(dir) != 0 || (!hs_conf_is_fleet(&d->conf) && access(".", W_OK | X_OK) != 0))
        return daemon_fail(
            d, DAEMON_REFUSED,
            "The directory '%s' cannot be used: %s. nodes.conf has to be written there: create the "
            "directory, give this user write permission, or change 'dir'.",
            full, strerror(errno));
    d->server.is_in_dir = true;
    /* From here on relative to itself it would be somewhere else. */
    char absolute[HS_PATH_MAX];
    if (getcwd(absolute, sizeof(absolute)) != NULL)
        memcpy(dir, absolute, sizeof(absolute));
    return DAEMON_OK;
}

/* The parent stays until the child says how its start went, so that a script
 * which starts a daemon learns of a failure, and the text reaches its terminal. */
static int wait_for_child(int fd)
{
    unsigned char code;
    ssize_t n;
    do {
        n = read(fd, &code, 1);
    } while (n < 0 && errno == EINTR);
    if (n == 1)
        return code;
    fprintf(stderr, "hearsayd: The background process ended before it was ready.\n");
    return DAEMON_REFUSED;
}

int daemon_detach(struct daemon *d)
{
    if (!d->conf.daemonize)
        return DAEMON_OK;
    int fds[2];
    if (pipe2(fds, O_CLOEXEC) != 0)
        return daemon_fail(d, DAEMON_REFUSED, "Cannot daemonize: pipe: %s.", strerror(errno));
    pid_t pid = fork();
    if (pid < 0)
        return daemon_fail(d, DAEMON_REFUSED, "Cannot daemonize: fork: %s.", strerror(errno));
    close(fds[pid == 0 ? 0 : 1]);
    if (pid > 0) {
        int code = wait_for_child(fds[0]);
        if (code == DAEMON_OK)
            daemon_show_own_log(d);
        _exit(code);
    }
    d->parent_fd = fds[1];
    setsid();
    return DAEMON_OK;
}

void daemon_report(struct daemon *d, int code)
{
    if (d->parent_fd < 0)
        return;
    hs_log_flush();
    int null = open("/dev/null", O_RDWR | O_CLOEXEC);
    if (null >= 0) {
        for (int fd = 0; fd <= 2; fd++)
            dup2(null, fd);
        close(null);
    }
    unsigned char byte = (unsigned char)code;
    if (write(d->parent_fd, &byte, 1) != 1)
        hs_log(HS_LOG_DEBUG, "The parent process no longer waits for the start-up result.");
    close(d->parent_fd);
    d->parent_fd = -1;
}

/* One link in each direction. */
static uint32_t fds_per_peer(const struct daemon *d)
{
    return 2 + daemon_plugins_needs(d).fds_per_peer;
}

static uint64_t fds_for(const struct daemon *d, uint32_t nodes, uint32_t clients)
{
    uint32_t peers = nodes - 1;
    if (hs_conf_is_fleet(&d->conf) && peers > FLEET_PEERS_MAX)
        peers = FLEET_PEERS_MAX;
    return fds_per_peer(d) * (uint64_t)peers + clients + FDS_OWN + FDS_PER_REACTOR * d->reactors_n +
           (d->conf.metrics_port != 0 ? FDS_METRICS : 0) + daemon_plugins_needs(d).fds;
}

/* Each reactor has places for links of all peers, and strangers may take them. Then nodes.conf is
 * to be saved all the same, so more is asked for than the cluster needs. */
static uint64_t fds_at_most(const struct daemon *d)
{
    const struct hs_conf *c = &d->conf;
    uint64_t links = 2 * (uint64_t)c->nodes_max + DAEMON_CONNS_SPARE;
    return fds_for(d, c->nodes_max, c->maxclients) + d->reactors_n * links +
           daemon_plugins_needs(d).optional_fds;
}

uint64_t daemon_fds_needed(const struct daemon *d, uint32_t nodes)
{
    const struct hs_conf *c = &d->conf;
    return fds_for(d, nodes > c->nodes_max ? nodes : c->nodes_max, c->maxclients) +
           daemon_plugins_needs(d).optional_fds;
}

/* A full mesh needs all its links, so the bus and the client port keep their worst case. A fleet
 * member's ports share the files instead. */
void daemon_count_optional_fds(struct daemon *d)
{
    struct rlimit limit = {0};
    uint64_t taken = fds_for(d, d->conf.nodes_max, d->conf.maxclients);
    getrlimit(RLIMIT_NOFILE, &limit);
    d->server.fds_max = limit.rlim_cur;
    d->server.optional_fds = limit.rlim_cur > taken ? limit.rlim_cur - taken : 0;
    if (hs_conf_is_fleet(&d->conf))
        d->server.optional_fds = UINT32_MAX;
}

/* The soft limit after asking for need. Only a privileged process may raise the
 * hard one too; any other gets what the hard one allows. */
static uint64_t raise_limit(uint64_t need)
{
    struct rlimit limit;
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0)
        return 0;
    if (limit.rlim_cur >= need)
        return limit.rlim_cur;
    struct rlimit wish = {
        .rlim_cur = need,
        .rlim_max = need > limit.rlim_max ? need : limit.rlim_max,
    };
    if (setrlimit(RLIMIT_NOFILE, &wish) == 0)
        return need;
    wish = (struct rlimit){.rlim_cur = limit.rlim_max, .rlim_max = limit.rlim_max};
    if (need > limit.rlim_max && setrlimit(RLIMIT_NOFILE, &wish) == 0)
        return limit.rlim_max;
    return limit.rlim_cur;
}

/* Nobody asked for a cluster of the default size: it shares the shortage with
 * the clients, a quarter for them. False if the cluster needs no share of it. */
static bool share_limit(struct daemon *d, uint64_t limit)
{
    struct hs_conf *c = &d->conf;
    uint64_t quarter = limit / 4 > CLIENTS_MIN ? limit / 4 : CLIENTS_MIN;
    uint32_t clients = quarter < c->maxclients ? (uint32_t)quarter : c->maxclients;
    uint32_t nodes = (uint32_t)((limit - fds_for(d, 1, clients)) / fds_per_peer(d)) + 1;
    if (fds_for(d, c->nodes_max, clients) <= limit)
        return false;
    hs_log(HS_LOG_NOTICE,
           "cluster-nodes-max lowered from %" PRIu32 " to %" PRIu32 " and maxclients from %" PRIu32
           " to %" PRIu32 ": the limit of open files is %" PRIu64 ", and %" PRIu64
           " are needed. Raise 'ulimit -n'.",
           c->nodes_max, nodes, c->maxclients, clients, limit,
           fds_for(d, c->nodes_max, c->maxclients));
    c->maxclients_asked = c->maxclients;
    c->nodes_max = nodes;
    c->maxclients = clients;
    return true;
}

/* A fleet member lists members without linking to them, so no setting is lowered. A quarter of the
 * files stays for links, probes and saves, and the rest goes to whichever port needs them. */
static int share_in_fleet(const struct daemon *d, uint64_t limit)
{
    enum { FDS_MIN = 256 }; /* leaves links a reserve while each port has its few clients */
    uint64_t least = FDS_MIN + FDS_PER_REACTOR * (d->reactors_n - 1ULL);
    uint64_t ceiling = limit - (uint64_t)hs_max((int64_t)limit / 4, FDS_MIN / 2);
    if (limit < least)
        return daemon_fail(d, DAEMON_REFUSED,
                           "This member needs at least %" PRIu64 " open files, and the limit is "
                           "%" PRIu64 ". Raise 'ulimit -n' (systemd: LimitNOFILE).",
                           least, limit);
    ceiling = (uint64_t)hs_max((int64_t)ceiling,
                               (int64_t)limit - (int64_t)fds_for(d, d->conf.nodes_max, 0));
    hs_descriptors_set_ceiling((int)ceiling);
    hs_log(HS_LOG_NOTICE,
           "The limit of open files is %" PRIu64 ", so the ports refuse further clients while "
           "%" PRIu64 " files are open. Raise 'ulimit -n' if they need more.",
           limit, ceiling);
    return DAEMON_OK;
}

int daemon_raise_fd_limit(struct daemon *d)
{
    struct hs_conf *c = &d->conf;
    uint64_t need = fds_for(d, c->nodes_max, c->maxclients);
    uint64_t limit = raise_limit(fds_at_most(d));
    if (limit < need)
        limit = raise_limit(need);
    if (hs_conf_is_fleet(c))
        return limit >= daemon_fds_needed(d, 0) ? DAEMON_OK : share_in_fleet(d, limit);
    if (limit >= need)
        return DAEMON_OK;
    if (!hs_conf_was_set(&d->loaded, "cluster-nodes-max") &&
        limit >= 2 * fds_for(d, NODES_MIN, CLIENTS_MIN) && share_limit(d, limit))
        return DAEMON_OK;
    if (limit < fds_for(d, c->nodes_max, CLIENTS_MIN))
        return daemon_fail(d, DAEMON_REFUSED,
                           "cluster-nodes-max %" PRIu32 " needs at least %" PRIu64
                           " open files, and the limit is %" PRIu64
                           ". Raise 'ulimit -n' (systemd: LimitNOFILE), or lower "
                           "cluster-nodes-max.",
                           c->nodes_max, fds_for(d, c->nodes_max, CLIENTS_MIN), limit);
    /* The size of the cluster was asked for, so clients give way, as in the
     * stock server: they can come again. */
    uint32_t clients = (uint32_t)(limit - fds_for(d, c->nodes_max, 0));
    hs_log(HS_LOG_WARNING,
           "maxclients lowered from %" PRIu32 " to %" PRIu32 ": the limit of open files is %" PRIu64
           ", and %" PRIu64 " are needed. Raise 'ulimit -n'.",
           c->maxclients, clients, limit, need);
    c->maxclients_asked = c->maxclients;
    c->maxclients = clients;
    return DAEMON_OK;
}

void daemon_write_pidfile(struct daemon *d)
{
    if (d->conf.pidfile[0] == 0 || d->skips_pidfile)
        return;
    FILE *f = fopen(d->conf.pidfile, "we");
    bool ok = f != NULL && fprintf(f, "%ld\n", (long)getpid()) > 0;
    if (f != NULL && fclose(f) != 0)
        ok = false;
    if (ok)
        daemon_own_file(&d->pidfile, d->conf.pidfile);
    /* As in the stock server a node without a pid file is still a good node. */
    if (!ok)
        hs_log(HS_LOG_WARNING,
               "Cannot write the pid file '%s': %s. The node runs without a pid file. Create the "
               "directory with write permission for this user, or change 'pidfile'.",
               d->conf.pidfile, strerror(errno));
}

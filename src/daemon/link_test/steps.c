/* steps.c - the steps of one connection test. A step that fails sets the result. */
#include "link_test.h"

#include "hearsay/tcp_sample.h"

#include <errno.h>
#include <linux/errqueue.h>
#include <netdb.h>
#include <netinet/icmp6.h>
#include <netinet/ip_icmp.h>
#include <poll.h>
#include <stdalign.h>
#include <string.h>
#include <unistd.h>

enum {
    CONNECT_MS = 3400, /* the kernel gives up ARP after 3 s */
    ATTEMPT_MS = 150,
    STOP_MS = 50,
    SLOW_MS = LINK_TEST_REPLY_MS / 4, /* a PING over TLS takes several round trips */
    ICMP6_POLICY_FAILED = 5,
};

static bool await(const struct link_probe *p, int fd, short events, int ms)
{
    for (; ms > 0 && !atomic_load(p->asker.stop); ms -= STOP_MS)
        if (poll(&(struct pollfd){.fd = fd, .events = events}, 1, STOP_MS) > 0)
            return true;
    return false;
}

/* A host refuses a closed TCP port with a reset, so only a firewall sends "port unreachable". */
static enum link_cause cause_of_icmp(const struct sock_extended_err *e)
{
    uint8_t code = e->ee_code;

    if (e->ee_origin == SO_EE_ORIGIN_ICMP6 && e->ee_type == ICMP6_DST_UNREACH) {
        if (code == ICMP6_DST_UNREACH_ADMIN || code == ICMP6_DST_UNREACH_NOPORT ||
            code == ICMP6_POLICY_FAILED)
            return CAUSE_REJECTED;
        return code == ICMP6_DST_UNREACH_ADDR ? CAUSE_NO_HOST : CAUSE_NO_ROUTE;
    }
    if (e->ee_origin != SO_EE_ORIGIN_ICMP || e->ee_type != ICMP_DEST_UNREACH)
        return CAUSE_NO_ROUTE;
    if (code == ICMP_PORT_UNREACH || code == ICMP_PROT_UNREACH || code == ICMP_NET_ANO ||
        code == ICMP_HOST_ANO || code == ICMP_PKT_FILTERED)
        return CAUSE_REJECTED;
    return code == ICMP_HOST_UNREACH ? CAUSE_NO_HOST : CAUSE_NO_ROUTE;
}

/* A firewall, a router and a missing host all cause EHOSTUNREACH. The ICMP message differs. */
static bool explain_icmp(struct link_probe *p, int fd)
{
    struct {
        struct sock_extended_err error;
        struct sockaddr_in6 sender;
    } icmp;
    alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof(icmp))] = {0};
    struct msghdr m = {.msg_control = control, .msg_controllen = sizeof(control)};
    char sender[NI_MAXHOST] = "an unknown host";

    if (recvmsg(fd, &m, MSG_ERRQUEUE) < 0 || m.msg_controllen < CMSG_LEN(sizeof(icmp.error)))
        return false;
    memcpy(&icmp, control + CMSG_LEN(0), sizeof(icmp));
    getnameinfo((struct sockaddr *)&icmp.sender, sizeof(icmp.sender), sender, sizeof(sender), NULL,
                0, NI_NUMERICHOST);
    enum link_cause cause =
        strcmp(sender, p->ip) == 0 ? CAUSE_REJECTED : cause_of_icmp(&icmp.error);

    link_probe_end(p, cause, "%s (ICMP type %u, code %u, from %s)",
                   cause == CAUSE_REJECTED  ? "a firewall rejects the connection"
                   : cause == CAUSE_NO_HOST ? "no host is found at that address"
                                            : "a router has no route to that address",
                   icmp.error.ee_type, icmp.error.ee_code, sender);
    return true;
}

/* Routes of the types `blackhole` and `prohibit` cause EINVAL and EACCES. */
static void explain_error(struct link_probe *p, int err, bool was_sent)
{
    if (err == ECONNREFUSED)
        link_probe_end(
            p, CAUSE_REFUSED, "the host refuses the connection%s",
            p->pings ? ". Either the process has ended, or another device has that address" : "");
    else if (err == EPERM)
        link_probe_end(p, CAUSE_REJECTED,
                       "a firewall of this node's own host rejects the connection");
    else if (!was_sent &&
             (err == ENETUNREACH || err == EHOSTUNREACH || err == EINVAL || err == EACCES))
        link_probe_end(p, CAUSE_NO_ROUTE, "this node's own host has no route to that address");
    else
        link_probe_end(p, CAUSE_UNTESTED, "the connection failed: %s", strerror(err));
}

int link_dial(const char *ip, uint16_t port, const char *source_ip, int *err)
{
    struct sockaddr_in6 from = {0}, to = {0};
    uint32_t len = hs_socket_address(ip, port, &to);
    bool is_v6 = to.sin6_family == AF_INET6;
    bool binds = source_ip != NULL && hs_socket_address(source_ip, 0, &from) == len;
    int fd = socket(to.sin6_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

    if (fd < 0 || (binds && bind(fd, (struct sockaddr *)&from, len) != 0)) {
        *err = errno;
        if (fd >= 0)
            close(fd);
        return -1;
    }
    hs_socket_avoid_temporary(fd, to.sin6_family);
    setsockopt(fd, is_v6 ? IPPROTO_IPV6 : IPPROTO_IP, is_v6 ? IPV6_RECVERR : IP_RECVERR, &(int){1},
               sizeof(int));
    *err = connect(fd, (struct sockaddr *)&to, len) == 0 ? 0 : errno;
    return fd;
}

/* Linux sends one ICMP error per second to a host, and this node's own redials compete for it.
 * Short further attempts therefore run beside a silent first attempt. */
static bool gets_reply(struct link_probe *p, int fd)
{
    bool has_reply = await(p, fd, POLLOUT, ATTEMPT_MS);

    for (int ms = ATTEMPT_MS; ms < CONNECT_MS && !has_reply && !atomic_load(p->asker.stop);
         ms += ATTEMPT_MS) {
        int err, further = link_dial(p->ip, p->port, p->asker.source_ip, &err);
        has_reply = await(p, fd, POLLOUT, ATTEMPT_MS);
        if (further < 0)
            continue;
        bool is_explained = explain_icmp(p, further);
        close(further);
        if (is_explained)
            return false;
    }
    if (!has_reply)
        link_probe_end(p, CAUSE_DROPPED,
                       "nothing came back within %d s, not even an error, so packets are dropped%s",
                       CONNECT_MS / 1000, p->pings ? " or the host is off" : "");
    return has_reply;
}

static bool connects(struct link_probe *p, int fd, int err)
{
    bool was_sent = err == EINPROGRESS;

    if (was_sent && !gets_reply(p, fd))
        return false;
    if (explain_icmp(p, fd))
        return false;
    if (was_sent)
        getsockopt(fd, SOL_SOCKET, SO_ERROR, &err, &(socklen_t){sizeof(err)});
    if (err != 0 && err != ECONNRESET) {
        explain_error(p, err, was_sent);
        return false;
    }
    return true;
}

/* On such a path, the time limit of a later step says nothing about the peer. */
static bool blames_delay(struct link_probe *p)
{
    if (p->round_trip_ms < SLOW_MS)
        return false;
    link_probe_end(p, CAUSE_SLOW_PATH,
                   "the host accepts the connection, but a round trip takes %u ms",
                   p->round_trip_ms);
    return true;
}

/* The kernel accepts a connection by itself, but only the process closes it. This step needs
 * neither a key nor a large packet. An unacknowledged FIN has not reached that kernel. */
static bool reacts(struct link_probe *p, int fd)
{
    p->round_trip_ms = hs_tcp_sample_of(fd).rtt_min_us / 1000;
    shutdown(fd, SHUT_WR);
    if (await(p, fd, POLLIN, LINK_TEST_REPLY_MS))
        return true;
    if (hs_tcp_sample_of(fd).unacked_n == 0)
        link_probe_end(p, CAUSE_HUNG,
                       "the host accepts the connection, but the process hangs: it has not reacted "
                       "within %d s",
                       LINK_TEST_REPLY_MS / 1000);
    else if (!blames_delay(p))
        link_probe_end(p, CAUSE_DROPPED,
                       "the host accepts the connection, but later packets are dropped");
    return false;
}

static bool reaches_process(struct link_probe *p)
{
    int err = 0, fd = link_dial(p->ip, p->port, p->asker.source_ip, &err);

    if (fd < 0) {
        link_probe_end(p, CAUSE_UNTESTED, "this node cannot open a socket: %s", strerror(err));
        return false;
    }
    bool ok = connects(p, fd, err) && reacts(p, fd);

    close(fd);
    return ok;
}

static void explain_silence(struct link_probe *p)
{
    if (!blames_delay(p))
        link_probe_end(p, CAUSE_LARGE_PACKETS,
                       "the process reacts to small packets, but a PING of 2 kB gets no reply");
}

static void ping(struct link_probe *p)
{
    struct seed s = {.cport = p->port};

    memcpy(s.ip, p->ip, HS_IP_LEN);
    if (!join_asker_load_tls(&p->asker, s.why)) {
        link_probe_end(p, CAUSE_UNTESTED, "%s", s.why);
        return;
    }
    bool answers = join_ask_bus(&p->asker, &s, "") || s.has_left;

    if (s.is_silent)
        explain_silence(p);
    else if (!answers)
        link_probe_end(p, CAUSE_HANDSHAKE, "a process has the port, but the handshake fails: %s",
                       s.why);
    else if (s.has_other_name)
        link_probe_end(p, CAUSE_OTHER_NODE, "a node with another cluster-name answers");
    else if (memcmp(&s.id, &p->id, HS_ID_LEN) != 0)
        link_probe_end(p, CAUSE_OTHER_NODE, "another node answers, with the ID %.*s", HS_ID_LEN,
                       s.id.hex);
    else if (!blames_delay(p))
        link_probe_end(p, CAUSE_NONE,
                       "the node answers a PING. The fault has ended, comes and goes, or lies "
                       "between other hosts");
    hs_remote_tls_destroy(p->asker.tls);
}

void link_probe_run(struct link_probe *p)
{
    if (!hs_conf_may_dial(&p->asker.bus_allow, p->ip)) {
        link_probe_end(p, CAUSE_UNTESTED, "this node's bus-allow does not include that address");
        return;
    }
    if (!reaches_process(p))
        return;
    if (p->pings)
        ping(p);
    else
        link_probe_end(p, CAUSE_NONE, "a process accepts connections");
}

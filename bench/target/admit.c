/* admit.c - decides whether a node may be benchmarked, without changing it.
 *
 * A benchmark fills the target with emulated masters that claim every slot, and gossip would carry
 * them into any real cluster. Whatever cannot be verified is therefore a reason to refuse.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "target.h"

enum { PROBE_MS = 5000 };

static int refuse_used(const struct target *t, const char *what)
{
    bool is_fleet = t->o->mode == MODE_FLEET;

    return refuse("the target %s. Nothing was changed.\nStart a fresh node for the benchmark:\n"
                  "  hearsayd --port 7100 --dir \"$(mktemp -d)\" --daemonize yes%s\n"
                  "  hearsay-bench --target localhost:7100 --mode %s",
                  what, is_fleet ? " --fleet test --bind 127.0.0.1" : "",
                  is_fleet ? "fleet" : "flood");
}

static int refuse_command(const struct target *t, const char *command)
{
    bool needs_password = strncmp(t->error, "NOAUTH", 6) == 0;

    return refuse("%s failed on %s port %u: %s%s", command, t->o->host, t->o->port, t->error,
                  needs_password ? " Set REDISCLI_AUTH or use --pass." : "");
}

static int check_members(struct target *t)
{
    const struct members *m = &t->self;

    if (!target_members(t, &t->self))
        return refuse_command(t, "CLUSTER NODES");
    if (m->emulated_n > 0 && m->real_n == 0 && !m->has_master && !m->has_slots) {
        return refuse("the target knows %u emulated peers of another benchmark. Nothing was "
                      "changed.\nIf that benchmark is no longer running, remove its peers:\n"
                      "  redis-cli -h %s -p %u cluster reset hard",
                      m->emulated_n, t->o->host, t->o->port);
    }
    if (m->real_n + m->handshake_n > 0 || m->has_master || m->has_slots)
        return refuse_used(t, "is already in a cluster");
    return 0;
}

static int check_info(struct target *t)
{
    const char *info = target_identify(t);

    if (info == NULL)
        return refuse_command(t, "INFO");
    if (strstr(info, ":keys=") != NULL || info_number(info, "loading") != 0)
        return refuse_used(t, "holds data");
    if (info_number(info, "connected_slaves") != 0)
        return refuse_used(t, "has replicas");
    return 0;
}

/* A hearsayd can have duties outside its own cluster, or be waiting for its seeds. */
static int check_duties(struct target *t)
{
    static const struct {
        const char *directive, *what;
    } duties[] = {
        {"monitor", "monitors or guards a cluster"},
        {"agent-for", "is a host agent"},
        {"join", "is configured to join a cluster"},
        {"guard", "is a guard. To measure a fresh member guard, use --answer"},
    };

    for (size_t i = 0; i < sizeof(duties) / sizeof(duties[0]); i++) {
        const char *value = TARGET_CALL(t, "CONFIG", "GET", duties[i].directive);
        if (value == NULL)
            return refuse_command(t, "CONFIG GET");
        bool is_off = value[0] == '\0';
        if (strcmp(duties[i].directive, "guard") == 0)
            is_off = is_off || strcmp(value, "no") == 0 || t->o->answer;
        if (!is_off)
            return refuse_used(t, duties[i].what);
    }
    return 0;
}

/* A restarted fleet member lists nobody until it has found the members in its nodes.conf again. It
 * gives no answers meanwhile, unlike a new member. A member that was reset has left its fleet.
 * After HEARSAY LEAVE, the fleet may still try the member as a seed. */
static int check_contacts(struct target *t)
{
    struct hs_reply status;

    target_await_founding(t);
    if (!target_is_fleet(t) || TARGET_CALL(t, "HEARSAY", "SERVICES", "none") != NULL)
        return 0;
    const char *calls = TARGET_CALL(t, "INFO", "commandstats");
    if (calls == NULL)
        return refuse_command(t, "INFO");
    if (strstr(calls, "cmdstat_hearsay|leave:") != NULL)
        return refuse_used(t, "has left a fleet that may still try to reach it");
    if (!TARGET_ASK(t, &status, "HEARSAY", "STATUS"))
        return refuse_command(t, "HEARSAY STATUS");
    struct hs_reply life = reply_value(status, "life");
    return hs_reply_equals(&life, "left") ? 0 : refuse_used(t, "is looking for its former fleet");
}

/* Sends an anonymous PING, from which a node learns nothing, and reads the reply's header. */
static bool probe_bus(const struct target *t, uint8_t frame[HS_HDR_LEN], char why[ERROR_TEXT_MAX])
{
    char ip[HS_IP_LEN];
    struct hs_remote_conf conf = {.host = address_ip(&t->address, ip),
                                  .port = (uint16_t)t->bus_port,
                                  .tls = t->keyring != NULL ? hs_keyring_probe(t->keyring)
                                         : t->is_bus_tls    ? t->tls
                                                            : NULL,
                                  .connect_ms = PROBE_MS,
                                  .reply_ms = PROBE_MS,
                                  .reply_max = HS_HDR_LEN,
                                  .stop = t->cancel};
    struct hs_hdr hdr = {.myip = "", .flags = HS_NODE_MASTER};
    struct hs_remote r;

    memset(hdr.sender.hex, '0', HS_ID_LEN);
    hs_wire_build_hdr(frame, &hdr);
    hs_wire_finish(frame, HS_MSG_PING, 0, 0, HS_HDR_LEN);
    bool has_reply = hs_remote_open(&r, &conf) == 0 &&
                     hs_remote_write(&r, frame, HS_HDR_LEN) == 0 &&
                     hs_remote_read(&r, frame, HS_HDR_LEN) == 0;
    hs_remote_close(&r);
    snprintf(why, ERROR_TEXT_MAX, "%s", has_reply ? "the reply is not a bus message" : r.error);
    return has_reply && memcmp(frame, "RCmb", 4) == 0;
}

static int load_key(struct target *t)
{
    const char *path = t->o->key_file,
               *theirs = TARGET_CALL(t, "CONFIG", "GET", "cluster-key-file");
    char why[ERROR_TEXT_MAX] = "out of memory";
    bool has_key = theirs != NULL && theirs[0] != '\0';

    if (has_key != (path != NULL)) {
        return refuse(has_key ? "the target's bus uses a shared key, which needs --cluster-key-file"
                              : "the target has no cluster-key-file, so omit --cluster-key-file");
    }
    if (!has_key)
        return 0;
    t->keyring = hs_keyring_create();
    return t->keyring != NULL && hs_keyring_load(t->keyring, path, why, sizeof(why))
               ? 0
               : refuse("%s", why);
}

/* Finds out whether the bus uses TLS, and makes sure that the bus port is not another node's. */
static int check_bus(struct target *t)
{
    const char *tls_cluster = TARGET_CALL(t, "CONFIG", "GET", "tls-cluster");
    char why[ERROR_TEXT_MAX];
    uint8_t frame[HS_HDR_LEN];

    t->bus_port = t->o->bus_port != 0 ? t->o->bus_port : t->self.bus_port;
    /* Redis installations often disable CONFIG. */
    t->is_bus_tls = tls_cluster != NULL ? strcmp(tls_cluster, "yes") == 0 : t->o->use_tls;
    if (t->is_bus_tls && t->o->tls.cert_file == NULL)
        return refuse("the target's bus uses TLS, which needs --cert and --key");
    if (!probe_bus(t, frame, why)) {
        return refuse("no reply on bus port %u: %s. Check %s--bus-port, firewalls and the target's "
                      "log. hearsayd admits only the networks of bus-allow.",
                      t->bus_port, why, t->keyring != NULL ? "--cluster-key-file, " : "");
    }
    if (memcmp(frame + HS_OFF_SENDER, t->self.id.hex, HS_ID_LEN) != 0)
        return refuse("bus port %u belongs to another node. Check --bus-port.", t->bus_port);
    t->cluster_name = hs_get32(frame + HS_OFF_CLUSTER_NAME);
    if (t->o->is_overlay && hs_wire_marks(frame).mesh == HS_MESH_NONE)
        return refuse("--peer-type hearsayd needs a hearsayd target with cluster-mesh auto");
    return 0;
}

int target_admit(struct target *t)
{
    int status = check_members(t);

    if (status == 0)
        status = check_info(t);
    if (status == 0 && t->is_hearsay)
        status = check_duties(t);
    if (status == 0 && t->is_hearsay && t->o->tune == NULL) /* its targets have had no fleet */
        status = check_contacts(t);
    if (status == 0)
        status = load_key(t);
    return status == 0 ? check_bus(t) : status;
}

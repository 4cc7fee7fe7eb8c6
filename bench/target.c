/* target.c - what the target says of itself before and after a run. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "bench.h"

#include "hearsay/client.h"

enum { NODE_LINE_MAX = 256 }; /* of CLUSTER NODES, for a peer: 150 and its slots */
enum { ASK_MS = 20000 };      /* a target under load can be slow */

int refuse(const char *what, const char *why)
{
    fprintf(stderr, "hearsay-bench: %s: %s\n", what, why);
    return 2;
}

int ask(const struct options *o, const char *const *words, uint32_t words_n, char *reply, size_t n)
{
    struct hs_remote_conf conf = {
        .host = o->host, .port = o->port, .connect_ms = ASK_MS, .reply_ms = ASK_MS, .reply_max = n};
    struct hs_remote target;
    struct hs_reply r;
    int err = hs_remote_open(&target, &conf);

    if (err == 0)
        err = hs_remote_call(&target, words, words_n, &r);
    if (err != 0) {
        snprintf(reply, n, "%s", target.error);
    } else {
        snprintf(reply, n, "%.*s", (int)r.n, r.text);
        err = r.type == HS_REPLY_ERROR ? -EPROTO : 0;
    }
    hs_remote_close(&target);
    return err;
}

static uint64_t number_after(const char *text, const char *name)
{
    const char *at = strstr(text, name);

    return at == NULL ? 0 : strtoull(at + strlen(name), NULL, 10);
}

int target_meet(struct bench *b)
{
    const char *const myid[] = {"CLUSTER", "MYID"}, *const info[] = {"CLUSTER", "INFO"};
    char reply[4096];
    int err = ask(b->o, myid, 2, reply, sizeof(reply));

    if (err != 0 || strlen(reply) != HS_ID_LEN)
        return refuse("CLUSTER MYID failed on the target's client port", reply);
    memcpy(b->target_id.hex, reply, HS_ID_LEN);
    if (ask(b->o, info, 2, reply, sizeof(reply)) != 0)
        return refuse("CLUSTER INFO failed on the target", reply);
    if (number_after(reply, "cluster_known_nodes:") != 1 ||
        number_after(reply, "cluster_slots_assigned:") != 0) {
        return refuse("the target is already in a cluster",
                      "a benchmark would fill that cluster with\nemulated peers. Nothing was "
                      "changed. Start a fresh node on a free port for each run:\n"
                      "  hearsayd --port 7100 --dir \"$(mktemp -d)\" --daemonize yes\n"
                      "  hearsay-bench --target localhost:7100 --mode flood");
    }
    return 0;
}

static void bad_end(struct bench *b, const char *what, uint64_t is, uint64_t expected)
{
    if (is != expected) {
        fault(&b->workers[0], BAD_END, "%s: %llu, expected %llu", what, (unsigned long long)is,
              (unsigned long long)expected);
    }
}

static uint64_t lines_with(const char *text, const char *flags)
{
    uint64_t n = 0;

    for (const char *at = text; (at = strstr(at, flags)) != NULL; at++)
        n++;
    return n;
}

void target_count_marked(const struct options *o, struct result *r)
{
    const char *const nodes[] = {"CLUSTER", "NODES"};
    size_t room = ((size_t)o->peers + 1) * NODE_LINE_MAX;
    char *reply = malloc(room);

    if (reply != NULL && ask(o, nodes, 2, reply, room) == 0) {
        r->failed_n = lines_with(reply, "master,fail ");
        r->suspected_n = lines_with(reply, "master,fail? ");
    }
    free(reply);
}

static void storm_end(struct bench *b, struct result *r)
{
    int64_t last = atomic_load(&b->last_fail_ns);
    bool has_majority = b->o->mode == MODE_STORM && !b->o->silent;

    r->killed_n = b->world.killed_n;
    r->told_n = count_sum(b, N_FAILS);
    r->last_fail_s = last == 0 ? 0 : (double)(last - atomic_load(&b->killed_at_ns)) / 1e9;
    target_count_marked(b->o, r);
    bad_end(b, "nodes marked FAIL", r->failed_n, has_majority ? r->killed_n : 0);
    bad_end(b, "nodes suspected", r->suspected_n, has_majority ? 0 : r->killed_n);
}

/* What the target itself says when all is over. */
void target_check_end(struct bench *b, struct result *r)
{
    const char *const info[] = {"CLUSTER", "INFO"};
    char reply[4096];

    if (b->world.killed_n > 0)
        storm_end(b, r);
    if (ask(b->o, info, 2, reply, sizeof(reply)) != 0) {
        bad_end(b, "replies to the final CLUSTER INFO", 0, 1);
        return;
    }
    bad_end(b, "cluster_known_nodes", number_after(reply, "cluster_known_nodes:"),
            (uint64_t)b->o->peers + 1);
    bad_end(b, "cluster_slots_assigned", number_after(reply, "cluster_slots_assigned:"), HS_SLOTS);
    if (b->world.killed_n == 0)
        bad_end(b, "cluster_slots_ok", number_after(reply, "cluster_slots_ok:"), HS_SLOTS);
}

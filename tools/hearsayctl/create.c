/* create.c - the create command: survey, plan, confirm, apply. */
#include "create.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

enum { SHARDS_SHOWN = 12, REPLICAS_SHOWN = 3, MASTERS_FOR_FAILOVER = 3 };

static uint32_t count_shards(const struct cluster *c, const struct options *o)
{
    uint32_t shards = c->nodes_n / (uint32_t)(o->replicas + 1);
    if (shards == 0)
        die(EXIT_REFUSED,
            "--replicas %" PRId64 " needs at least %" PRId64 " nodes that can take a role, but the "
            "cluster has %u. Start more nodes with --join.",
            o->replicas, o->replicas + 1, c->nodes_n);
    if (shards > HS_SLOTS)
        die(EXIT_REFUSED, "%u masters cannot share %d slots. Raise --replicas.", shards, HS_SLOTS);
    return shards;
}

static _Noreturn void refuse_misfit(const struct node *n, uint32_t shards)
{
    die(EXIT_REFUSED,
        "%s already %s, which does not fit a new cluster of %u master%s. Nothing was changed. To "
        "resume an interrupted run, use the same --replicas. To change a cluster that is in use, "
        "use 'redis-cli --cluster'.",
        n->address, n->is_replica ? "is a replica" : "has slots", shards, plural(shards));
}

static void add_shard(struct table *t, const struct plan *p, uint32_t shard, bool all)
{
    const struct seat *master = p->masters[shard];
    struct range slots = plan_range(p, shard);
    uint32_t replicas = 0;
    table_add(t, PLAIN, "%u-%u", slots.first, slots.last);
    table_add(t, PLAIN, "%s", master->node->address);
    table_add(t, PLAIN, "%s", master->node->zone);
    for (const struct seat *s = master->next; s != NULL; s = s->next) {
        bool is_last = !all && replicas == REPLICAS_SHOWN;
        for (int i = 0; i < 3 && replicas > 0; i++)
            table_add(t, PLAIN, "%s", "");
        table_add(t, PLAIN, "%s", is_last ? "..." : s->node->address);
        table_add(t, PLAIN, "%s", is_last ? "" : s->node->zone);
        replicas++;
        if (is_last)
            break;
    }
    for (int i = 0; i < 2 && replicas == 0; i++)
        table_add(t, PLAIN, "%s", "");
}

static void print_plan(const struct plan *p, uint32_t watchers, bool all)
{
    struct table t;
    uint32_t replicas = p->seats_n - p->shards_n;
    uint32_t shown = all || p->shards_n <= SHARDS_SHOWN + 1 ? p->shards_n : SHARDS_SHOWN;
    say_line(PLAIN, "Plan: %u master%s and %u replica%s on %u host%s", p->shards_n,
             plural(p->shards_n), replicas, plural(replicas), p->hosts_n, plural(p->hosts_n));
    say_end();
    table_init(&t, WORDS("SLOTS", "MASTER", "ZONE", "REPLICAS", "ZONE"));
    for (uint32_t shard = 0; shard < shown; shard++)
        add_shard(&t, p, shard, all);
    table_print(&t);
    if (shown < p->shards_n)
        say_line(PLAIN, "... and %u more shards. Use --all to list them.", p->shards_n - shown);
    say_end();
    if (watchers > 0)
        say_line(PLAIN, "Skipping %u watch-only node%s.", watchers, plural(watchers));
    if (p->pending < p->seats_n)
        say_line(PLAIN, "Resuming: %u of %u nodes already have their role.",
                 p->seats_n - p->pending, p->seats_n);
    if (p->shards_n < MASTERS_FOR_FAILOVER)
        say_line(YELLOW, "Warning: automatic failover needs at least three masters.");
    if (p->shared_hosts > 0)
        say_line(YELLOW, "Warning: in %u shard%s, the master and all replicas share a host.",
                 p->shared_hosts, plural(p->shared_hosts));
    if (p->shared_zones > 0)
        say_line(YELLOW, "Warning: in %u shard%s, the master and all replicas share a zone.",
                 p->shared_zones, plural(p->shared_zones));
}

static void json_result(const struct plan *p, bool is_applied)
{
    json_open(NULL, '{');
    json_bool("ok", is_applied);
    json_number("changed", is_applied ? p->pending : 0);
    json_number("shards_on_one_host", p->shared_hosts);
    json_number("shards_in_one_zone", p->shared_zones);
    json_open("shards", '[');
    for (uint32_t shard = 0; shard < p->shards_n; shard++) {
        struct range slots = plan_range(p, shard);
        json_open(NULL, '{');
        json_open("slots", '[');
        json_number(NULL, slots.first);
        json_number(NULL, slots.last);
        json_close(']');
        json_string("master", p->masters[shard]->node->address);
        json_open("replicas", '[');
        for (const struct seat *s = p->masters[shard]->next; s != NULL; s = s->next)
            json_string(NULL, s->node->address);
        json_close(']');
        json_close('}');
    }
    json_close(']');
    json_close('}');
}

static void confirm(void)
{
    char answer[16] = "";
    say(BOLD, "Apply this plan? [y/N] ");
    fflush(stdout);
    if (fgets(answer, sizeof(answer), stdin) == NULL)
        say_end();
    answer[strcspn(answer, "\r\n")] = '\0';
    if (strcasecmp(answer, "y") != 0 && strcasecmp(answer, "yes") != 0)
        die(EXIT_REFUSED, "not confirmed, so nothing was changed. Use --yes to skip the question.");
}

static void print_result(const struct plan *p)
{
    uint32_t replicas = p->seats_n - p->shards_n;
    say(GREEN, "%s", p->pending > 0 ? "Cluster created" : "Nothing to do");
    say_line(PLAIN, ": %u master%s, %u replica%s, all %d slots assigned, all nodes agree.",
             p->shards_n, plural(p->shards_n), replicas, plural(replicas), HS_SLOTS);
}

enum exit_status run_create(const struct options *o)
{
    struct cluster c;
    struct plan p;
    uint32_t watchers = survey(&c, o), shards = count_shards(&c, o);
    const struct node *misfit = plan_make(&p, c.nodes, c.nodes_n, shards);
    if (misfit != NULL)
        refuse_misfit(misfit, shards);
    if (p.pending > 0 && !output_is_json()) {
        print_plan(&p, watchers, o->all);
        if (!o->yes)
            confirm();
        fflush(stdout);
    }
    bool is_confirmed = o->yes || p.pending == 0 || !output_is_json();
    if (is_confirmed) {
        apply_plan(&p, o);
        await_agreement(&p, o);
    }
    if (output_is_json())
        json_result(&p, is_confirmed);
    else
        print_result(&p);
    plan_free(&p);
    cluster_free(&c);
    return is_confirmed ? EXIT_OK : EXIT_REFUSED;
}

/* batches.c - the batches command: the order of a rolling upgrade of a cluster with slots.
 *
 * The replicas go first, so that each master hands its slots to an upgraded node, and only once.
 * The masters that stay out of a batch are a majority even if no hand-over succeeds.
 */
#include "rows.h"

#include <stdlib.h>

enum {
    BATCH_PART = 8,    /* a bad release or setting reaches at most 1/8 of the nodes */
    MASTERS_MAX = 100, /* of one batch: every voter saves a vote for each switchover */
};

struct step {
    const struct node *node, *master;
    uint32_t turn;  /* a replica's position in its shard, or else one of the values below */
    uint32_t row;   /* keeps the shards in the order of their slots */
    uint32_t batch; /* from 1 */
};

enum { TURN_MASTER = UINT16_MAX, TURN_ALONE };

static int by_turn(const void *left, const void *right)
{
    const struct step *a = left, *b = right;
    return a->turn != b->turn ? (int)a->turn - (int)b->turn : (int)a->row - (int)b->row;
}

/* Guards are masters without slots, and have a quorum of their own. */
static void order(struct step *steps, const struct rows *rows, uint32_t n)
{
    for (uint32_t i = 0, position = 0; i < n; i++) {
        const struct row *r = &rows->v[i];
        position = r->node == r->master ? 0 : position + 1;
        uint32_t turn = r->master->slots_n == 0 ? TURN_ALONE
                        : position == 0         ? TURN_MASTER
                                                : position;
        steps[i] = (struct step){.node = r->node, .master = r->master, .turn = turn, .row = i};
    }
    qsort(steps, n, sizeof(*steps), by_turn);
}

static uint32_t batch_max(const struct step *first, uint32_t nodes_n, uint32_t masters_n)
{
    uint32_t max = (nodes_n + BATCH_PART - 1) / BATCH_PART, minority = (masters_n - 1) / 2;
    if (first->turn == TURN_ALONE)
        return 1;
    if (first->turn != TURN_MASTER)
        return max;
    max = max < minority ? max : minority;
    return max < MASTERS_MAX ? max : MASTERS_MAX;
}

/* A batch always gets its first node. */
static void cut(struct step *steps, const struct cluster *c, uint32_t masters_n)
{
    uint32_t *last_batch = allocate(c->nodes_n, sizeof(*last_batch)); /* by master */
    const struct step *first = NULL;
    uint32_t batch = 0;
    for (struct step *s = steps; s < steps + c->nodes_n; s++) {
        uint32_t *of_shard = &last_batch[s->master - c->nodes];
        if (first == NULL || s - first >= batch_max(first, c->nodes_n, masters_n) ||
            *of_shard == batch || (s->turn >= TURN_MASTER && s->turn != first->turn)) {
            first = s;
            batch++;
        }
        s->batch = *of_shard = batch;
    }
    free(last_batch);
}

static const char *role_of(const struct node *n)
{
    return n->is_replica ? "replica" : n->slots_n > 0 ? "master" : "spare";
}

static void print_json(const struct step *steps, uint32_t n)
{
    json_open(NULL, '{');
    json_bool("ok", true);
    json_open("batches", '[');
    for (uint32_t i = 0; i < n; i++) {
        if (i == 0 || steps[i].batch != steps[i - 1].batch)
            json_open(NULL, '[');
        json_open(NULL, '{');
        json_string("id", steps[i].node->id);
        json_string("address", steps[i].node->address);
        json_string("role", role_of(steps[i].node));
        json_string("shard", steps[i].master->id);
        json_close('}');
        if (i + 1 == n || steps[i].batch != steps[i + 1].batch)
            json_close(']');
    }
    json_close(']');
    json_close('}');
}

static void print_table(const struct step *steps, uint32_t n)
{
    static const char *const headings[] = {"BATCH", "ID", "ADDRESS", "ROLE"};
    struct table t;
    table_init(&t, headings, sizeof(headings) / sizeof(headings[0]));
    for (const struct step *s = steps; s < steps + n; s++) {
        table_add(&t, PLAIN, "%u", s->batch);
        table_add(&t, PLAIN, "%.*s", SHORT_ID, s->node->id);
        table_add(&t, PLAIN, "%s", s->node->address);
        table_add(&t, PLAIN, "%s", role_of(s->node));
    }
    table_print(&t);
}

static void require_healthy(const struct cluster *c, const struct rows *rows)
{
    if (rows->masters == 0)
        die(EXIT_REFUSED, "this cluster has no slots, so its batches do not depend on shards");
    if (c->report.verdict != HS_HEALTH_HEALTHY)
        die(EXIT_REFUSED, "the cluster is not healthy: %s. See 'hearsayctl status'.",
            c->report.summary);
}

enum exit_status run_batches(const struct options *o)
{
    struct server s;
    struct cluster c;
    struct rows rows;
    server_open(&s, o, NULL, 0);
    cluster_fetch(&c, &s);
    server_close(&s);
    if (!c.report.is_present)
        cluster_assess(&c);
    rows_arrange(&rows, &c);
    require_healthy(&c, &rows);
    struct step *steps = allocate(c.nodes_n, sizeof(*steps));
    order(steps, &rows, c.nodes_n);
    cut(steps, &c, rows.masters);
    if (output_is_json())
        print_json(steps, c.nodes_n);
    else
        print_table(steps, c.nodes_n);
    if (c.report.bare_shards > 0)
        warn(
            "Shards without a replica: %lld. Their slots are unserved while their master restarts.",
            (long long)c.report.bare_shards);
    free(steps);
    free(rows.v);
    cluster_free(&c);
    return EXIT_OK;
}

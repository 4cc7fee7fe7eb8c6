/* fleet.c - what happens to the hosts of a fleet. */
#include "sim_int.h"

static void announce_address(struct hs_sim *s, uint32_t i)
{
    struct hs_cmd cmd = {.type = HS_CMD_ADDRESS, .address.source = HS_ADDRESS_ROUTED};

    addr_text(s->nodes[i].addr, cmd.address.ip);
    s->nodes[i].fleet.changed_at = s->now;
    world_command(s, i, &cmd);
}

/* Tells a new process its address and its seeds, as src/daemon/join does. */
static void configure(struct hs_sim *s, uint32_t i)
{
    struct hs_seed seeds[FLEET_SEEDS];

    for (uint32_t k = 0; k < FLEET_SEEDS; k++) {
        seeds[k] = (struct hs_seed){.port = CLIENT_PORT, .cport = BUS_PORT};
        addr_text(k, seeds[k].ip);
    }
    s->nodes[i].fleet.is_configured = true;
    announce_address(s, i);
    instances_announce(s, i);
    world_command(s, i,
                  &(struct hs_cmd){.type = HS_CMD_SEEDS,
                                   .seeds.v = seeds,
                                   .seeds.n = FLEET_SEEDS,
                                   .seeds.are_resolved = true});
}

static void serve_answers(struct hs_sim *s)
{
    for (uint32_t i = 0; i < s->n; i++) {
        struct node *n = &s->nodes[i];
        if (!n->running || s->now <= n->paused_until)
            continue;
        if (n->fleet.owes_instances)
            instances_announce(s, i);
        n->fleet.owes_instances = false;
        snapshots_turn(s, i);
    }
    answers_check(s);
}

void fleet_next(struct hs_sim *s)
{
    enum { FIRST_STARTS_PER_STEP = 50 }; /* as fast as the MEETs of join.c */

    for (uint32_t i = 0; i < s->n; i++) {
        struct node *n = &s->nodes[i];
        upgrades_turn(s, i);
        if (!n->running)
            continue;
        fleet_seen(s, i);
        gaps_turn(s, i);
        admission_turn(s, i);
        if (n->fleet.has_left)
            upgrades_exit(s, i);
        else if (!n->fleet.is_configured && s->now > n->paused_until &&
                 s->now >= i / FIRST_STARTS_PER_STEP * FLEET_STEP_US)
            configure(s, i);
    }
    if (s->answers.hosts != NULL)
        serve_answers(s);
    event_push(s, event_take(s, EV_JOIN, HS_NIL), s->now + FLEET_STEP_US);
}

/* ---- statements ---- */

static struct hs_topo *read_disk(struct hs_sim *s, uint32_t i)
{
    const struct snap *written = s->nodes[i].disk.written;

    return written == NULL ? world_fresh_topo(s) : disk_unpack(&s->known, written->packed);
}

/* Restarts the host with this nodes.conf. */
static void boot(struct hs_sim *s, uint32_t i, const struct hs_topo *file, bool moves)
{
    struct node *n = &s->nodes[i];

    world_stop(s, i, false);
    disk_fini(&n->disk);
    if (moves && s->addr_node[n->addr] == i)
        s->addr_node[n->addr] = HS_NIL;
    if (s->addr_node[n->addr] != i)
        n->addr = addr_new(s, i);
    s->killed[i] = 0;
    world_start(s, i, file);
    checks_sick(s, i, -1);
}

/* The host's address changes under the running process. Its connections break. */
static void renumber(struct hs_sim *s, uint32_t i)
{
    struct node *n = &s->nodes[i];

    if (!n->running || s->addrs_n + HS_SIM_STEPS_MAX >= s->addrs_max)
        return;
    if (s->now > n->paused_until)
        deliver_held_news(s, i); /* the owner reads its rings before it takes a new address */
    s->addr_node[n->addr] = HS_NIL;
    n->addr = addr_new(s, i);
    net_break_all(s, i);
    announce_address(s, i);
}

static void apply_to(struct hs_sim *s, const char *verb, uint32_t i, uint32_t source)
{
    struct node *n = &s->nodes[i];

    if (is(verb, "leave")) {
        if (n->running && s->now > n->paused_until) {
            n->fleet.is_leaving = true;
            world_command(s, i, &(struct hs_cmd){.type = HS_CMD_LEAVE, .is_stopping = true});
        }
    } else if (is(verb, "renumber")) {
        renumber(s, i);
    } else if (is(verb, "snapshot")) {
        memories_take(s, i);
    } else if (is(verb, "revert") || is(verb, "fork")) {
        const struct memory *m = s->nodes[is(verb, "fork") ? source : i].memory;
        if (m != NULL && s->addr_node[n->addr] == i) {
            s->killed[i] = 0;
            memories_resume(s, i, m);
        }
    } else if (is(verb, "backup")) {
        hs_topo_destroy(n->fleet.backup);
        n->fleet.backup = read_disk(s, i);
    } else if (is(verb, "restore") && n->fleet.backup != NULL) {
        boot(s, i, n->fleet.backup, false);
    } else {
        struct hs_topo *file = is(verb, "clone") ? read_disk(s, source) : world_fresh_topo(s);
        n->is_usurped = is(verb, "usurp");
        boot(s, i, file,
             is(verb, "replace") && n->addr >= FLEET_SEEDS &&
                 s->addrs_n + HS_SIM_STEPS_MAX < s->addrs_max);
        hs_topo_destroy(file);
    }
}

bool fleet_is_statement(const char *verb)
{
    return is(verb, "leave") || is(verb, "wipe") || is(verb, "replace") || is(verb, "backup") ||
           is(verb, "restore") || is(verb, "clone") || is(verb, "blame") || is(verb, "renumber") ||
           is(verb, "measure") || is(verb, "snapshot") || is(verb, "revert") || is(verb, "fork") ||
           is(verb, "usurp");
}

/* "VERB SET", or "clone|fork NODE to SET". */
bool fleet_apply(struct hs_sim *s, const struct words *w, uint8_t *set)
{
    if (is(w->w[0], "measure")) {
        if (s->opts.reap_after_ms != 0)
            spread_start(s);
        broadcasts_start(s);
        recovery_start(s);
        return w->n == 1;
    }
    uint32_t skipped_n = is(w->w[0], "clone") || is(w->w[0], "fork") ? 3 : 1;
    int64_t source = 0;

    if (s->opts.reap_after_ms == 0 || (skipped_n == 3 && !words_number(w->w[1], &source)) ||
        (!is(w->w[1], "nobody") && !sets_read(s, w->w + skipped_n, w->n - skipped_n, set)))
        return false;
    if (is(w->w[0], "blame")) {
        steadiness_start(s, set);
        return true;
    }
    for (uint32_t i = 0; i < s->n; i++)
        if (set[i] != 0)
            apply_to(s, w->w[0], i, (uint32_t)source);
    return true;
}

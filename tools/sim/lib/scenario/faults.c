/* faults.c - bad days: what a step of a story does to nodes, disks, clocks and
 * the network, and how it is put right again.
 */
#include "sim_int.h"

/* ---- nodes ---- */

static void stop(struct hs_sim *s, uint32_t i, bool power)
{
    if (!s->nodes[i].running)
        return;
    s->killed[i] = 1;
    s->fail_cursor = 0;
    if (s->r.fault_ms < 0)
        s->r.fault_ms = s->now / MS;
    world_stop(s, i, power);
}

static void restart(struct hs_sim *s, uint32_t i)
{
    struct node *n = &s->nodes[i];

    if (!n->running && s->addr_node[n->addr] != i) {
        n->addr = addr_new(s, i); /* somebody else lives there now */
        n->moved = true;
    }
    s->killed[i] = 0;
    world_restart(s, i);
}

static void resume(struct hs_sim *s, uint32_t i, int64_t us)
{
    struct node *n = &s->nodes[i];
    int64_t until = s->now + us;

    if (n->running && until > n->paused_until) {
        n->paused_until = until;
        checks_sick_until(s, i, until);
    }
}

/* "kill|unplug|stop|restart SET", "restart SET as SOFTWARE", "pause SET for TIME", "break SET" */
static bool on_nodes(struct hs_sim *s, struct words *w, uint8_t *set)
{
    const char *verb = w->w[0];
    int64_t us = 0;
    enum software software = SOFTWARE_AUTO;
    bool replaces =
        w->n > 3 && is(w->w[w->n - 2], "as") && software_read(w->w[w->n - 1], &software);
    uint32_t n = w->n - (replaces ? 3 : 1);

    if (is(verb, "pause")) {
        if (n < 3 || !is(w->w[w->n - 2], "for") || !words_time(w->w[w->n - 1], &us))
            return false;
        n -= 2;
    }
    if (!sets_read(s, w->w + 1, n, set))
        return false;
    for (uint32_t i = 0; i < s->n; i++) {
        if (set[i] == 0)
            continue;
        if (is(verb, "kill") || is(verb, "unplug")) {
            stop(s, i, is(verb, "unplug"));
        } else if (is(verb, "stop")) {
            publishers_stop(s, i);
        } else if (is(verb, "restart")) {
            s->nodes[i].software = replaces ? software : s->nodes[i].software;
            restart(s, i);
        } else if (is(verb, "pause")) {
            resume(s, i, us);
        } else {
            checks_sick(s, i, 1);
            net_break_all(s, i);
            checks_sick(s, i, -1);
        }
    }
    return true;
}

/* "move A" to a new address, "move A to B": to the one B had. */
static bool move(struct hs_sim *s, struct words *w)
{
    int64_t a, b = -1;

    if (!words_number(w->w[1], &a) || a < 0 || a >= s->n || s->addrs_n == s->addrs_max ||
        (w->n == 4 && (!words_number(w->w[3], &b) || b < 0 || b >= s->n)))
        return false;
    if (b >= 0 && s->nodes[b].running) {
        violation(s, (uint32_t)a, "cannot move to the address of node %u, which runs", (uint32_t)b);
        return false;
    }
    struct node *n = &s->nodes[a];
    if (n->running)
        stop(s, (uint32_t)a, false);
    if (s->addr_node[n->addr] == (uint32_t)a)
        s->addr_node[n->addr] = HS_NIL;
    if (b >= 0) {
        n->addr = s->nodes[b].addr;
        s->addr_node[n->addr] = (uint32_t)a;
    } else {
        n->addr = addr_new(s, (uint32_t)a);
    }
    n->moved = true;
    restart(s, (uint32_t)a);
    return true;
}

/* ---- disks and clocks ---- */

/* "stick disk SET", "slow disk SET TIME", "fix disk SET", and in a fleet "clean disk SET" */
static bool on_disks(struct hs_sim *s, struct words *w, uint8_t *set)
{
    int64_t us = 0;
    bool slow = is(w->w[0], "slow"), cleans = is(w->w[0], "clean");

    if ((cleans && s->opts.reap_after_ms == 0) ||
        (slow && (w->n < 4 || !words_time(w->w[w->n - 1], &us))) || w->n < 3 ||
        !sets_read(s, w->w + 2, w->n - 2 - slow, set))
        return false;
    for (uint32_t i = 0; i < s->n; i++)
        if (set[i] != 0 && slow)
            s->nodes[i].disk.delay_us = us;
        else if (set[i] != 0 && is(w->w[0], "stick"))
            s->nodes[i].disk.stuck = true;
        else if (set[i] != 0 && cleans)
            disk_clean(s, i);
        else if (set[i] != 0)
            disk_fix(s, i);
    return true;
}

/* "clock SET jumps TIME [back]", "clock SET runs N ppm [slow]" */
static bool on_clocks(struct hs_sim *s, struct words *w, uint8_t *set)
{
    bool back = is(w->w[w->n - 1], "back") || is(w->w[w->n - 1], "slow");
    uint32_t n = w->n - back;
    int64_t amount;
    bool jumps = n >= 4 && is(w->w[n - 2], "jumps") && words_time(w->w[n - 1], &amount);
    bool runs = n >= 5 && is(w->w[n - 3], "runs") && is(w->w[n - 1], "ppm") &&
                words_number(w->w[n - 2], &amount) && amount >= 0 && amount < PPM_MAX;

    if ((!jumps && !runs) || !sets_read(s, w->w + 1, n - (jumps ? 3 : 4), set))
        return false;
    for (uint32_t i = 0; i < s->n; i++)
        if (set[i] != 0 && jumps)
            s->nodes[i].skew_ms += (back ? -amount : amount) / MS;
        else if (set[i] != 0)
            clocks_rate(s, i, back ? -amount : amount);
    return true;
}

/* ---- everything is well again ---- */

static void heal_all(struct hs_sim *s)
{
    for (uint32_t i = 0; i < s->n; i++) {
        disk_fix(s, i);
        s->nodes[i].event_cost_us = 0;
        if (!s->nodes[i].running)
            restart(s, i);
    }
    cpu_recover(s);
    net_heal(s);
}

/* May this statement break a link, and so lose a PUBLISH? */
static bool is_fault(const char *verb)
{
    return !publishers_is_statement(verb) && !is(verb, "command") && !is(verb, "try") &&
           !is(verb, "reshard") && !is(verb, "starve") && !is(verb, "write") &&
           !is(verb, "empty") && !asking_is_statement(verb);
}

bool faults_apply(struct hs_sim *s, struct words *w)
{
    uint8_t *set = must(hs_alloc(2 * (size_t)s->n));
    const char *verb = w->w[0];
    bool known;

    if (s->answers.hosts != NULL)
        reach_update(s); /* a pause may have ended since the last check */
    if (is_fault(verb))
        pubsub_fault(s);
    waits_statement(s, verb);
    s->had_faults |=
        (is_fault(verb) && !is(verb, "heal") && !is(verb, "fix") && !is(verb, "clock")) ||
        is(w->w[2], "failover");
    if ((is_fault(verb) || is(verb, "starve")) && !is(verb, "upgrade") &&
        !instances_is_statement(verb) && !is(verb, "blame") && !is(verb, "measure"))
        upgrades_troubled(s);
    if (publishers_is_statement(verb)) {
        known = publishers_apply(s, w, set);
    } else if (asking_is_statement(verb)) {
        known = asking_apply(s, w, set);
    } else if (is(verb, "starve")) {
        known = cpu_starve(s, w, set);
    } else if (is(verb, "limit")) {
        known = cpu_limit(s, w, set);
    } else if (is(verb, "reshard") || is(w->w[1], "slots")) {
        known = moves_apply(s, w, set);
    } else if (is(w->w[1], "disk")) {
        known = on_disks(s, w, set);
    } else if (is(verb, "kill") || is(verb, "unplug") || is(verb, "restart") || is(verb, "pause") ||
               is(verb, "break") || is(verb, "stop")) {
        known = on_nodes(s, w, set);
    } else if (is(verb, "upgrade")) {
        known = upgrades_apply(s, w, set);
    } else if (fleet_is_statement(verb)) {
        s->has_clones |= is(verb, "clone") || is(verb, "fork");
        known = fleet_apply(s, w, set);
    } else if (instances_is_statement(verb)) {
        answers_start(s);
        known = instances_apply(s, w, set);
    } else if (is(verb, "write") || is(verb, "empty")) {
        known = stores_apply(s, w, set);
    } else if (is(verb, "clock")) {
        known = on_clocks(s, w, set);
    } else if (is(verb, "move")) {
        known = move(s, w);
    } else if (is(verb, "command") || is(verb, "try")) {
        known = command_apply(s, w);
    } else if (is(verb, "heal") && w->n == 1) {
        heal_all(s);
        known = true;
    } else {
        known = paths_apply(s, w, set, set + s->n);
    }
    if (s->answers.hosts != NULL)
        reach_update(s);
    hs_free(set);
    return known;
}

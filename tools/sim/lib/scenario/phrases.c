/* phrases.c - which steps of a story mean something, before anything happens.
 *
 * What a step does is settled when its moment comes; whether it can do anything is
 * seen from its words, so that a long run does not end at a misspelt one. Nothing
 * is drawn by lot here: a run is the same with and without it.
 */
#include "sim_int.h"

#include "hearsay/buffer.h"

/* LIST is a set of one word, and AMOUNT what slow, clog, flaky and lossy each take. */
static const char *const forms[] = {
    "kill SET",
    "unplug SET",
    "stop SET",
    "restart SET",
    "restart SET as SOFTWARE",
    "break SET",
    "measure",
    "blame nobody",
    "blame SET",
    "leave SET",
    "upgrade SET for TIME",
    "renumber SET",
    "pass SET",
    "flunk SET",
    "damp SET",
    "register SET as primary",
    "register SET as replica",
    "deregister SET",
    "job SET",
    "wipe SET",
    "replace SET",
    "usurp SET",
    "backup SET",
    "restore SET",
    "clone NODE to SET",
    "snapshot SET",
    "revert SET",
    "fork NODE to SET",
    "pause SET for TIME",
    "starve SET by TIME",
    "limit SET to TIME",
    "publish COUNT from SET",
    "trickle COUNT from SET",
    "flood COUNT from SET",
    "burst COUNT from SET",
    "ask from SET for TIME",
    "poll from SET for TIME",
    "survey from SET for TIME",
    "count from SET",
    "partition SET",
    "partition SET | SET",
    "cut SET -> SET",
    "firewall SET -> SET",
    "reject SET -> SET",
    "shed SET -> SET",
    "rekey SET",
    "heal",
    "heal network",
    "slow disk SET TIME",
    "slow SET by AMOUNT",
    "slow SET -> SET by AMOUNT",
    "clog SET by AMOUNT",
    "clog SET -> SET by AMOUNT",
    "flaky SET by AMOUNT",
    "flaky SET -> SET by AMOUNT",
    "lossy SET by AMOUNT",
    "lossy SET -> SET by AMOUNT",
    "stick disk SET",
    "fix disk SET",
    "clean disk SET",
    "clock SET jumps TIME",
    "clock SET jumps TIME back",
    "clock SET runs PPM ppm",
    "clock SET runs PPM ppm slow",
    "move NODE",
    "move NODE to NODE",
    "reshard SLOTS to SET in TIME",
    "fix slots",
    "write SET",
    "empty SET for TIME",
    "command LIST meet NODE",
    "command LIST forget LIST",
    "command LIST replicate NODE",
    "command LIST failover",
    "command LIST failover force",
    "command LIST failover takeover",
    "command LIST addslots SLOTS",
    "command LIST delslots SLOTS",
    "command LIST flushslots",
    "command LIST setslot SLOTS importing NODE",
    "command LIST setslot SLOTS migrating NODE",
    "command LIST setslot SLOTS node NODE",
    "command LIST setslot SLOTS stable",
    "command LIST bumpepoch",
    "command LIST reset",
    "command LIST tag WORD WORD",
    "command LIST untag WORD",
    "command LIST report WORD",
    "expect agree",
    "expect alike",
    "expect tags agree",
    "expect tagged LIST WORD WORD",
    "expect ok",
    "expect listed",
    "expect reaped",
    "expect no accusations",
    "expect no throttling",
    "expect no holds",
    "expect no holds of SET",
    "expect load below TIME",
    "expect changes below NUMBER",
    "expect listed below NUMBER",
    "expect spread below NUMBER",
    "expect joins below NUMBER",
    "expect frames below NUMBER",
    "expect connections below NUMBER",
    "expect hops below NUMBER",
    "expect detour below NUMBER",
    "expect median below NUMBER",
    "expect reach below NUMBER",
    "expect copies below NUMBER",
    "expect crossings below NUMBER",
    "expect crossed below NUMBER",
    "expect warnings below NUMBER",
    "expect confirmation below NUMBER",
    "expect reports below NUMBER",
    "expect counted below NUMBER",
    "expect verdict WORD for SET",
    "expect covered",
    "expect replaced",
    "expect joined",
    "expect sound",
    "expect settled",
    "expect no false failures",
    "expect epochs differ",
    "expect elections NUMBER",
    "expect delivered to SET",
    "expect complete to SET",
    "expect accounted to SET",
    "expect balanced to SET",
    "expect informed to SET",
    "expect closes SET",
    "expect no closes",
    "expect no alarms",
    "expect cut-off SET",
    "expect no cut-offs",
    "expect served SET",
    "expect served SET by SET",
    "expect published NUMBER to NUMBER from SET",
    "expect links of SET below NUMBER",
    "expect outage of NODE accurate to TIME",
    "expect suspected SET",
    "expect failed SET",
    "expect failed SET by SET",
    "expect healthy SET",
    "expect healthy SET by SET",
    "expect never failed SET",
    "expect forgotten SET",
    "expect knows LIST NUMBER",
    "expect master SET",
    "expect one master of SET",
    "expect replica LIST of NODE",
    "expect owner SLOT NODE",
};

enum { FORMS = sizeof(forms) / sizeof(forms[0]) };
enum { PUBLISHES_MAX = 100 }; /* per node and statement: all their frames are in flight at once */

static bool below(const char *word, int64_t bound)
{
    int64_t n;

    return words_number(word, &n) && n >= 0 && n < bound;
}

/* Are these n words what that word of a form stands for? */
static bool fits(struct hs_sim *s, const char *what, const struct words *w, uint32_t k, uint32_t n)
{
    struct hs_slot_range range;
    enum rule_kind kind;
    enum software software;
    const char *word = w->w[k];
    int64_t amount;

    if (is(what, "SET") || is(what, "LIST"))
        return sets_read(s, w->w + k, n, NULL);
    if (is(what, "TIME"))
        return words_time(word, &amount);
    if (is(what, "AMOUNT"))
        return paths_amount(w->w[0], word, &kind, &amount);
    if (is(what, "NODE"))
        return below(word, s->n);
    if (is(what, "SLOT"))
        return below(word, HS_SLOTS);
    if (is(what, "SLOTS"))
        return command_slots(word, &range);
    if (is(what, "SOFTWARE"))
        return software_read(word, &software);
    if (is(what, "COUNT"))
        return below(word, PUBLISHES_MAX + 1);
    if (is(what, "WORD"))
        return true;
    if (is(what, "PPM"))
        return below(word, PPM_MAX);
    return is(what, "NUMBER") ? below(word, INT64_MAX) : is(what, word);
}

/* How many words a set has that begins at word k, where the form has it at j: up to
 * the form's next word, or all but as many as the form has left. */
static uint32_t set_length(const struct words *form, uint32_t j, const struct words *w, uint32_t k)
{
    uint32_t rest = form->n - j - 1, end = w->n > rest ? w->n - rest : 0;

    for (uint32_t i = k; rest > 0 && i < w->n; i++) {
        if (is(w->w[i], form->w[j + 1])) {
            end = i;
            break;
        }
    }
    return end > k ? end - k : 0;
}

static bool matches(struct hs_sim *s, const char *text, const struct words *w)
{
    struct words form;
    uint32_t k = 0;

    words_split(text, &form);
    for (uint32_t j = 0; j < form.n; j++) {
        uint32_t n = is(form.w[j], "SET") ? set_length(&form, j, w, k) : 1;
        if (n == 0 || k + n > w->n || !fits(s, form.w[j], w, k, n))
            return false;
        k += n;
    }
    return k == w->n;
}

/* The word that says what a step is about: its verb, or what follows that. */
static uint32_t topic_of(const struct words *w)
{
    return is(w->w[0], "expect") ? 1 : is(w->w[0], "command") ? 2 : 0;
}

/* The forms of what it seems to be, or that there are none. */
static void explain(const struct hs_sim *s, const struct words *w, char *why, size_t n)
{
    uint32_t topic = topic_of(w);
    struct words form;
    bool nodes = false;
    struct hs_buffer out = hs_buffer_fixed(why, n);

    for (uint32_t k = 0; k < FORMS; k++) {
        words_split(forms[k], &form);
        if (is(form.w[0], w->w[0]) && is(form.w[topic], w->w[topic])) {
            hs_buffer_printf(&out, "%s%s", out.n == 0 ? "expected " : ", or ", forms[k]);
            nodes = nodes || strstr(forms[k], "SET") != NULL || strstr(forms[k], "LIST") != NULL ||
                    strstr(forms[k], "NODE") != NULL;
        }
    }
    if (out.n == 0 && w->n <= topic) {
        snprintf(why, n, "the statement is incomplete (see --help)");
    } else if (out.n == 0) {
        static const char *const topics[] = {"action", "expectation", "command"};
        snprintf(why, n, "\"%s\" is not a known %s (see --help)", w->w[topic], topics[topic]);
    } else if (nodes) {
        hs_buffer_printf(&out, "; there are nodes 0 to %u (see --help)", s->n - 1);
    }
}

bool phrase_means(struct hs_sim *s, struct words *w, char *why, size_t n)
{
    if (is(w->w[0], "expect") && is(w->w[1], "not")) {
        memmove(w->w + 1, w->w + 2, (WORDS_MAX - 2) * sizeof(w->w[0]));
        w->w[WORDS_MAX - 1] = "";
        w->n--;
    }
    if (is(w->w[0], "try"))
        w->w[0] = "command";
    for (uint32_t k = 0; k < FORMS; k++)
        if (matches(s, forms[k], w))
            return true;
    explain(s, w, why, n);
    return false;
}

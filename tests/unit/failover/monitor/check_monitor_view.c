/* Views are written as "SELF:NAME FLAGS MASTER EPOCH [SLOTS]; ...". A name is one letter, which
 * stands for a node ID and a port. A '!' before it marks a lost link. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "hs_test.h"
#include "view.h"

#include <stdio.h>
#include <string.h>

#define REST "b master - 2 100-199; c master - 3 200-16383"
#define HEALTHY "a master - 1 0-99; d slave a 1; " REST
#define FAILED_OVER "!a master,fail - 1; d master - 4 0-99; " REST
#define COMBINE(...) combine((const char *[]){__VA_ARGS__, NULL})
#define ID_A "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"
#define ID_B "bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb"

static struct view *last;
static struct hs_now now;
static char why[VIEW_WHY_LEN];

static void setup(void)
{
    last = NULL;
    now = (struct hs_now){{100000}, {1700000000000}};
}

static void teardown(void)
{
    view_destroy(last);
}

static struct hs_node_id id_of(char name)
{
    struct hs_node_id id;
    memset(id.hex, name, sizeof(id.hex));
    return id;
}

/* The spec begins with the name of the server that answers, and a colon. */
static struct view *view_of(const char *spec)
{
    char text[2048] = "", copy[512], *rest = copy, *line;
    snprintf(copy, sizeof(copy), "%s", spec + 2);
    while ((line = strsep(&rest, ";")) != NULL) {
        char name[3], flags[32], master;
        int epoch, used;
        ck_assert_int_eq(sscanf(line, " %2s %31s %c %d%n", name, flags, &master, &epoch, &used), 4);
        char letter = name[strlen(name) - 1];
        size_t n = strlen(text);
        snprintf(text + n, sizeof(text) - n, "%.40s 10.0.0.1:%d@17000 %s%s %.*s 0 5 %d %s%s\n",
                 id_of(letter).hex, 7000 + letter, letter == spec[0] ? "myself," : "", flags,
                 master == '-' ? 1 : HS_ID_LEN, id_of(master).hex, epoch,
                 name[0] == '!' ? "disconnected" : "connected", line + used);
    }
    struct view *v = view_parse(text, strlen(text), 100, why);
    ck_assert_msg(v != NULL, "%s: %s", why, text);
    v->asked_at = now.mono;
    return v;
}

static void combine(const char *const *specs)
{
    struct view *views[VIEWS_MAX];
    uint32_t n = 0;
    now.mono.ms += 100;
    now.wall.ms += 100;
    for (; specs[n] != NULL; n++)
        views[n] = view_of(specs[n]);
    struct view *next = view_combine(last, (const struct view *const *)views, n, 100, now);
    ck_assert_ptr_nonnull(next);
    while (n > 0)
        view_destroy(views[--n]);
    view_destroy(last);
    last = next;
}

static const struct hs_topo_node *node(char name)
{
    struct hs_node_id id = id_of(name);
    uint16_t ix = view_find(last, &id);
    return ix == HS_TOPO_NONE ? NULL : &last->topo->nodes[ix];
}

static char owner(uint32_t slot)
{
    uint16_t ix = last->topo->owner[slot];
    return ix == HS_TOPO_NONE ? '-' : last->topo->nodes[ix].id.hex[0];
}

TEST(one_server_is_enough_to_show_a_failover)
{
    COMBINE("b:" HEALTHY, "c:" HEALTHY, "d:" HEALTHY);
    COMBINE("b:" HEALTHY, "c:" HEALTHY, "d:" FAILED_OVER);
    ck_assert_int_eq(owner(0), 'd');
    ck_assert_int_eq(node('d')->flags, HS_NODE_MASTER);
    ck_assert_uint_eq(node('d')->config_epoch, 4);
    ck_assert_int_eq(node('a')->flags, HS_NODE_MASTER); /* one FAIL in three is no majority */
}

TEST(the_old_master_cannot_undo_a_failover_even_when_only_it_answers)
{
    COMBINE("a:" HEALTHY, "b:" FAILED_OVER, "c:" FAILED_OVER);
    ck_assert_int_eq(owner(0), 'd');
    ck_assert_int_eq(node('a')->flags, HS_NODE_MASTER | HS_NODE_FAIL);
    ck_assert_int_eq(node('a')->reports_n, 2);
    now.mono.ms += 60000;
    COMBINE("a:" HEALTHY);
    ck_assert_int_eq(owner(0), 'd');
    ck_assert_uint_eq(node('d')->config_epoch, 4);
}

TEST(an_epoch_that_no_connected_server_knows_expires)
{
    COMBINE("b:" HEALTHY, "c:" HEALTHY, "d:" FAILED_OVER);
    COMBINE("b:" HEALTHY, "c:" HEALTHY);
    ck_assert_int_eq(owner(0), 'd');
    now.mono.ms += 5000;
    COMBINE("b:" HEALTHY, "c:" HEALTHY);
    ck_assert_int_eq(owner(0), 'a');
}

TEST(a_slot_moves_to_a_lower_epoch_despite_a_stale_server)
{
#define MOVED "a master - 1 0-100; d slave a 1; b master - 2 101-199; c master - 3 200-16383"
    COMBINE("a:" HEALTHY, "c:" HEALTHY, "d:" HEALTHY);
    COMBINE("a:" MOVED, "c:" HEALTHY, "d:" HEALTHY);
    ck_assert_int_eq(owner(100), 'b');
    COMBINE("a:" MOVED, "c:" MOVED, "d:" HEALTHY);
    ck_assert_int_eq(owner(100), 'a');
    ck_assert_int_eq(owner(101), 'b');
}

TEST(a_slot_that_its_owner_gave_up_is_unassigned)
{
    COMBINE("a:a master - 1 1-99; d slave a 1; " REST, "b:" HEALTHY, "c:" HEALTHY);
    ck_assert_int_eq(owner(0), '-');
    ck_assert_int_eq(owner(1), 'a');
    ck_assert(!last->topo->ok);
    ck_assert(view_is_ok(last->topo, false));
}

TEST(a_partitioned_server_does_not_vote_on_failures)
{
    COMBINE("a:a master - 1 0-99; !d slave,fail a 1; !b master,fail? - 2 100-199;"
            "!c master,fail? - 3 200-16383",
            "b:" HEALTHY);
    ck_assert_int_eq(node('b')->flags, HS_NODE_MASTER);
    ck_assert_int_eq(node('d')->flags, HS_NODE_SLAVE);
    ck_assert(last->topo->ok);
}

TEST(the_cluster_is_down_when_all_survivors_miss_most_masters)
{
#define DOWN \
    "a master - 1 0-99; d slave a 1; !b master,fail? - 2 100-199; !c master,fail? - 3 200-16383"
    COMBINE("a:" HEALTHY, "d:" HEALTHY);
    COMBINE("a:" DOWN, "d:" DOWN);
    ck_assert(!last->topo->ok);
    ck_assert_int_eq(last->topo->slots_pfail, HS_SLOTS - 100);
    ck_assert_int_eq(node('b')->pfail_ms, now.wall.ms);
    ck_assert_int_eq(node('b')->link_to_ms, 0);
}

TEST(one_server_neither_drops_nor_resurrects_a_node)
{
#define WITHOUT_D "a master - 1 0-99; " REST
    COMBINE("a:" HEALTHY, "b:" HEALTHY);
    COMBINE("a:" WITHOUT_D, "b:" HEALTHY);
    ck_assert_ptr_nonnull(node('d'));
    COMBINE("a:" WITHOUT_D, "b:" WITHOUT_D, "c:" HEALTHY, "d:" HEALTHY);
    ck_assert_ptr_null(node('d'));
    COMBINE("c:" HEALTHY);
    ck_assert_ptr_null(node('d'));
    now.mono.ms += VIEW_HOLD_MS;
    COMBINE("d:" HEALTHY);
    ck_assert_ptr_null(node('d'));
    COMBINE("c:" HEALTHY);
    ck_assert_ptr_nonnull(node('d'));
}

TEST(a_server_is_the_authority_for_its_own_role)
{
    COMBINE("a:" HEALTHY, "b:" HEALTHY, "d:a master - 1 0-99; d slave,nofailover b 2; " REST);
    ck_assert_int_eq(node('d')->flags, HS_NODE_SLAVE | HS_NODE_NOFAILOVER);
    ck_assert_ptr_eq(&last->topo->nodes[node('d')->master], node('b'));
}

TEST(open_slots_come_from_both_ends_and_times_do_not_change_the_digest)
{
    const char *source = "a:a master - 1 0-99 [7->-" ID_B "]; " REST;
    const char *target = "b:a master - 1 0-99; b master - 2 100-199 [7-<-" ID_A "];"
                         "c master - 3 200-16383";
    COMBINE(source, target);
    uint64_t digest = last->digest;
    ck_assert_int_eq(last->topo->migrating_n, 1);
    ck_assert_int_eq(last->topo->importing_n, 1);
    ck_assert_ptr_eq(&last->topo->nodes[last->topo->migrating[0].node], node('b'));
    COMBINE(target, source);
    ck_assert_uint_eq(last->digest, digest);
}

static const struct {
    const char *view;
    enum relation relation;
} relations[] = {
    {"e:e master - 0; " HEALTHY, RELATION_SAME},
    {"a:a master - 1 0-16383", RELATION_SAME},
    {"d:d master - 1", RELATION_RESET},
    {"e:e master - 0", RELATION_FOREIGN},
    {"d:d slave e 1; e master - 1 0-9; f master - 2 10-16383", RELATION_FOREIGN},
};

TEST(a_cluster_is_recognized_by_its_node_ids, .loops = ROWS(relations))
{
    COMBINE("a:" HEALTHY);
    struct view *v = view_of(relations[_i].view);
    ck_assert_int_eq(view_relation(last, v), relations[_i].relation);
    view_destroy(v);
}

#define PLAIN " :1@1 master - 0 0 0 connected\n"

static const struct {
    const char *line, *ip_or_why;
} lines[] = {
    {ID_A " :7000@17000 myself,master - 0 0 0 connected", ""},
    {ID_A " ::1:7000@17000,name,shard-id=x master,new - 0 0 0 connected 5 [6-?-x]\r\n", "::1"},
    {ID_A " db-1.local:7000@17000, master - 0 0 0 connected", "db-1.local"},
    {ID_A " 10.0.0.1:7000@17000 handshake - 0 0 0 connected", "no nodes"},
    {"a 10.0.0.1:7000@17000 master - 0 0 0 connected", "line 1: invalid node ID"},
    {ID_A " 10.0.0.1:70000@1 master - 0 0 0 connected", "line 1: invalid address"},
    {ID_A " :1@1 master - 0 0 18446744073709551616 connected", "line 1: invalid time or epoch"},
    {ID_A " :1@1 master - 0 0 0 conn", "line 1: invalid link state"},
    {ID_A " :1@1 master - 0 0 0 connected 16384", "line 1: invalid or duplicate slot range"},
    {ID_A PLAIN ID_A PLAIN, "line 2: duplicate node ID"},
    {ID_A PLAIN ID_B PLAIN, "line 2: more nodes than cluster-nodes-max allows"},
};

TEST(a_line_is_read_or_refused_with_its_reason, .loops = ROWS(lines))
{
    last = view_parse(lines[_i].line, strlen(lines[_i].line), 1, why);
    ck_assert_str_eq(last != NULL ? last->topo->nodes[0].ip : why, lines[_i].ip_or_why);
}

TEST(zones_are_read_from_cluster_shards)
{
    static const char shard[] = "*2\r\n$5\r\nnodes\r\n*1\r\n*4\r\n$2\r\nid\r\n$40\r\n" ID_A
                                "\r\n$17\r\navailability-zone\r\n$4\r\neu-1\r\n";
    last = view_zones((struct hs_reply){HS_REPLY_ARRAY, shard, strlen(shard), 1, false}, 10);
    ck_assert_str_eq(node('a')->zone, "eu-1");
}

FIXTURE(.setup = setup, .teardown = teardown);

/* Whatever a node is called, what comes out is JSON, and nothing in it ends a script. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "dashboard_int.h"
#include "hs_test.h"

#include <stdio.h>
#include <string.h>

static struct hs_buffer out;

static void teardown(void)
{
    hs_buffer_free(&out);
}

static void ck_out(const char *wanted)
{
    ck_assert(!out.failed);
    ck_assert_str_eq(out.p, wanted);
    out.n = 0;
}

TEST(an_events_line_becomes_an_object)
{
    hs_dashboard_put_event(&out, "+name", 7,
                           "node=ab old=- new=a%3D%22%C3%BC%FF slots=0-1,3 odd=%4 x");
    ck_out("{\"event\":\"+name\",\"at_ms\":7,\"node\":\"ab\",\"old\":\"\","
           "\"new\":\"a=\\\"\xc3\xbc\\ufffd\",\"slots\":\"0-1,3\",\"odd\":\"%4\"}");
}

/* ---- a view ---- */

static struct hs_topo *view(void)
{
    struct hs_topo *t = hs_topo_create(4, 1, 64);
    ck_assert_ptr_nonnull(t);
    t->nodes_n = 4;
    t->taken_ms = 1000;
    for (uint32_t i = 0; i < 4; i++) {
        t->nodes[i] = (struct hs_topo_node){.flags = i % 2 == 0 ? HS_NODE_MASTER : HS_NODE_SLAVE,
                                            .master = i % 2 == 0 ? HS_TOPO_NONE : (uint16_t)(i - 1),
                                            .hostname = "",
                                            .nodename = "",
                                            .zone = ""};
        memset(t->nodes[i].id.hex, 'a' + (int)i, HS_ID_LEN);
    }
    return t;
}

static bool has(const char *text)
{
    return memmem(out.p, out.n, text, strlen(text)) != NULL;
}

TEST(a_suspect_has_its_accusers)
{
    struct hs_topo *t = view();
    struct hs_dashboard_about about = {.node_timeout_ms = 2000};
    t->nodes[2].flags |= HS_NODE_PFAIL;
    t->nodes[2].pfail_ms = 400;
    t->nodes[2].reports_n = 9;
    t->nodes[2].accusers_n = 2;
    t->nodes[2].accusers[0] = (struct hs_topo_accuser){.node = 0, .for_s = 3};
    t->nodes[2].accusers[1] = (struct hs_topo_accuser){.node = 3, .for_s = UINT16_MAX};
    hs_dashboard_put_cluster(&out, t, &about);
    ck_assert(has("\"pfail_since_ms\":600,\"reports\":9,\"accusers\":[{\"node\":\"aaaa"));
    ck_assert(has("\"since_ms\":3000},{\"node\":\"dddd"));
    ck_assert(has("dddd\"}]"));
    hs_topo_destroy(t);
}

TEST(one_node_comes_with_its_shard_and_nobody_else)
{
    struct hs_topo *t = view();
    for (uint32_t i = 0; i < 4; i++) {
        struct hs_dashboard_about about = {.only = &t->nodes[i].id};
        out.n = 0;
        hs_dashboard_put_cluster(&out, t, &about);
        ck_assert_int_eq(has("\"id\":\"aaaa"), i < 2);
        ck_assert_int_eq(has("\"id\":\"bbbb"), i < 2);
        ck_assert_int_eq(has("\"id\":\"cccc"), i >= 2);
        ck_assert_int_eq(has("\"id\":\"dddd"), i >= 2);
    }
    hs_topo_destroy(t);
}

TEST(what_one_host_would_take_with_it_is_told)
{
    struct hs_topo *t = view();
    struct hs_dashboard_about about = {.node_timeout_ms = 2000};
    for (uint32_t i = 0; i < 4; i++) {
        snprintf(t->nodes[i].ip, sizeof(t->nodes[i].ip), "10.0.0.%u", (unsigned)(i < 2 ? 1 : i));
        t->nodes[i].zone = i < 3 ? "x" : "y";
        t->nodes[i].slots_n = i % 2 == 0;
    }
    hs_dashboard_put_cluster(&out, t, &about);
    ck_assert(has("\"one_host\":{\"shards\":1,\"first\":[\"aaaa"));
    ck_assert(has("aaaa\"],\"masters\":0,\"master\":null}"));
    ck_assert(has("\"one_zone\":{\"shards\":1,"));
    hs_topo_destroy(t);
}

TEST(guards_are_told_apart)
{
    struct hs_topo *t = view();
    static struct hs_health_report report;
    struct hs_health_node nodes[4] = {{.lag = -1}};
    const struct hs_health_peer member = {
        .node = &t->nodes[2], .role = "guard", .state = "down", .is_guard = true};
    const struct hs_health_guards known = {.peers = &member, .peers_n = 1};
    const struct hs_health_facts facts = {.topo = t, .guards = &known};
    struct hs_dashboard_about about = {.facts = &facts, .report = &report};
    hs_health_assess(&facts, nodes, &report);
    hs_dashboard_put_cluster(&out, t, &about);
    const char *third = memmem(out.p, out.n, "\n{\"id\":\"cccc", 12);
    const char *guard = memmem(out.p, out.n, "\"guard\":true", 12);
    ck_assert_ptr_nonnull(third);
    ck_assert_ptr_nonnull(guard);
    ck_assert(guard > third);
    guard += 8;
    ck_assert_ptr_null(memmem(guard, out.n - (size_t)(guard - out.p), "guard", 5));
    ck_assert_ptr_null(memmem(third + 1, (size_t)(guard - third), "\n", 1)); /* its own line */
    hs_topo_destroy(t);
}

TEST(every_file_the_page_names_is_there)
{
    struct hs_dashboard_file page, file;
    char path[64] = "/";
    uint32_t n = 0;
    ck_assert(hs_dashboard_file("/", &page));
    for (const char *p = page.p; p < page.p + page.n; p++) {
        if (strncmp(p, "src=\"", 5) != 0 && strncmp(p, "href=\"", 6) != 0)
            continue;
        p = strchr(p, '"') + 1;
        if (*p == '#' || strncmp(p, "api/", 4) == 0) /* here, or made when it is asked for */
            continue;
        snprintf(path + 1, sizeof(path) - 1, "%.*s", (int)strcspn(p, "\""), p);
        ck_assert_msg(hs_dashboard_file(path, &file), "no %s", path);
        ck_assert_uint_gt(file.n, 0);
        n++;
    }
    ck_assert_uint_ge(n, 3); /* its icon, its style and its program */
    ck_assert(!hs_dashboard_file("/web/page.js", &file));
}

FIXTURE(.teardown = teardown);

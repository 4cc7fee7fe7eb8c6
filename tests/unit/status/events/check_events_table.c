/* The table of events is whole, and docs/reference/events.md has it as it is. To write it
 * there after a change: HS_UPDATE_DOCS=1 build/check_events_table. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "events_int.h"
#include "hs_test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PAGE HS_SOURCE_DIR "/docs/reference/events.md"
#define BEGIN "<!-- events -->\n"
#define END "<!-- end -->\n"

enum { PAGE_MAX = 65536 };

static char page[PAGE_MAX], table[PAGE_MAX];

static bool needs_slots(const char *name)
{
    static const char *const starts[] = {
        "guard-", "agent-", "monitor-", "switch-master", "role",         "slots",       "epoch",
        "state",  "vote",   "split",    "follower",      "equal-epochs", "sub-replica",
    };
    for (size_t i = 0; i < sizeof(starts) / sizeof(starts[0]); i++)
        if (strncmp(name + 1, starts[i], strlen(starts[i])) == 0)
            return true;
    return false;
}

/* The start and the end of a condition share a row. */
static void render_section(FILE *out, const char *title, bool with_slots)
{
    static const char common[] = "node name address role";
    fprintf(out, "\n### %s\n\n| Event | Keys | Script | What happened |\n|---|---|---|---|\n",
            title);
    for (uint32_t i = 0; i < HS_EVENTS_KINDS; i++) {
        const struct hs_events_row *r = hs_events_row((enum hs_events_kind)i), *end = NULL;
        if (i >= hs_events_of_condition(0)) {
            end = hs_events_row((enum hs_events_kind)++ i);
            ck_assert(end->urgent == r->urgent);
        }
        if (needs_slots(r->name) != with_slots)
            continue;
        size_t skipped = strncmp(r->fields, common, strlen(common)) == 0 ? strlen(common) : 0;
        fprintf(out, "| `%s`", r->name);
        if (end != NULL)
            fprintf(out, ", `%s`", end->name);
        fprintf(out, " | `%s%s` | %s | %s", skipped > 0 ? "NODE" : "", r->fields + skipped,
                r->urgent ? "yes" : "no", r->help);
        if (end != NULL)
            fprintf(out, " *End:* %s", end->help);
        fputs(" |\n", out);
    }
}

static void render(void)
{
    FILE *out = fmemopen(table, sizeof(table), "w");
    ck_assert_ptr_nonnull(out);
    render_section(out, "Events of fleets and of every node", false);
    render_section(out, "Events of clusters with slots, guards and agents", true);
    ck_assert_int_eq(fclose(out), 0);
    ck_assert_uint_lt(strlen(table), sizeof(table) - 1);
}

static void load(void)
{
    FILE *f = fopen(PAGE, "r");
    ck_assert_ptr_nonnull(f);
    size_t n = fread(page, 1, sizeof(page) - 1, f);
    fclose(f);
    page[n] = '\0';
}

static void write_page(const char *from, const char *to)
{
    FILE *f = fopen(PAGE, "w");
    ck_assert_ptr_nonnull(f);
    fwrite(page, 1, (size_t)(from - page), f);
    fputs(table, f);
    fputs(to, f);
    fclose(f);
}

TEST(the_page_has_the_table_as_it_is)
{
    render();
    load();
    char *from = strstr(page, BEGIN), *to = strstr(page, END);
    ck_assert_ptr_nonnull(from);
    ck_assert_ptr_nonnull(to);
    from += strlen(BEGIN);
    if (getenv("HS_UPDATE_DOCS") != NULL) {
        write_page(from, to);
        return;
    }
    ck_assert_msg(strlen(table) == (size_t)(to - from) && memcmp(table, from, strlen(table)) == 0,
                  PAGE " is not as the table is; write it with HS_UPDATE_DOCS=1");
}

TEST(every_event_has_a_name_of_its_own_and_a_sentence)
{
    for (uint32_t i = 0; i < HS_EVENTS_KINDS; i++) {
        const struct hs_events_row *r = hs_events_row((enum hs_events_kind)i);
        ck_assert_ptr_nonnull(r->name);
        ck_assert(r->name[0] == '+' || r->name[0] == '-');
        ck_assert_uint_lt(strlen(r->name), 32);
        ck_assert_ptr_null(strchr(r->name, ' '));
        ck_assert(r->help[strlen(r->help) - 1] == '.');
        for (uint32_t j = 0; j < i; j++)
            ck_assert_str_ne(r->name, hs_events_row((enum hs_events_kind)j)->name);
    }
}

TEST(the_end_of_a_condition_stands_after_it_and_has_its_keys)
{
    for (uint32_t i = hs_events_of_condition(0); i < HS_EVENTS_KINDS; i += 2) {
        const struct hs_events_row *r = hs_events_row((enum hs_events_kind)i);
        const struct hs_events_row *end = hs_events_row((enum hs_events_kind)(i + 1));
        ck_assert_str_eq(r->name + 1, end->name + 1);
        ck_assert(r->name[0] == '+' && end->name[0] == '-');
        ck_assert_uint_eq(strlen(end->fields), strlen(r->fields) + strlen(" lasted_ms"));
        ck_assert(strncmp(r->fields, end->fields, strlen(r->fields)) == 0);
    }
}

TEST(counters_are_named_after_conditions)
{
    uint32_t first = hs_events_counters_n() - 2 * HS_CONDITIONS;
    ck_assert_str_eq(hs_events_counter_name(first + 2 * HS_CONDITION_BUS_DENIED), "bus_denied");
    ck_assert_str_eq(hs_events_counter_name(first + 2 * HS_CONDITION_SPLIT + 1), "split_now");
}

/* The owner takes only routine snapshots, and tells what the event thread would have told. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "events_views.h"

#include "hearsay/published.h"

enum {
    TAGS = 1 << 0,
    DRAIN = 1 << 1,
    ROUTINE = TAGS | DRAIN,
    FAILURE = 1 << 2,
    ADDRESS = 1 << 3,
    CONFIGURATION = 1 << 4,
    SAVE_ERROR = 1 << 5,
    SKIPPED_VIEW = 1 << 6,
    BUSY_THREAD = 1 << 7,
    COMBINATIONS = 1 << 8,
    TOLD_SIZE = 4096,
};

static struct hs_published before, after;

static void change(int what)
{

    before = (struct hs_published){.keepers = 9, .topo = old};
    after = (struct hs_published){.keepers = 9, .topo = new, .conf_n = (what & CONFIGURATION) != 0};
    after.save_error[0] = (what & SAVE_ERROR) != 0 ? 'x' : '\0';
    new->version++;
    new->is_patch = true;
    new->base_serial = old->serial + ((what & SKIPPED_VIEW) != 0);
    new->changed[0] = 1;
    new->changed_n = 1;
    new->nodes[1].tags = (what & TAGS) != 0 ? "a=b\n" : NULL;
    new->nodes[1].is_drained = (what & DRAIN) != 0;
    new->nodes[1].flags |= (what & FAILURE) != 0 ? HS_NODE_FAIL : 0;
    new->nodes[1].cport = (what & ADDRESS) != 0 ? 1 : old->nodes[1].cport;
}

/* Reads the events after `*position`. */
static void read_events(uint64_t *position, char text[TOLD_SIZE])
{
    struct hs_events_entry e;
    uint64_t lost = 0;

    text[0] = '\0';
    for (size_t n = 0; hs_events_next(w, position, &e, &lost);)
        n += (size_t)snprintf(text + n, TOLD_SIZE - n, "%s %s\n", hs_events_row(e.kind)->name,
                              e.text);
}

TEST(each_combination_of_changes, .loops = COMBINATIONS)
{
    char by_owner[TOLD_SIZE], by_thread[TOLD_SIZE];
    uint64_t position = hs_events_newest(w);
    bool is_routine = (_i & ~ROUTINE) == 0;

    change(_i);
    w->seen = &before;
    if ((_i & BUSY_THREAD) != 0)
        hs_lock_take(w->look_lock);
    ck_assert(hs_events_take_routine(w, &after) == is_routine);
    if ((_i & BUSY_THREAD) != 0)
        hs_lock_release(w->look_lock);
    ck_assert_ptr_eq(w->seen, is_routine ? &after : &before);
    read_events(&position, by_owner);
    look();
    read_events(&position, by_thread);
    ck_assert_str_eq(by_owner, is_routine ? by_thread : "");
    ck_assert((_i & TAGS) == 0 || strstr(by_thread, "a=b") != NULL);
}

TEST(the_first_view_is_left_to_the_thread)
{
    change(TAGS);
    ck_assert(!hs_events_take_routine(w, &after));
    ck_no_more();
    look();
    ck_told(HS_EVENTS_TAGS, NULL);
}

FIXTURE(.setup = setup, .teardown = teardown);

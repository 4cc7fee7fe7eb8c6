/* member_list.c - the names and zones of members, from the target's replies. No I/O. */
#include "check.h"

#include <stdlib.h>
#include <string.h>

enum { ID = 0, HOSTNAME = 4, ZONE = 5, STATE = 8, NAME = 11 }; /* of a node in HEARSAY STATUS */
enum { MISSING_NAME, MISSING_REASON };

static struct hs_reply element(struct hs_reply array, int ix)
{
    for (struct hs_reply e; hs_reply_shift(&array, &e); ix--)
        if (ix == 0 && e.type == HS_REPLY_BULK)
            return e;
    return (struct hs_reply){.type = HS_REPLY_NIL, .text = ""};
}

static bool element_is(struct hs_reply array, int ix, const char *text)
{
    struct hs_reply e = element(array, ix);

    return hs_reply_equals(&e, text);
}

static void copy(char *to, size_t size, struct hs_reply text)
{
    snprintf(to, size, "%.*s", (int)text.n, text.text);
    hs_make_printable(to);
}

static int by_name(const void *a, const void *b)
{
    const struct named_member *x = a, *y = b;

    return strcmp(x->name, y->name);
}

static int by_group(const void *a, const void *b)
{
    const struct named_member *x = a, *y = b;
    int order = strcmp(x->reason, y->reason);

    order = order != 0 ? order : strcmp(x->zone, y->zone);
    return order != 0 ? order : strverscmp(x->name, y->name);
}

void list_read_status(struct member_list *listed, struct hs_reply nodes)
{
    listed->n = 0;
    for (struct hs_reply node; listed->n < MEMBERS_MAX && hs_reply_shift(&nodes, &node);) {
        if (element_is(node, STATE, "left"))
            continue;
        struct named_member *m = &listed->all[listed->n++];
        /* An ask names its members by the same rule. */
        int name_ix = element(node, NAME).n > 0       ? NAME
                      : element(node, HOSTNAME).n > 0 ? HOSTNAME
                                                      : ID;

        copy(m->name, sizeof(m->name), element(node, name_ix));
        copy(m->zone, sizeof(m->zone), element(node, ZONE));
        snprintf(m->reason, sizeof(m->reason), "%s",
                 element_is(node, STATE, "fail") ? "failed" : "");
    }
    qsort(listed->all, listed->n, sizeof(*listed->all), by_name);
}

uint32_t list_count_reason(struct hs_reply pairs, const char *reason)
{
    uint32_t n = 0;

    for (struct hs_reply pair; hs_reply_shift(&pairs, &pair);)
        n += element_is(pair, MISSING_REASON, reason);
    return n;
}

void list_read_missing(struct member_list *missing, struct hs_reply pairs)
{
    missing->n = 0;
    for (struct hs_reply pair; missing->n < MEMBERS_MAX && hs_reply_shift(&pairs, &pair);) {
        if (element_is(pair, MISSING_REASON, "left"))
            continue;
        struct named_member *m = &missing->all[missing->n++];

        copy(m->name, sizeof(m->name), element(pair, MISSING_NAME));
        copy(m->reason, sizeof(m->reason), element(pair, MISSING_REASON));
        m->zone[0] = '\0';
    }
}

uint32_t list_add_failed(struct member_list *missing, const struct member_list *listed)
{
    uint32_t named_n = missing->n, failed_n = 0;

    qsort(missing->all, named_n, sizeof(*missing->all), by_name);
    for (const struct named_member *m = listed->all; m < listed->all + listed->n; m++) {
        if (m->reason[0] == '\0')
            continue;
        failed_n++;
        if (missing->n < MEMBERS_MAX &&
            bsearch(m, missing->all, named_n, sizeof(*m), by_name) == NULL)
            missing->all[missing->n++] = *m;
    }
    return failed_n;
}

/* Empty if the member is not listed, or has a namesake in another zone. */
static const char *zone_of(const struct member_list *listed, const struct named_member *member)
{
    const struct named_member *found =
        bsearch(member, listed->all, listed->n, sizeof(*member), by_name);

    if (found == NULL)
        return "";
    while (found > listed->all && by_name(found - 1, member) == 0)
        found--;
    for (const struct named_member *m = found;
         m < listed->all + listed->n && by_name(m, member) == 0; m++)
        if (strcmp(m->zone, found->zone) != 0)
            return "";
    return found->zone;
}

void list_group(struct member_list *missing, const struct member_list *listed)
{
    for (struct named_member *m = missing->all; m < missing->all + missing->n; m++)
        if (m->zone[0] == '\0')
            snprintf(m->zone, sizeof(m->zone), "%s", zone_of(listed, m));
    qsort(missing->all, missing->n, sizeof(*missing->all), by_group);
}

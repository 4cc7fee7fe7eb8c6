/* reference.c - the table of directives as Markdown, for tools/config-page. */
#include "conf_int.h"

#include <inttypes.h>
#include <string.h>

/* What a fleet needs comes first, and what only guards and agents need comes last. */
static const enum conf_group order[] = {
    CONF_FLEET, CONF_DISCOVERY, CONF_LISTEN,  CONF_CLIENTS, CONF_PROCESS,
    CONF_OURS,  CONF_TLS,       CONF_CLUSTER, CONF_GUARD,   CONF_AGENT,
};
_Static_assert(sizeof(order) / sizeof(order[0]) == CONF_GROUPS, "the page has every group");

/* A bar would end the table's cell. */
static void print_escaped(const char *text)
{
    for (; *text != '\0'; text++)
        printf(*text == '|' ? "\\%c" : "%c", *text);
}

/* Leaves out the bounds that the page's introduction gives for a whole type. */
static void print_values(const struct conf_row *row)
{
    char range[160];
    conf_value_range(row, range, sizeof(range));
    bool is_number = row->kind == CONF_INT || row->kind == CONF_MEMORY;
    if (is_number && row->max >= INT32_MAX) {
        printf("%s", row->unit[0] == '\0' ? "number" : row->unit);
        if (row->min != 0)
            printf(", from %" PRId64, (int64_t)row->min);
    } else if (strcmp(range, "0-65535") == 0 && strcmp(row->unit, "port") == 0) {
        printf("port");
    } else if (strcmp(range, "up to 1023 characters") == 0) {
        printf("text");
    } else {
        printf("`");
        print_escaped(range);
        printf("`%s", row->unit[0] == '\0' ? "" : " ");
        print_escaped(row->unit);
    }
}

static void print_row(const struct conf_row *row)
{
    printf("| <a id=\"%s\"></a>`%s` | ", row->name, row->name);
    print_values(row);
    if (row->initial[0] == '\0')
        printf(" | none | ");
    else
        printf(" | `%s` | ", row->initial);
    print_escaped(row->help);
    if (row->alias != NULL)
        printf(" Alias: `%s`.", row->alias);
    printf("%s |\n", row->live ? " *Live.*" : "");
}

void hs_conf_print_reference(void)
{
    for (uint32_t g = 0; g < CONF_GROUPS; g++) {
        printf("\n## %s directives\n\n", conf_group_titles[order[g]]);
        printf("| Directive | Values | Default | Meaning |\n|---|---|---|---|\n");
        for (uint32_t i = 0; i < conf_table_n; i++)
            if (conf_table[i].group == order[g])
                print_row(&conf_table[i]);
    }
}

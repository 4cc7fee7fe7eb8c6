/* reference.c - the table of directives as Markdown, for tools/config-page. */
#include "conf_int.h"

static const char *type_of(const struct conf_row *row)
{
    static const char *const types[] = {
        [CONF_BOOL] = "Boolean",  [CONF_INT] = "Integer",   [CONF_MEMORY] = "Size",
        [CONF_OCTAL] = "Integer", [CONF_ENUM] = "Keyword",  [CONF_TEXT] = "String",
        [CONF_BIND] = "List",     [CONF_LIMITS] = "List",   [CONF_RANGES] = "List",
        [CONF_HOSTS] = "List",    [CONF_PORTS] = "List",    [CONF_DEBUG] = "Keyword",
        [CONF_TAGS] = "List",     [CONF_SERVICES] = "List", [CONF_SHARE] = "Count",
    };
    return conf_is_duration(row) ? "Time" : types[row->kind];
}

static void print_row(const struct conf_row *row)
{
    char range[160];
    conf_value_range(row, range, sizeof(range));
    printf("\n### %s\n\n", row->name);
    conf_print_wrapped("", row->help);
    printf("\n%s: `%s`%s%s.", type_of(row), range, row->unit[0] == '\0' ? "" : " ", row->unit);
    if (row->initial[0] == '\0')
        printf(" Default: none.");
    else
        printf(" Default: `%s`.", row->initial);
    if (row->alias != NULL)
        printf(" Alias: `%s`.", row->alias);
    printf("%s\n", row->live ? " Live." : "");
}

void hs_conf_print_reference(void)
{
    for (enum conf_group g = 0; g < CONF_GROUPS; g++) {
        printf("\n## %s directives\n", conf_group_titles[g]);
        for (uint32_t i = 0; i < conf_table_n; i++)
            if (conf_table[i].group == g)
                print_row(&conf_table[i]);
    }
}

/* checks.c - the checks command: the reply to HEARSAY CHECKS as a table or as JSON. */
#include "ctl.h"

#include <string.h>

enum { CHECK, INSTANCE, STATUS, ERROR, OUTPUT, FIELDS };
static const char *const keys[FIELDS] = {"check", "instance", "status", "error", "output"};

static void print_json(struct hs_reply list)
{
    struct hs_reply f[FIELDS];
    json_open(NULL, '{');
    json_bool("ok", true);
    json_open("checks", '[');
    for (struct hs_reply check; hs_reply_shift(&list, &check);) {
        reply_fields(check, keys, FIELDS, f);
        json_open(NULL, '{');
        for (int i = 0; i < FIELDS; i++)
            json_text(keys[i], f[i].text, f[i].n);
        json_close('}');
    }
    json_close(']');
    json_close('}');
}

/* Each further line of the output gets a row of its own. */
static void add_rows(struct table *t, const struct hs_reply *f)
{
    enum colour colour = hs_reply_equals(&f[STATUS], "passing")   ? GREEN
                         : hs_reply_equals(&f[STATUS], "warning") ? YELLOW
                                                                  : RED;
    size_t at = 0;
    do {
        const char *line = f[OUTPUT].text + at, *end = memchr(line, '\n', f[OUTPUT].n - at);
        size_t n = end != NULL ? (size_t)(end - line) : f[OUTPUT].n - at;
        for (int i = 0; i < OUTPUT; i++)
            table_add_text(t, i == STATUS ? colour : PLAIN, f[i].text, at == 0 ? f[i].n : 0);
        table_add_text(t, PLAIN, line, n);
        at += n + 1;
    } while (at < f[OUTPUT].n);
}

static void print_table(struct hs_reply list)
{
    struct hs_reply f[FIELDS];
    struct table t;
    table_init(&t, WORDS("CHECK", "INSTANCE", "STATUS", "ERROR", "OUTPUT"));
    for (struct hs_reply check; hs_reply_shift(&list, &check);) {
        reply_fields(check, keys, FIELDS, f);
        add_rows(&t, f);
    }
    table_print(&t);
}

enum exit_status run_checks(const struct options *o)
{
    struct server s;
    server_open(&s, o, NULL, 0);
    struct hs_reply list = server_call(&s, WORDS("HEARSAY", "CHECKS"));
    if (output_is_json())
        print_json(list);
    else if (list.number > 0)
        print_table(list);
    else
        say_line(PLAIN, "This node has no checks");
    server_close(&s);
    return EXIT_OK;
}

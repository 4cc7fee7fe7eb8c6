/* table.c - aligned columns. Cells are collected first, because the widest one sets the width. */
#include "output.h"

#include "hearsay/base.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { GAP = 2 };

struct cell {
    char *text;
    enum colour colour;
    int width; /* in characters */
};

void table_init(struct table *t, const char *const *headings, size_t columns)
{
    HS_ASSERT(columns <= TABLE_COLUMNS_MAX);
    *t = (struct table){.columns = columns};
    for (size_t i = 0; i < columns; i++)
        table_add(t, BOLD, "%s", headings[i]);
}

void table_add(struct table *t, enum colour colour, const char *fmt, ...)
{
    char *text;
    va_list ap;
    va_start(ap, fmt);
    int written = vasprintf(&text, fmt, ap);
    va_end(ap);
    if (written < 0)
        die(EXIT_CANNOT_ASK, "out of memory");
    if (t->cells_n == t->cells_max) {
        t->cells_max = t->cells_max * 2 + 64;
        t->cells = realloc(t->cells, t->cells_max * sizeof(*t->cells));
        if (t->cells == NULL)
            die(EXIT_CANNOT_ASK, "out of memory");
    }
    size_t n = strlen(text);
    struct cell cell = {.text = text, .colour = colour};
    for (size_t i = 0; i < n; cell.width++) {
        size_t len = hs_printable_len(text + i, n - i);
        i += len > 0 ? len : 1;
    }
    t->cells[t->cells_n++] = cell;
}

static void print_row(const struct cell *row, const int *widths, size_t columns)
{
    int padding = 0; /* written only before more text, so that no line ends in spaces */
    for (size_t i = 0; i < columns; i++) {
        if (widths[i] == 0)
            continue;
        if (row[i].width > 0) {
            say(PLAIN, "%*s", padding, "");
            say(row[i].colour, "%s", row[i].text);
            padding = 0;
        }
        padding += widths[i] - row[i].width + GAP;
    }
    say_end();
}

void table_print(struct table *t)
{
    int widths[TABLE_COLUMNS_MAX] = {0};
    HS_ASSERT(t->columns > 0 && t->cells_n % t->columns == 0);
    for (size_t i = t->cells_n; i-- > 0;) {
        int *width = &widths[i % t->columns];
        if (t->cells[i].width > *width && (i >= t->columns || *width > 0))
            *width = t->cells[i].width;
    }
    for (size_t i = 0; i < t->cells_n; i += t->columns)
        print_row(t->cells + i, widths, t->columns);
    for (size_t i = 0; i < t->cells_n; i++)
        free(t->cells[i].text);
    free(t->cells);
}

/* table.c - aligned columns. Cells are collected first, because the widest one sets the width. */
#include "output.h"

#include "hearsay/base.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { GAP = 2 };

struct cell {
    size_t off; /* in table.texts */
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

/* The cell's text is what follows `off` in the buffer. */
static void add_cell(struct table *t, enum colour colour, size_t off)
{
    if (t->cells_n == t->cells_max) {
        t->cells_max = t->cells_max * 2 + 64;
        t->cells = realloc(t->cells, t->cells_max * sizeof(*t->cells));
    }
    hs_buffer_put(&t->texts, "", 1);
    if (t->cells == NULL || t->texts.failed)
        die(EXIT_CANNOT_ASK, "out of memory");
    struct cell cell = {.off = off, .colour = colour};
    char *text = t->texts.p + off;
    while (text[cell.width] >= ' ' && text[cell.width] <= '~')
        cell.width++;
    char *p = text + cell.width;
    if (*p != '\0')
        hs_make_printable(p);
    for (; *p != '\0'; p++)
        cell.width += (*p & 0xc0) != 0x80; /* no continuation byte of UTF-8 */
    t->cells[t->cells_n++] = cell;
}

void table_add(struct table *t, enum colour colour, const char *fmt, ...)
{
    size_t off = t->texts.n;
    va_list ap;
    va_start(ap, fmt);
    hs_buffer_vprintf(&t->texts, fmt, ap);
    va_end(ap);
    add_cell(t, colour, off);
}

void table_add_text(struct table *t, enum colour colour, const char *text, size_t n)
{
    size_t off = t->texts.n;
    hs_buffer_put(&t->texts, text, n);
    add_cell(t, colour, off);
}

static void print_padding(int n)
{
    static const char spaces[] = "                                ";
    for (int max = sizeof(spaces) - 1; n > 0; n -= max)
        say_as_is(PLAIN, spaces + (n < max ? max - n : 0));
}

static void print_row(const struct table *t, const struct cell *row, const int *widths)
{
    int padding = 0; /* written only before more text, so that no line ends in spaces */
    for (size_t i = 0; i < t->columns; i++) {
        if (widths[i] == 0)
            continue;
        if (row[i].width > 0) {
            print_padding(padding);
            say_as_is(row[i].colour, t->texts.p + row[i].off);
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
        print_row(t, t->cells + i, widths);
    hs_buffer_free(&t->texts);
    free(t->cells);
}

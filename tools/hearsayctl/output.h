/* output.h - text, tables and errors.
 *
 * Every function here replaces control characters and invalid UTF-8 in its arguments, so that
 * nothing a server sends can become a terminal escape. Colour is added here, and nowhere else. */
#ifndef HEARSAYCTL_OUTPUT_H
#define HEARSAYCTL_OUTPUT_H

#include "hearsay/buffer.h"

#include "json.h"
#include "progress.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define PRINTF(at) __attribute__((format(printf, at, (at) + 1)))

enum exit_status { EXIT_OK = 0, EXIT_REFUSED = 1, EXIT_CANNOT_ASK = 2 };
enum colour { PLAIN, BOLD, GREEN, YELLOW, RED };

void output_init(bool is_json);
bool output_is_json(void);

/* Text on standard output, at most 2 KiB a call. say_line() ends the line. */
void say(enum colour colour, const char *fmt, ...) PRINTF(2);
void say_line(enum colour colour, const char *fmt, ...) PRINTF(2);
/* For text that is printable already. */
void say_as_is(enum colour colour, const char *text);
void say_end(void);
/* Clears a terminal, and leaves out the text that would scroll it. Elsewhere, prints an empty line.
 */
void say_new_screen(void);
/* Prints the outcome of an order, as text or JSON, and returns its exit status. */
enum exit_status say_outcome(bool ok, const char *message);
/* A line on standard error, also with --json. */
void warn(const char *fmt, ...) PRINTF(1);
/* Reports the error on standard error, with --json also on standard output, and exits. */
_Noreturn void die(enum exit_status status, const char *fmt, ...) PRINTF(2);
/* Zeroed memory, or the program ends. */
void *allocate(size_t count, size_t size);
/* A value with blanks or quotes in double quotes, with escapes. Valid until the next call. */
const char *quoted(const char *value);
/* "" or "s". */
const char *plural(size_t n);

enum { TABLE_COLUMNS_MAX = 13 };

struct table {
    struct cell *cells;
    size_t cells_n, cells_max, columns;
    struct hs_buffer texts; /* of all cells, each with its NUL */
};

/* The first row is the heading. A column whose other cells are all empty is left out. */
void table_init(struct table *t, const char *const *headings, size_t columns);
void table_add(struct table *t, enum colour colour, const char *fmt, ...) PRINTF(3);
/* The same for n bytes as they are. */
void table_add_text(struct table *t, enum colour colour, const char *text, size_t n);
/* Prints and frees the table. */
void table_print(struct table *t);

#endif

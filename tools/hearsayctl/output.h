/* output.h - text, tables, JSON and the progress line.
 *
 * Every function here replaces control characters and invalid UTF-8 in its arguments, so that
 * nothing a server sends can become a terminal escape. Colour is added here, and nowhere else. */
#ifndef HEARSAYCTL_OUTPUT_H
#define HEARSAYCTL_OUTPUT_H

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
void say_end(void);
/* Reports the error on standard error, with --json also on standard output, and exits. */
_Noreturn void die(enum exit_status status, const char *fmt, ...) PRINTF(2);
/* On standard error: redrawn in place on a terminal, otherwise a line every five seconds. */
void progress(const char *fmt, ...) PRINTF(1);
void progress_clear(void);
/* Zeroed memory, or the program ends. */
void *allocate(size_t count, size_t size);
/* "" or "s". */
const char *plural(size_t n);

enum { TABLE_COLUMNS_MAX = 8 };

struct table {
    struct cell *cells;
    size_t cells_n, cells_max, columns;
};

/* The first row is the heading. A column whose other cells are all empty is left out. */
void table_init(struct table *t, const char *const *headings, size_t columns);
void table_add(struct table *t, enum colour colour, const char *fmt, ...) PRINTF(3);
/* Prints and frees the table. */
void table_print(struct table *t);

/* One JSON value per line. key is NULL at the top level and in arrays. */
void json_open(const char *key, char bracket);
void json_close(char bracket);
void json_text(const char *key, const char *text, size_t n);
void json_string(const char *key, const char *text); /* NULL becomes null */
void json_number(const char *key, int64_t value);
void json_decimal(const char *key, double value);
void json_bool(const char *key, bool value);

/* For the files behind this header: the length of the printable character at s, or 0. */
size_t printable_len(const char *s, size_t n);

#endif

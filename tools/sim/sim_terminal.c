/* sim_terminal.c - prints text that quotes a scenario, an argument or a file name. */
#include "hearsay-sim.h"

#include <stdarg.h>
#include <string.h>

void terminal_clean(char *text)
{
    for (char *end; (end = strchr(text, '\n')) != NULL; text = end + 1) {
        *end = '\0';
        hs_make_printable(text);
        *end = '\n';
    }
    hs_make_printable(text);
}

void terminal_printf(FILE *out, const char *fmt, ...)
{
    char text[2 * COMMAND_MAX];
    va_list ap;
    va_start(ap, fmt);
    vsnprintf(text, sizeof(text), fmt, ap);
    va_end(ap);
    terminal_clean(text);
    fputs(text, out);
}

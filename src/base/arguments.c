/* arguments.c - keeps secrets out of the process list.
 *
 * The kernel shows every local user the memory that held the arguments at the start. A program
 * therefore works on a copy, and overwrites the secrets in that memory.
 */
#include "hearsay/base.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static struct {
    int n;
    char **shown; /* the kernel's */
    char **copy;  /* the caller may reorder it */
    char *text;   /* the copied arguments, in their first order */
} arguments;

/* Whatever follows a URL's credentials or a key in the same argument is hidden too. */
static void hide_credentials(const char *argument)
{
    char redacted[2 * HS_PASSWORD_LEN];
    hs_redact(argument, redacted, sizeof(redacted));
    size_t i = 0;
    while (argument[i] != '\0' && argument[i] == redacted[i])
        i++;
    hs_arguments_hide(argument + i);
}

char **hs_arguments_copy(int argc, char **argv)
{
    size_t size = 1;
    for (int i = 0; i < argc; i++)
        size += strlen(argv[i]) + 1;
    arguments.n = argc;
    arguments.shown = argv;
    arguments.copy = hs_alloc(((size_t)argc + 1) * sizeof(char *));
    arguments.text = hs_alloc(size);
    if (arguments.copy == NULL || arguments.text == NULL) {
        fprintf(stderr, "%s: no memory for the command line\n", program_invocation_short_name);
        _exit(2); /* each program's status for a refused start */
    }
    char *to = arguments.text;
    for (int i = 0; i < argc; to += strlen(to) + 1, i++)
        arguments.copy[i] = memcpy(to, argv[i], strlen(argv[i]) + 1);
    for (int i = 1; i < argc; i++)
        hide_credentials(arguments.copy[i]);
    return arguments.copy;
}

void hs_arguments_hide(const char *secret)
{
    size_t off = (uintptr_t)secret - (uintptr_t)arguments.text;
    for (int i = 0; i < arguments.n; i++) {
        size_t n = strlen(arguments.shown[i]);
        if (off <= n) {
            memset(arguments.shown[i] + off, '*', n - off);
            return;
        }
        off -= n + 1;
    }
}

/* main.c - hearsayctl, the command-line tool for operators. */
#include "ctl.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>

int main(int argc, char **argv)
{
    struct options o;
    char why[512];
    signal(SIGPIPE, SIG_IGN);
    options_parse(&o, argc, hs_arguments_copy(argc, argv));
    if (o.use_tls && (o.remote.tls = hs_remote_tls_create(&o.tls, why, sizeof(why))) == NULL)
        die(EXIT_CANNOT_ASK, "%s", why);
    if (o.watch)
        watch_repeat(&o);
    enum exit_status status = o.command->run(&o);
    progress_clear();
    hs_remote_tls_destroy(o.remote.tls);
    if ((fflush(stdout) != 0 || ferror(stdout)) && errno != EPIPE)
        die(EXIT_CANNOT_ASK, "cannot write the output: %s", strerror(errno));
    return (int)status;
}

/* main.c - hearsay-bench: measures one node among emulated peers, or a running cluster. */
#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "bench.h"

static int run_once(const struct options *o)
{
    struct sample *samples = calloc(SAMPLES_MAX, sizeof(*samples));
    struct result r;

    if (samples == NULL)
        return refuse("not enough memory");
    int status = dispatch_run(o, &r, samples);
    if (r.is_complete) {
        bool is_json_on_stdout = o->json != NULL && strcmp(o->json, "-") == 0;
        report_text(is_json_on_stdout ? stderr : stdout, o, &r);
        if ((o->json != NULL && !report_json(o, &r)) ||
            (o->plot != NULL && !report_svg(o, &r, samples)))
            status = 2;
    }
    free(samples);
    return status;
}

int main(int argc, char **argv)
{
    struct options o;
    int status;

    if (!options_parse(&o, argc, argv, &status))
        return status;
    (void)signal(SIGPIPE, SIG_IGN);
    if (o.echo_port != 0)
        return echo_serve((uint16_t)o.echo_port, o.reply_len);
    if (o.compare[0] != NULL || o.mode != MODE_ECHO)
        interrupt_catch();
    status = o.compare[0] != NULL       ? compare_run(&o)
             : o.mode == MODE_BROADCAST ? broadcast_run(&o)
                                        : run_once(&o);
    interrupt_raise();
    return status;
}

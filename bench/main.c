/* main.c - hearsay-bench: measures one node among emulated peers, or a running cluster. */
#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "bench.h"

/* Finds a wrong path before the run, and leaves an existing file as it is. */
static bool is_writable(const char *path)
{
    char copy[PATH_MAX];

    if (path == NULL || access(path, W_OK) == 0)
        return true;
    snprintf(copy, sizeof(copy), "%s", path);
    if (errno == ENOENT && access(dirname(copy), W_OK) == 0)
        return true;
    (void)refuse("cannot write %s: %s", path, strerror(errno));
    return false;
}

static bool save_json(const struct options *o, const struct result *r)
{
    struct hs_buffer out = {0};

    report_json(&out, o, r);
    return report_json_save(&out, o);
}

static int run_once(const struct options *o)
{
    struct sample *samples = calloc(SAMPLES_MAX, sizeof(*samples));
    struct result r;

    if (samples == NULL)
        return refuse("not enough memory");
    int status = dispatch_run(o, &r, samples);
    if (r.is_complete) {
        report_text(report_stream(o), o, &r);
        if ((o->json != NULL && !save_json(o, &r)) ||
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

    if (!options_parse(&o, argc, hs_arguments_copy(argc, argv), &status))
        return status;
    o.words = argv;
    /* In join mode, dispatch_run() first asks the target whether it is a fleet member. */
    if (o.mode != MODE_JOIN || o.compare[0] != NULL || o.echo_port != 0)
        options_name_ignored(&o, TARGET_UNKNOWN);
    (void)signal(SIGPIPE, SIG_IGN);
    if (o.echo_port != 0)
        return echo_serve((uint16_t)o.echo_port, o.reply_len);
    if (options_start_targets(&o))
        o.plot = NULL;
    if ((o.json != NULL && strcmp(o.json, "-") != 0 && !is_writable(o.json)) ||
        !is_writable(o.plot))
        return 2;
    if (o.compare[0] != NULL || o.mode != MODE_ECHO)
        interrupt_catch();
    status = o.tune != NULL             ? tune_run(&o)
             : o.compare[0] != NULL     ? compare_run(&o)
             : o.mode == MODE_BROADCAST ? broadcast_run(&o)
             : o.mode == MODE_CHECK     ? check_run(&o)
                                        : run_once(&o);
    interrupt_raise();
    return status;
}

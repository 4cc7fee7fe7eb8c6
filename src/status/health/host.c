/* host.c - this process and its disk. */
#include "health_int.h"

#include <errno.h>
#include <string.h>

enum {
    OWNER_SILENT_MS = 5000, /* the owner publishes once a second */
    DISK_HANGS_MS = 30000,
    STARVED_PERCENT = 20,
    CERTIFICATE_WARNING_S = 7 * 86400, /* as for the event +certificate-ends */
};

/* NULL if the error tells no more than the problem's own remedy. */
static const char *remedy_for_error(int error)
{
    switch (error) {
    case EMFILE:
        return "Raise 'ulimit -n' (systemd: LimitNOFILE)";
    case ENFILE:
        return "Raise the sysctl fs.file-max";
    case ENOMEM:
    case ENOBUFS:
        return "Free memory on this host, or raise this node's memory limit";
    case EROFS:
        return "Mount the file system for writing again. dmesg may say why it is read-only";
    case EIO:
        return "Check dmesg and the disk";
    case EPIPE:
        return "Start the program that reads this node's output, and restart the node";
    case EFBIG:
        return "Rotate the file, or raise 'ulimit -f'";
    default:
        return NULL;
    }
}

static void judge_process(struct assessment *a)
{
    const struct hs_health_facts *f = a->facts;
    if (f->silent_ms > OWNER_SILENT_MS)
        health_add(a, HS_HEALTH_OWNER_STALLED, NULL,
                   "the owner thread has published nothing for %" PRId64 " ms", f->silent_ms);
    if (f->save_waits_ms > DISK_HANGS_MS)
        health_add(a, HS_HEALTH_SAVE_HANGS, NULL,
                   "a save of %s has been blocked for %" PRId64 " ms", f->save_file,
                   f->save_waits_ms);
    for (uint32_t i = 0; i < f->failures_n; i++)
        health_add_cause(a, HS_HEALTH_CALL_FAILS, NULL, remedy_for_error(f->failures[i].error),
                         "this node cannot %s: %s", f->failures[i].task,
                         strerror(f->failures[i].error));
    if (f->refused_clients_n > 0)
        health_add(a, HS_HEALTH_CLIENTS_REFUSED, NULL,
                   "this node has just refused %" PRIu64 " client%s, because it has too many",
                   f->refused_clients_n, health_plural(f->refused_clients_n));
    if (f->has_refused_script)
        health_add(
            a, HS_HEALTH_SCRIPTS_REFUSED, NULL,
            "this member has lately refused EVAL, EVALSHA or FCALL, which published nothing");
    if (f->dial_error != 0)
        health_add_cause(a, HS_HEALTH_DIALS_FAIL, NULL, remedy_for_error(f->dial_error),
                         "this node cannot open connections to members that are up: %s",
                         strerror(f->dial_error));
    if (f->throttling != NULL && f->throttling[0] != '\0')
        health_add(a, HS_HEALTH_CPU_THROTTLED, NULL, "%s", f->throttling);
    if (f->save_error != NULL && f->guards == NULL) /* a guard has its own rule */
        health_add_cause(a, HS_HEALTH_SAVE_FAILS, NULL, "",
                         a->topo->is_fleet
                             ? "this member cannot save its state, so a restart loses a "
                               "drain, changed tags and perhaps its ID: %s"
                             : "this node cannot save its state, and neither votes nor "
                               "takes a new epoch until it can: %s",
                         f->save_error);
    if (f->file_loss != NULL && f->file_loss[0] != '\0')
        health_add(a, HS_HEALTH_FILES_LOST, NULL, "a restart would lose state, because %s",
                   f->file_loss);
    if (f->log_error != 0)
        health_add_cause(a, HS_HEALTH_LOG_FAILS, NULL,
                         f->log_error == EAGAIN ? "A write is blocked. Check the log's disk, or "
                                                  "the program that reads this node's output"
                                                : remedy_for_error(f->log_error),
                         "this node cannot write its log, and has lost %" PRIu64 " lines: %s",
                         f->log_lost_n, strerror(f->log_error));
}

static bool is_full(int error)
{
    return error == ENOSPC || error == EDQUOT;
}

static bool lacks_descriptors(int error)
{
    return error == EMFILE || error == ENFILE;
}

/* Other members get only a problem's code, without its evidence. The usual causes of failed system
 * calls therefore have codes of their own. */
static void judge_causes(struct assessment *a)
{
    const struct hs_health_facts *f = a->facts;
    if (!a->topo->is_fleet)
        return;
    bool is_at_limit = lacks_descriptors(f->save_errno) || lacks_descriptors(f->dial_error);
    for (uint32_t i = 0; i < f->failures_n; i++)
        is_at_limit = is_at_limit || lacks_descriptors(f->failures[i].error);
    if (is_full(f->save_errno) || is_full(f->log_error))
        health_add(a, HS_HEALTH_DISK_FULL, NULL, "a disk or a quota of this member is full");
    if (f->save_errno == EROFS || f->save_errno == EACCES || f->save_errno == EPERM)
        health_add(a, HS_HEALTH_DIR_UNWRITABLE, NULL, "this member may not write to its 'dir'");
    if (is_at_limit)
        health_add(a, HS_HEALTH_NO_DESCRIPTORS, NULL, "this member has no free file descriptor");
}

static void judge_certificate_start(struct assessment *a)
{
    if (a->facts->has_certificate && a->facts->certificate_early_s > 0)
        health_add(a, HS_HEALTH_CERTIFICATE_EARLY, NULL,
                   "by this host's clock, a certificate in this node's chain becomes valid in "
                   "%" PRId64 " s, so new TLS connections fail",
                   a->facts->certificate_early_s);
    if (a->facts->has_unfit_certificate)
        health_add(a, HS_HEALTH_CERTIFICATE_UNFIT, NULL,
                   "this node has restarted with a certificate that its peers would refuse");
    if (a->facts->has_waiting_certificate)
        health_add(a, HS_HEALTH_CERTIFICATE_WAITS, NULL,
                   "the reloaded certificate is not valid now, so this node keeps the old one");
}

static void judge_certificate(struct assessment *a)
{
    int64_t left_s = a->facts->certificate_left_s;
    if (!a->facts->has_certificate || left_s > CERTIFICATE_WARNING_S)
        return;
    if (left_s <= 0)
        health_add(a, HS_HEALTH_CERTIFICATE_EXPIRED, NULL,
                   "a certificate in this node's chain has expired, so new TLS connections fail");
    else
        health_add(a, HS_HEALTH_CERTIFICATE_ENDS, NULL,
                   "a certificate in this node's chain expires within %" PRId64 " h",
                   (left_s + 3599) / 3600);
}

static const char *remedy_for_reactors(const struct hs_health_threads *t)
{
    if (t->is_inline)
        return "Set 'inline-reactor no', and give the node a free core for each thread";
    if (t->saturated_n * 2 <= t->reactors_n)
        return "Spread the load over more connections, because one reactor serves each connection";
    return hs_health_remedy(HS_HEALTH_REACTOR_SATURATED);
}

static void judge_threads(struct assessment *a)
{
    const struct hs_health_threads *t = &a->facts->threads;
    if ((t->saturated_n > 0 || t->owner_percent > 0) && t->running_percent < STARVED_PERCENT) {
        health_add(a, HS_HEALTH_CPU_STARVED, NULL,
                   "this node has been ready to run almost all the time, but has got only %u %% "
                   "of a core",
                   t->running_percent);
        return;
    }
    if (t->saturated_n > 0)
        health_add_cause(a, HS_HEALTH_REACTOR_SATURATED, NULL, remedy_for_reactors(t),
                         "reactor-%u is busy for %u %% of the time (saturated reactors: %u of %u)",
                         t->busiest, t->busiest_percent, t->saturated_n, t->reactors_n);
    if (t->owner_percent > 0)
        health_add(a, HS_HEALTH_OWNER_SATURATED, NULL,
                   "the owner thread is busy for %u %% of the time", t->owner_percent);
}

static void judge_reload(struct assessment *a)
{
    const struct hs_health_facts *f = a->facts;
    if (f->reload_error != NULL && f->reload_error[0] != '\0')
        health_add(a, HS_HEALTH_RELOAD_FAILED, NULL, "the last reload failed: %s", f->reload_error);
    if (f->restart_for != NULL && f->restart_for[0] != '\0')
        health_add(a, HS_HEALTH_RESTART_NEEDED, NULL,
                   "the last reload could not apply these changed directives: %s", f->restart_for);
}

void health_judge_host(struct assessment *a)
{
    judge_process(a);
    judge_causes(a);
    judge_certificate_start(a);
    judge_certificate(a);
    judge_threads(a);
    judge_reload(a);
}

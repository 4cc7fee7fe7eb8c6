/* host.c - this process and its disk. */
#include "health_int.h"

#include <errno.h>
#include <string.h>

enum {
    OWNER_SILENT_MS = 5000, /* the owner publishes once a second */
    DISK_HANGS_MS = 30000,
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
    for (uint32_t i = 0; i < f->sightings_n; i++) {
        const struct hs_sighting *s = &f->sightings[i];
        health_add_cause(a, s->code, NULL,
                         s->remedy != NULL ? s->remedy : remedy_for_error(s->error), "%s",
                         s->evidence);
    }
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
    bool is_at_limit = lacks_descriptors(f->save_errno);
    for (uint32_t i = 0; i < f->sightings_n; i++)
        is_at_limit = is_at_limit || lacks_descriptors(f->sightings[i].error);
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

void health_judge_host(struct assessment *a)
{
    judge_process(a);
    judge_causes(a);
    judge_certificate_start(a);
    judge_certificate(a);
}

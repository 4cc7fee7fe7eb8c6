/* registry_int.h - the parts of the registry: its sections, its beats and its two files. */
#ifndef REGISTRY_INT_H
#define REGISTRY_INT_H

#include "hearsay/boot.h"
#include "hearsay/registry.h"
#include "hearsay/saved_file.h"

#include <limits.h>
#include <string.h>

/* ---- sections.c: pure ---- */

struct composition {
    struct hs_field_buffer instances, member;
};

bool sections_is_attachment(struct hs_fields section);
bool sections_find_instance(struct hs_fields all, const char *id, struct hs_fields *instance);
bool sections_find_check(struct hs_fields all, const char *id, struct hs_fields *check);
struct hs_fields sections_checks_of(struct hs_fields section);
/* Copies the fields before the first check, with another maintenance or with none. */
void sections_put_head(struct hs_field_buffer *b, struct hs_fields section,
                       const char *maintenance);
/* A hash of what a check's result is about: the check's ID and kind, the host and the port that the
 * check names, and the ID, address and port of its instance. The file of reports has this hash. */
uint64_t sections_target(struct hs_fields instance, struct hs_fields check);
void sections_begin_attachment(struct hs_field_buffer *b, const char *id, const char *maintenance);
/* Takes back the section at the offset `start` if it is an attachment without content. */
void sections_end(struct hs_field_buffer *b, uint32_t start);
void sections_compose(struct hs_fields all, struct composition *c);
/* Composes the sections. Returns NULL, or why they are invalid. */
const char *sections_check(const struct hs_field_buffer *all, struct composition *c);

/* ---- registry.c: the instances that the node should have ---- */

enum file_kind { FILE_SERVICES, FILE_REPORTS, FILE_KINDS };

struct registry_file {
    struct hs_saved_file file;
    struct hs_registry *registry;
    char path[PATH_MAX + 16];
    uint64_t saving;              /* the last change in the latest save */
    _Atomic uint64_t saved, lost; /* the last changes whose save has succeeded, and has failed */
};

struct hs_registry {
    struct hs_registry_conf conf;
    _Atomic uint64_t shown; /* the last change that the snapshot has */
    _Atomic uint64_t member_version;
    /* The worker's own. */
    struct registry_file files[FILE_KINDS];
    int64_t times_at; /* mono ms from which new times alone cause a save */
    /* Protects the fields below. Callers of the registry_ functions hold the lock, except for
     * registry_restore(). */
    struct hs_lock *lock;
    uint64_t changes_n, last_to_save[FILE_KINDS]; /* the last change that each file needs */
    uint32_t interval_ms;
    int64_t ttl_extra_ms, ttl_extra_until; /* see hs_registry_await_reports() */
    bool has_started;                      /* the first configuration is in effect */
    bool has_saved;                        /* the file of reports existed at the start */
    bool has_lost_reports;                 /* that file was damaged, or empty after a failed save */
    bool has_new_times;                    /* that file lacks the time of a report */
    struct hs_beats beats, saved; /* `saved` has the targets, results and times from that file */
    char drain_reason[HS_DRAIN_REASON_SIZE];
    struct hs_listing *member; /* as last announced */
    uint16_t api_port;
    struct limits {
        size_t instances_n; /* of the last change */
        bool is_wide, has_asked;
        const char *why_narrow; /* the answer, which stays the same throughout one change */
    } limits;
    uint32_t outputs_n;
    struct output *outputs[HS_CHECKS_MAX];
    struct hs_field_buffer configured, registered, scratch;
    struct composition composition;
};

static inline void registry_wake(struct hs_registry *r)
{
    if (r->conf.work != NULL)
        hs_wake_force(r->conf.work);
}

struct hs_registry_change registry_refusal(const char *why, bool is_unknown);
struct hs_registry_change registry_changed(struct hs_registry *r, bool saves_services,
                                           bool saves_reports);
struct hs_registry_change registry_deregister(struct hs_registry *r, const char *id);
/* Replaces the registered sections with checked sections. */
void registry_restore(struct hs_registry *r, struct hs_fields registered);

/* ---- beats.c: the caller holds the lock ---- */

/* Touches only the used part. */
void beats_copy(struct hs_beats *to, const struct hs_beats *from);
struct hs_beat *beats_find_target(struct hs_beats *all, uint64_t target);
bool beats_is_failing(const struct hs_beat *b);
/* Gives every check in the sections a beat. The registered sections begin at `registered`. Returns
 * whether the file of reports may lack a TTL check. */
bool beats_renew(struct hs_registry *r, struct hs_fields all, const char *registered);
/* Sets every "result=" to HS_CHECK_PENDING. A start thus saves a file that has results again, and
 * no stored failure outlasts a later report. */
void beats_blank_results(struct hs_field_buffer *fields);
/* Restarts the check's TTL, if it has one. */
void beats_touch(struct hs_registry *r, struct hs_beat *b);
/* Restarts the TTLs of these checks. Also restarts the times until deregistration, of these checks
 * and of all checks of the instance, which may be NULL. */
void beats_restart(struct hs_registry *r, const char *instance_id, struct hs_fields checks);
/* Lower for an instance that has been critical for longer. INT64_MAX if it is not critical. */
int64_t beats_eviction_rank(struct hs_beats *all, struct hs_fields instance);

/* ---- limits.c: the caller holds the lock ---- */

/* Whether release 2.0.0 accepts the scratch buffer, whose composition must be current. */
bool limits_are_narrow(const struct hs_registry *r);
/* Call at the start of each change. */
void limits_begin(struct hs_registry *r);
/* Composes the scratch buffer. Returns NULL, or why the node cannot have these sections. */
const char *limits_check(struct hs_registry *r);
/* Call when the checked sections take effect. */
void limits_adopt(struct hs_registry *r);

/* ---- outputs.c: the caller holds the lock ---- */

/* Frees the outputs whose target has no beat. */
void outputs_prune(struct hs_registry *r);

/* ---- takeover.c: pure ---- */

/* The time that a new program may listen before it registers. */
enum { TAKEOVER_DOUBT_MS = 60000 };

bool takeover_shares_endpoint(struct hs_fields a, struct hs_fields b);
bool takeover_is_failing(struct hs_beats *all, struct hs_fields instance);
void takeover_note_failure(struct hs_beat *b, int64_t failing_at, int64_t now);
/* Call before a registered instance is removed. */
void takeover_note_departure(struct hs_beats *all, struct hs_fields registered,
                             struct hs_fields departing);
/* Call after `newer` has come to its endpoint. If all probes there have had a recent outage, marks
 * their instances as contested, and returns the ID of the last. Otherwise returns NULL. */
const char *takeover_contest(struct hs_beats *all, struct hs_fields registered,
                             struct hs_fields newer, int64_t now);
/* Finds a contested instance, and an uncontested instance at its address and port. */
bool takeover_find_contest(struct hs_beats *all, struct hs_fields registered,
                           struct hs_fields *kept, struct hs_fields *newer);

/* ---- conflicts.c: the caller holds the lock ---- */

/* The scratch buffer has valid configured sections. Appends what can stay of the registered
 * sections, and logs what cannot. */
void conflicts_put_registered(struct hs_registry *r);

/* ---- registry_text.c: pure ---- */

#define REGISTRY_TEXT_SIZE(fields_n) (3 * (fields_n) + 64) /* with the first and the last line */

size_t registry_text_write(struct hs_fields f, char *text);
/* A NUL follows the n bytes. Returns NULL, or what is wrong at *line. Overwrites *c. */
const char *registry_text_read(const char *text, size_t n, struct hs_field_buffer *b,
                               struct composition *c, uint32_t *line);

/* ---- reports_text.c: pure ---- */

enum {
    REPORTS_LINE_SIZE = 64,
    REPORTS_OTHER_LINES = 3, /* the first line, and the two lines about the boot */
    REPORTS_TEXT_SIZE =
        (HS_CHECKS_MAX + REPORTS_OTHER_LINES) * REPORTS_LINE_SIZE + HS_DRAIN_REASON_SIZE,
};

size_t reports_text_write(const struct hs_beats *all, const char *drain_reason, hs_mono now,
                          struct hs_boot_time boot, char text[REPORTS_TEXT_SIZE]);
/* Reads what it can of a text that ends with a NUL. False if the text is damaged. */
bool reports_text_read(const char *text, hs_mono mono, struct hs_boot_time boot,
                       struct hs_beats *all, char drain_reason[HS_DRAIN_REASON_SIZE]);

#endif

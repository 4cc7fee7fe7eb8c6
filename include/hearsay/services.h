/* services.h - the services that one member announces, with the results of their checks.
 *
 * A plain list is one NUL-terminated text with a line "NAME PORT RESULT\n" per service. A member
 * whose instances need more than that has a summary in its place: '#', the hash of its definitions
 * (definitions.h) and the result of each check. The core and the snapshots hold either text.
 *
 * Threads: none of this has state. Errors: by value. Memory: never allocates.
 */
#ifndef HEARSAY_SERVICES_H
#define HEARSAY_SERVICES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Every release refuses a member's list that exceeds HS_SERVICES_SIZE. */
enum {
    HS_SERVICES_MAX = 16,       /* in a plain list */
    HS_CHECKS_MAX = 512,        /* in a summary */
    HS_NARROW_CHECKS_MAX = 128, /* in a summary that release 2.0.0 reads */
    HS_SERVICE_NAMES_MAX = 320, /* characters in all service names of one member */
    HS_SERVICE_NAME_SIZE = 64,  /* a DNS label and its NUL */
    HS_SERVICES_SIZE = HS_SERVICE_NAMES_MAX + HS_SERVICES_MAX * (sizeof(" 65535 999\n") - 1) + 1,
};

/* The result of a check. The numbers are on the wire. Any other number also means a failure. */
enum {
    HS_CHECK_PASSED = 0,
    HS_CHECK_PENDING = 1,
    HS_CHECK_REFUSED = 2,
    HS_CHECK_TIMED_OUT = 3,
    HS_CHECK_UNREACHABLE = 4,
    HS_CHECK_CLOSED = 5,
    HS_CHECK_NOT_HTTP = 6,
    HS_CHECK_TOO_LONG = 7,
    HS_CHECK_NO_RESOURCES = 8,
    HS_CHECK_FLAPS = 9,
    HS_CHECK_TLS = 10,
    HS_CHECK_UNRESOLVED = 11,
    HS_CHECK_EXPIRED = 12,
    HS_CHECK_WARNED = 13,
    HS_CHECK_FAILED = 14,
    HS_CHECK_MAINTENANCE = 15, /* of an instance, never of a single check */
    HS_CHECK_WORSENS = 16,
    HS_CHECK_NOT_SERVING = 17,
    HS_CHECK_NOT_GRPC = 18,
    HS_CHECK_GRPC_429 = 19,    /* gRPC takes that HTTP status for UNAVAILABLE, not for a warning */
    HS_CHECK_UNNAMED = 20,     /* a failure for whose kind a summary has no room */
    HS_CHECK_STATUS_MIN = 100, /* a result in this range is an HTTP status other than 2xx */
    HS_CHECK_TOO_MANY_REQUESTS = 429,
    HS_CHECK_STATUS_MAX = 999,
};

/* A failure that Consul's clients see as a warning. */
static inline bool hs_services_is_warning(uint16_t result)
{
    return result == HS_CHECK_WARNED || result == HS_CHECK_WORSENS ||
           result == HS_CHECK_TOO_MANY_REQUESTS;
}

/* The latest probe has succeeded, but flap damping withholds the recovery. An instance has this
 * result if each of its checks passes or is damped. */
static inline bool hs_services_is_damped(uint16_t result)
{
    return result == HS_CHECK_FLAPS;
}

/* A failure of the service: not a warning, and not a lack of evidence. */
static inline bool hs_services_is_critical(uint16_t result)
{
    return result != HS_CHECK_PASSED && result != HS_CHECK_PENDING &&
           result != HS_CHECK_NO_RESOURCES && !hs_services_is_damped(result) &&
           !hs_services_is_warning(result);
}

struct hs_service {
    char name[HS_SERVICE_NAME_SIZE];
    uint16_t port, result;
};

/* Whether the n bytes are a DNS label in lower case. */
bool hs_services_is_label(const char *p, size_t n);

/* Whether the text can name a service. Only a name that is also a label appears in DNS. */
bool hs_services_is_name(const char *name);

/* Whether a NUL within `size` bytes ends a well-formed list or summary. */
bool hs_services_valid(const char *text, size_t size);
/* Reads the service at *at, and advances. False at the end, or at a malformed line. */
bool hs_services_next(const char **at, struct hs_service *s);
bool hs_services_at(const char *list, uint32_t index, struct hs_service *s);
/* The caller keeps the list within the limits. */
void hs_services_append(char text[HS_SERVICES_SIZE], const struct hs_service *s);

static inline bool hs_services_is_summary(const char *text)
{
    return text[0] == '#';
}

struct hs_services_summary {
    uint64_t hash;
    uint32_t n;
    uint16_t results[HS_CHECKS_MAX];
};

bool hs_services_read_summary(const char *text, struct hs_services_summary *s);
/* Beyond HS_NARROW_CHECKS_MAX results, only eight kinds of critical failure keep their numbers. */
void hs_services_put_summary(char text[HS_SERVICES_SIZE], const struct hs_services_summary *s);
/* On the bus, a summary follows a plain list, which only 1.10.0 fills. Returns the summary in those
 * `size` bytes, or else the list. NULL if either is malformed. */
const char *hs_services_from_wire(const char *p, size_t size);
/* The same for bytes that hs_services_from_wire() has accepted. */
const char *hs_services_in_wire(const char *p, size_t size);

#define HS_NO_CHECK "this node has no check with that ID"

enum { HS_CHECK_ERROR_SIZE = 32 };
/* The result as a phrase for the user, or "" for a passed check. May use `buf`. */
const char *hs_services_error(uint16_t result, char buf[HS_CHECK_ERROR_SIZE]);

/* ---- the end of what a check has printed. It may hold secrets, so it stays on its member, and out
 * of the log and the files. ---- */

enum { HS_OUTPUT_MAX = 1024, HS_OUTPUT_SIZE = HS_OUTPUT_MAX + 1 };

/* A ring of the last bytes. Empty if `n` is 0. */
struct hs_output {
    size_t n; /* all bytes so far */
    char ring[HS_OUTPUT_MAX];
};

void hs_output_add(struct hs_output *o, const char *bytes, size_t n);
/* Returns `text`, which has printable UTF-8, tabs and newlines, and '?' for each other byte. A
 * carriage return before a newline is left out. */
const char *hs_output_text(const struct hs_output *o, char text[HS_OUTPUT_SIZE]);

#endif

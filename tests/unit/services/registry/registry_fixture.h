/* A registry without the thread of the checks. In a text of fields, '|' ends a field. */
#ifndef REGISTRY_FIXTURE_H
#define REGISTRY_FIXTURE_H

#include "hs_test.h"
#include "registry_int.h"

#include <stdarg.h>

#define TTL "|ttl=1000|result=001"

static struct hs_registry *r;
static struct hs_field_buffer configured;

static inline void set_up(void)
{
    r = hs_registry_create(&(struct hs_registry_conf){0});
}

static inline void tear_down(void)
{
    hs_registry_destroy(r);
}

/* Valid until the next call. */
__attribute__((format(printf, 1, 2))) static inline struct hs_fields fields(const char *fmt, ...)
{
    static char text[1024];
    va_list args;
    va_start(args, fmt);
    int n = vsnprintf(text, sizeof(text), fmt, args);
    va_end(args);
    for (int i = 0; i < n; i++)
        text[i] = (char)(text[i] == '|' ? '\0' : text[i]);
    return (struct hs_fields){text, text + n + (n > 0)};
}

static inline struct hs_registry_change configure(const char *text)
{
    hs_fields_clear(&configured);
    hs_fields_append(&configured, fields("%s", text));
    return hs_registry_configure(r, &configured, 0);
}

static inline struct hs_beat *beat(const char *check_id)
{
    struct hs_beat *b = hs_beats_find(&r->beats, check_id);
    ck_assert_ptr_nonnull(b);
    return b;
}

#define ACCEPTS(change) ck_assert_pstr_eq((change).why, NULL)

#endif

/* A registry without the thread of the checks. In a text of fields, '|' ends a field. */
#ifndef REGISTRY_FIXTURE_H
#define REGISTRY_FIXTURE_H

#include "checks_int.h"
#include "hs_test.h"

#include <stdarg.h>

#define TTL "|ttl=1000|result=001"

static struct hs_checks *k;
static struct hs_conf_services services;

static inline void set_up(void)
{
    k = hs_checks_create(&(struct hs_checks_conf){0});
}

static inline void tear_down(void)
{
    hs_checks_destroy(k);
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

static inline struct hs_checks_change configure(const char *text)
{
    hs_fields_clear(&services.fields);
    hs_fields_append(&services.fields, fields("%s", text));
    return hs_checks_configure(k, &services);
}

static inline struct beat *beat(const char *check_id)
{
    struct beat *b = beats_find(&k->registry.beats, check_id);
    ck_assert_ptr_nonnull(b);
    return b;
}

#define ACCEPTS(change) ck_assert_pstr_eq((change).why, NULL)

#endif

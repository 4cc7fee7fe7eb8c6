/* The table as its interface shows it: defaults, and directives by number. */
#include "conf_int.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

void hs_conf_defaults(struct hs_conf *c)
{
    char why[128];
    memset(c, 0, offsetof(struct hs_conf, services.fields.p));
    for (uint32_t i = 0; i < conf_table_n; i++) {
        bool ok = conf_value_set(c, &conf_table[i], conf_table[i].initial, why, sizeof(why));
        HS_ASSERT(ok);
    }
}

uint32_t hs_conf_count(void)
{
    return conf_table_n;
}

const char *hs_conf_name(uint32_t i)
{
    HS_ASSERT(i < conf_table_n);
    return conf_table[i].name;
}

size_t hs_conf_get(const struct hs_conf *c, uint32_t i, char *buf, size_t n)
{
    HS_ASSERT(i < conf_table_n);
    return conf_value_get(c, &conf_table[i], buf, n);
}

static bool is_name(const char *known, const char *name, size_t n)
{
    return known != NULL && strlen(known) == n && strncasecmp(known, name, n) == 0;
}

uint32_t hs_conf_find(const char *name, size_t n)
{
    for (uint32_t i = 0; i < conf_table_n; i++)
        if (is_name(conf_table[i].name, name, n) || is_name(conf_table[i].alias, name, n))
            return i;
    return HS_NIL;
}

bool conf_is_tags(const struct hs_arg *name)
{
    uint32_t i = hs_conf_find(name->p, name->n);
    return i != HS_NIL && conf_table[i].kind == CONF_TAGS;
}

bool hs_conf_was_set(const struct hs_conf_result *r, const char *name)
{
    uint32_t i = hs_conf_find(name, strlen(name));
    HS_ASSERT(i != HS_NIL);
    return r->places[i].is_set;
}

bool hs_conf_is_live(uint32_t i)
{
    HS_ASSERT(i < conf_table_n);
    return conf_table[i].live;
}

bool hs_conf_is_tls(uint32_t i)
{
    HS_ASSERT(i < conf_table_n);
    return conf_table[i].group == CONF_TLS;
}

bool conf_differs(const struct hs_conf *a, const struct hs_conf *b, const struct conf_row *row)
{
    char in_a[CONF_VALUE_MAX], in_b[CONF_VALUE_MAX];
    conf_value_get(a, row, in_a, sizeof(in_a));
    conf_value_get(b, row, in_b, sizeof(in_b));
    return strcmp(in_a, in_b) != 0;
}

bool hs_conf_differs(const struct hs_conf *a, const struct hs_conf *b, uint32_t i)
{
    return conf_differs(a, b, &conf_table[i]);
}

/* As stock servers: the last who says a password is right. */
static const char *set_default_user(struct hs_conf *c)
{
    struct hs_user u;
    if (hs_conf_user(c, "default", 7) == NULL)
        return NULL;
    hs_user_get(c, "default", 7, &u);
    hs_user_password(&u, c->requirepass);
    return hs_user_put(c, "default", 7, &u);
}

int hs_conf_set(struct hs_conf *c, uint32_t i, const char *value, size_t n, char *why, size_t why_n)
{
    char text[CONF_VALUE_MAX];
    HS_ASSERT(i < conf_table_n);
    if (conf_is_omitted(&conf_table[i], why, why_n))
        return -1;
    if (n >= sizeof(text) || memchr(value, '\0', n) != NULL) {
        snprintf(why, why_n, "argument is too long or has a NUL byte");
        return -1;
    }
    memcpy(text, value, n);
    text[n] = '\0';
    if (conf_exposes_key(conf_table[i].name, text)) {
        snprintf(why, why_n, "the value looks like a secret key, which belongs in a file");
        return -1;
    }
    if (conf_table[i].off == offsetof(struct hs_conf, maxclients))
        c->maxclients_asked = 0;
    enum hs_guard_mode guard = c->guard;
    if (!conf_value_set(c, &conf_table[i], text, why, why_n))
        return -1;
    const char *wrong =
        conf_table[i].off == offsetof(struct hs_conf, requirepass) ? set_default_user(c) : NULL;
    if (wrong != NULL) {
        snprintf(why, why_n, "%s", wrong);
        return -1;
    }
    /* A node with slots cannot become a guard while it runs. */
    if (c->guard == guard || (c->guard != HS_GUARD_NO && guard != HS_GUARD_NO))
        return 0;
    snprintf(why, why_n, "%s",
             guard == HS_GUARD_NO
                 ? "a running node cannot become a guard: restart it with 'guard observe' or "
                   "'guard yes' in its configuration file"
                 : "turning the guard off needs a restart; 'guard observe' stops it from acting");
    c->guard = guard;
    return -1;
}

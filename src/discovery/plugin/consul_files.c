/* consul_files.c - loads consul-token-file and consul-service-dir, at the start and on SIGHUP. */
#include "discovery_int.h"

#include <ctype.h>

bool discovery_load_token(struct hs_server *s, char *why, size_t why_n)
{
    char token[HS_PASSWORD_LEN], path[2 * HS_PATH_MAX];
    if (s->conf->consul_token_file[0] == '\0')
        return true;
    const char *wrong = hs_password_read(s->conf->consul_token_file, token);
    /* HTTP drops the blanks around a header's value. */
    for (size_t n = wrong == NULL ? strlen(token) : 0; n > 0 && isblank((uint8_t)token[n - 1]); n--)
        token[n - 1] = '\0';
    if (wrong == NULL && token[0] == '\0')
        wrong = "the file is empty";
    if (wrong != NULL) {
        hs_conf_full_path(s->conf->consul_token_file, path, sizeof(path));
        snprintf(why, why_n, "consul-token-file %.600s: %s", path, wrong);
    } else if (discovery.consul != NULL) {
        hs_consul_set_token(discovery.consul, token + strspn(token, " \t"));
    }
    return wrong == NULL;
}

struct problems {
    struct hs_server *server;
    char *first_error;
    size_t size;
};

/* The caller reports the first error. --check-config has no log. */
static void report(void *problems, bool is_error, const char *sentence)
{
    struct problems *p = problems;
    if (is_error && p->first_error[0] == '\0')
        snprintf(p->first_error, p->size, "%s", sentence);
    else if (p->server->only_checks)
        fprintf(stderr, "hearsayd: %s.\n", sentence);
    else
        hs_log(HS_LOG_WARNING, "%s.", sentence);
}

struct hs_conf_services *discovery_load_services(struct hs_server *s,
                                                 const struct hs_conf_services *lines, char *why,
                                                 size_t why_n)
{
    const char *dir = s->conf->consul_service_dir;
    struct problems p = {s, why, why_n};
    struct hs_conf_services *all = hs_reserve(sizeof(*all));
    snprintf(why, why_n, "%s", all == NULL ? "out of memory" : "");
    if (all == NULL)
        return NULL;
    all->interval_ms = lines->interval_ms;
    hs_fields_append(&all->fields, hs_fields_of(&lines->fields));
    if (dir[0] != '\0' &&
        !hs_consul_load_dir(dir, &all->fields, &(struct hs_consul_dir_report){report, &p})) {
        hs_free(all);
        return NULL;
    }
    if (!s->conf->consul_register && hs_fields_count(hs_fields_of(&all->fields), "ttl=") > 0)
        report(&p, false,
               "consul-service-dir has a TTL check, to which no program can report without "
               "'consul-register yes'");
    return all;
}

/* The checks of the member count once for each instance, which only the registry works out. */
static const char *try_services(const struct hs_conf_services *services)
{
    struct hs_registry *r = hs_registry_create(&(struct hs_registry_conf){0});
    const char *why = r != NULL
                          ? hs_registry_configure(r, &services->fields, services->interval_ms).why
                          : "out of memory";
    hs_registry_destroy(r);
    return why;
}

int discovery_load_consul_files(struct hs_server *s, struct hs_conf_services **services)
{
    const struct hs_ranges *from = &s->conf->consul_register_from;
    char why[DISCOVERY_WHY_SIZE];
    *services = NULL;
    if (!discovery_load_token(s, why, sizeof(why)) ||
        (*services = discovery_load_services(s, &s->conf->services, why, sizeof(why))) == NULL)
        return hs_server_fail(s, HS_EXIT_BAD_CONF, "%s.", why);
    const char *wrong = s->only_checks ? try_services(*services) : NULL;
    if (wrong != NULL)
        return hs_server_fail(s, HS_EXIT_BAD_CONF, "The configured services cannot be loaded: %s.",
                              wrong);
    if ((from->n > 0 || from->with_private) && s->conf->consul_token_file[0] == '\0')
        report(&(struct problems){.server = s}, false,
               "Every program in the networks of consul-register-from can register instances and "
               "drain this member without a token. Set consul-token-file");
    return HS_EXIT_OK;
}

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

struct loading {
    struct hs_server *server;
    const char *own_tags;
    struct discovery_services *services;
    char *first_error;
    size_t size;
};

/* --check-config has no log. */
static void warn(const struct hs_server *s, const char *sentence)
{
    if (s->only_checks)
        fprintf(stderr, "hearsayd: %s.\n", sentence);
    else
        hs_log(HS_LOG_WARNING, "%s.", sentence);
}

/* True once for each name, whatever its file, and also across reloads. */
static bool is_new_setting(const char *key)
{
    enum { NAMES_MAX = 512 }; /* Consul has about 200 settings. Further names are repeated */
    static uint64_t named[NAMES_MAX];
    static uint32_t named_n;
    uint64_t hash = hs_hash(key, strlen(key));
    for (uint32_t i = 0; i < named_n; i++)
        if (named[i] == hash)
            return false;
    if (named_n < NAMES_MAX)
        named[named_n++] = hash;
    return true;
}

/* The caller reports the first error. */
static void report(void *loading, enum hs_consul_finding kind, const char *key,
                   const char *sentence)
{
    struct loading *l = loading;
    struct discovery_skipped *skipped = &l->services->skipped;
    if (kind == HS_CONSUL_SKIPPED && skipped->n++ == 0)
        snprintf(skipped->first, sizeof(skipped->first), "%s", sentence);
    if (kind == HS_CONSUL_FAULTY && l->first_error[0] == '\0')
        snprintf(l->first_error, l->size, "%s", sentence);
    else if (kind != HS_CONSUL_IGNORED || is_new_setting(key))
        warn(l->server, sentence);
}

/* The entry must fit beside the tags of the configuration, which take precedence. */
static const char *put_node_meta(void *loading, const char *key, const char *value)
{
    struct loading *l = loading;
    struct hs_tag tag = {key, value, strlen(key), strlen(value)}, own;
    char all[HS_TAGS_SIZE], sentence[256];
    if (hs_tags_find(l->own_tags, key, tag.key_n, &own)) {
        snprintf(sentence, sizeof(sentence),
                 "The node_meta '%.64s' is ignored, because the configuration has that tag", key);
        if (!hs_tags_have(l->own_tags, &tag))
            report(l, HS_CONSUL_IGNORED, sentence, sentence);
        return NULL;
    }
    memcpy(all, l->services->node_meta, sizeof(all));
    hs_tags_put_all(all, l->own_tags);
    enum hs_tags_err err = hs_tags_put(all, &tag);
    if (err != HS_TAGS_OK)
        return hs_tags_err_text(err);
    hs_tags_put(l->services->node_meta, &tag);
    return NULL;
}

struct discovery_services *discovery_load_services(struct hs_server *s, const struct hs_conf *c,
                                                   char *why, size_t why_n)
{
    const char *dir = s->conf->consul_service_dir;
    struct discovery_services *services = hs_reserve(sizeof(*services));
    struct loading l = {s, c->announce_tags, services, why, why_n};
    snprintf(why, why_n, "%s", services == NULL ? "out of memory" : "");
    if (services == NULL)
        return NULL;
    struct hs_field_buffer *fields = &services->all.fields;
    services->all.interval_ms = c->services.interval_ms;
    hs_fields_append(fields, hs_fields_of(&c->services.fields));
    if (dir[0] != '\0' &&
        !hs_consul_load_dir(dir, fields, &services->tls,
                            &(struct hs_consul_dir_report){report, put_node_meta, &l})) {
        hs_free(services);
        return NULL;
    }
    if (!s->conf->consul_register && hs_fields_count(hs_fields_of(fields), "ttl=") > 0)
        warn(s, "consul-service-dir has a TTL check, to which only 'hearsayctl probe' can report "
                "without 'consul-register yes'");
    return services;
}

static pthread_mutex_t skipped_lock = PTHREAD_MUTEX_INITIALIZER;
static struct discovery_skipped skipped_now;

void discovery_adopt_files(struct hs_server *s, const struct discovery_services *services)
{
    memcpy(s->tags, services->node_meta, sizeof(s->tags));
    pthread_mutex_lock(&skipped_lock);
    skipped_now = services->skipped;
    pthread_mutex_unlock(&skipped_lock);
}

struct discovery_skipped discovery_skipped(void)
{
    pthread_mutex_lock(&skipped_lock);
    struct discovery_skipped copy = skipped_now;
    pthread_mutex_unlock(&skipped_lock);
    return copy;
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

int discovery_load_consul_files(struct hs_server *s)
{
    const struct hs_ranges *from = &s->conf->consul_register_from;
    char why[DISCOVERY_WHY_SIZE];
    if (!discovery_load_token(s, why, sizeof(why)) ||
        (discovery.loaded = discovery_load_services(s, s->conf, why, sizeof(why))) == NULL)
        return hs_server_fail(s, HS_EXIT_BAD_CONF, "%s.", why);
    const char *wrong = s->only_checks ? try_services(&discovery.loaded->all) : NULL;
    if (wrong != NULL)
        return hs_server_fail(s, HS_EXIT_BAD_CONF, "The configured services cannot be loaded: %s.",
                              wrong);
    if ((from->n > 0 || from->with_private) && s->conf->consul_token_file[0] == '\0')
        warn(s, "Every program in the networks of consul-register-from can register instances and "
                "drain this member without a token. Set consul-token-file");
    discovery_adopt_files(s, discovery.loaded);
    return HS_EXIT_OK;
}

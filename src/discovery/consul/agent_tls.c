/* agent_tls.c - gives the checks the certificate and the authorities of Consul's agent.
 *
 * With enable_agent_tls_for_checks, these settings decide which checks pass. They may stand in
 * different files. A setting that cannot be applied therefore counts as skipped, not as ignored.
 */
#include "reader.h"

#include <errno.h>
#include <unistd.h>

#define ENABLE "enable_agent_tls_for_checks"

static const char *const KEYS_OF[AGENT_TLS_SETTINGS] = {"CAFile", "CertFile", "KeyFile",
                                                        "ServerName", "NodeName"};
static const char FILE_KEYS[] = "CAFile CertFile KeyFile ServerName TLS";
static const char ENABLE_KEY[] = "EnableAgentTLSForChecks";
/* A directory of authorities without an index, and certificates that Consul's servers issue. */
static const char UNMET_KEYS[] = "CAPath AutoEncrypt AutoConfig";

bool agent_tls_has_key(const char *key)
{
    return reader_is_among(key, FILE_KEYS) || reader_is_among(key, ENABLE_KEY);
}

static void note_unmet(const struct dir_file *f, const char *key, const char *why)
{
    if (f->tls != NULL && f->tls->unmet[0] == '\0')
        snprintf(f->tls->unmet, sizeof(f->tls->unmet), "'%.64s' in %.200s %s", key, f->path, why);
}

static void read_setting(const struct dir_file *f, const char *key, json_t *value)
{
    if (reader_is_among(key, UNMET_KEYS) && !reader_is_empty(value))
        note_unmet(f, key, "is not supported");
    for (size_t i = 0; i < AGENT_TLS_SETTINGS; i++) {
        if (!reader_is_among(key, KEYS_OF[i]) || json_is_null(value))
            continue;
        if (json_is_string(value) && json_string_length(value) < HS_PATH_MAX / 2)
            memcpy(f->tls->values[i], json_string_value(value), json_string_length(value) + 1);
        else
            note_unmet(f, key, "must be a string of up to 511 bytes");
    }
}

void agent_tls_read(const struct dir_file *f, const char *key, json_t *value)
{
    static const char *const sections[] = {"Defaults", "InternalRPC"}; /* the later wins */
    const struct reader r = {.is_file = true};
    if (f->tls == NULL)
        return;
    if (reader_is_among(key, ENABLE_KEY))
        f->tls->is_enabled = !reader_is_empty(value);
    read_setting(f, key, value);
    for (size_t i = 0; reader_is_among(key, "TLS") && i < sizeof(sections) / sizeof(sections[0]);
         i++) {
        json_t *all = reader_object(&r, reader_find(reader_object(&r, value), sections[i]));
        for (void *it = json_object_iter(all); it != NULL; it = json_object_iter_next(all, it))
            read_setting(f, json_object_iter_key(it), json_object_iter_value(it));
    }
}

void agent_tls_note_unread(const struct dir_file *f, const char *key)
{
    if (reader_is_among(key, ENABLE_KEY))
        dir_file_skip(f, "its '" ENABLE "' decides which checks pass, and is not loaded. Move "
                         "the settings of TLS to a JSON file");
    else if (agent_tls_has_key(key) || reader_is_among(key, UNMET_KEYS))
        note_unmet(f, key, "is not loaded, because the file is not JSON");
}

void agent_tls_finish(const struct dir_file *dir, struct hs_check_tls *out)
{
    static const char *const fields[] = {"ca", "cert", "key"};
    struct agent_tls *t = dir->tls;
    out->n = 0;
    if (!t->is_enabled)
        return;
    if (t->unmet[0] != '\0')
        dir_file_skip(dir, ENABLE " is not followed in full: %s", t->unmet);
    for (size_t i = AGENT_CA; i <= AGENT_KEY; i++) {
        if (t->values[i][0] == '\0')
            continue;
        if (access(t->values[i], R_OK) != 0)
            dir_file_skip(dir, ENABLE " needs %.200s: %s", t->values[i], strerror(errno));
        out->n +=
            1 + (size_t)snprintf(out->p + out->n, HS_PATH_MAX, "%s=%s", fields[i], t->values[i]);
    }
    /* As in Consul, the server must have the agent's own name unless its check names another. */
    char *name =
        t->values[t->values[AGENT_SERVER_NAME][0] != '\0' ? AGENT_SERVER_NAME : AGENT_NODE_NAME];
    if (name[0] != '\0' || gethostname(name, HS_HOST_LEN) == 0)
        out->n += 1 + (size_t)snprintf(out->p + out->n, HS_PATH_MAX, "server-name=%s", name);
}

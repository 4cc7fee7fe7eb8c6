/* conf_node.c - see conf_node.h. */
#include "conf_node.h"

#include <limits.h>
#include <stdio.h>

char node_why[1024], node_waits[256];
static struct hs_conf_source source;

bool node_start(const char *option, const char *value)
{
    static char main_path[PATH_MAX], words[2][PATH_MAX];
    static char *argv[] = {"hearsayd", main_path, words[0], words[1]};
    snprintf(main_path, sizeof(main_path), "%s/main.conf", dir);
    snprintf(words[0], PATH_MAX, "%s", option != NULL ? option : "");
    snprintf(words[1], PATH_MAX, "%s", option != NULL ? value : "");
    source.argc = option != NULL ? 4 : 2;
    source.argv = argv;
    bool ok = load(source.argc, argv) == 0;
    snprintf(node_why, sizeof(node_why), "%s", result.why);
    hs_conf_copy(&source.read, &conf);
    return ok;
}

static void note_wait(void *ctx, const char *directive, const char *sentence)
{
    (void)sentence;
    hs_buffer_printf(ctx, "%s ", directive);
}

bool node_reload(void)
{
    static struct hs_conf_files disk;
    static struct hs_conf next;
    struct hs_buffer waits = hs_buffer_fixed(node_waits, sizeof(node_waits));
    const struct hs_conf_changes x = {&source.read, &disk, conf.maxclients, note_wait, &waits};
    if (!hs_conf_reload(&source, &disk)) {
        snprintf(node_why, sizeof(node_why), "%s", disk.loaded.why);
        return false;
    }
    hs_conf_copy(&next, &conf);
    if (!hs_conf_take_edits(&x, &next, node_why, sizeof(node_why)))
        return false;
    hs_conf_copy(&conf, &next);
    hs_conf_note_read(&source, &disk.conf, &conf);
    return true;
}

bool node_rewrite(void)
{
    return hs_conf_rewrite(&source, &conf, node_why, sizeof(node_why));
}

void node_set(const char *name, const char *value)
{
    uint32_t i = hs_conf_find(name, strlen(name));
    int rc = hs_conf_set(&conf, i, value, strlen(value), node_why, sizeof(node_why));
    ck_assert_msg(rc == 0, "%s", node_why);
}

void node_set_user(const char *name, const char *rules)
{
    static struct hs_user u;
    hs_user_get(&conf, name, strlen(name), &u);
    for (size_t n; *rules != '\0'; rules += n + (rules[n] == ' ')) {
        n = strcspn(rules, " ");
        ck_assert_ptr_null(hs_user_rule(&u, rules, n));
    }
    ck_assert_ptr_null(hs_user_put(&conf, name, strlen(name), &u));
}

const char *node_get(const char *name)
{
    static char value[CONF_VALUE_MAX];
    hs_conf_get(&conf, hs_conf_find(name, strlen(name)), value, sizeof(value));
    return value;
}

bool node_admits(const char *user, const char *password)
{
    static struct hs_user u;
    char hash[HS_HASH_LEN];
    hs_conf_hash(password, strlen(password), hash);
    return hs_user_get(&conf, user, strlen(user), &u) && u.is_on &&
           (strstr(u.part[HS_USER_PASSWORDS], hash) != NULL ||
            strstr(u.part[HS_USER_FLAGS], "nopass") != NULL);
}

const char *node_file(const char *name)
{
    static char text[8192];
    char whole[PATH_MAX];
    snprintf(whole, sizeof(whole), "%s/%s", dir, name);
    FILE *f = fopen(whole, "r");
    ck_assert_ptr_nonnull(f);
    text[fread(text, 1, sizeof(text) - 1, f)] = '\0';
    fclose(f);
    return text;
}

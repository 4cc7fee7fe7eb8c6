/* config.c - the config command: CONFIG GET and CONFIG SET on one node. */
#include "ctl.h"

#include "hearsay/conf.h"

#include <stdlib.h>
#include <string.h>

enum { NAME_LEN = 128 };

static void print_settings(struct hs_reply pairs)
{
    struct hs_reply name, value;
    if (output_is_json()) {
        json_open(NULL, '{');
        json_bool("ok", true);
        json_open("settings", '{');
    }
    while (hs_reply_shift(&pairs, &name) && hs_reply_shift(&pairs, &value)) {
        char key[NAME_LEN];
        reply_copy(&name, key, sizeof(key));
        if (output_is_json())
            json_text(key, value.text, value.n);
        else if (value.n == 0)
            say_line(PLAIN, "%s \"\"", key);
        else
            say_line(PLAIN, "%s %.*s", key, REPLY_TEXT(value));
    }
    if (output_is_json()) {
        json_close('}');
        json_close('}');
    }
}

static enum exit_status get(struct server *s, const struct options *o)
{
    struct hs_reply pairs = server_call(s, WORDS("CONFIG", "GET", o->args[1]));
    if (pairs.type != HS_REPLY_ARRAY || pairs.number == 0)
        die(EXIT_REFUSED, "no directive matches '%s'", o->args[1]);
    print_settings(pairs);
    return EXIT_OK;
}

static enum exit_status set(struct server *s, const struct options *o)
{
    const char **words = allocate(1 + (size_t)o->args_n, sizeof(*words));
    words[0] = "CONFIG";
    for (int i = 0; i < o->args_n; i++)
        words[1 + i] = o->args[i];
    server_call(s, words, 1 + (size_t)o->args_n);
    free((void *)words);
    return say_outcome(true,
                       "The change lasts until this node restarts. To keep it, edit the file");
}

enum exit_status run_config(const struct options *o)
{
    struct server s;
    bool sets = strcmp(o->args[0], "set") == 0 && o->args_n % 2 == 1;
    if (!sets && (strcmp(o->args[0], "get") != 0 || o->args_n != 2))
        die(EXIT_CANNOT_ASK,
            "use 'config get PATTERN' or 'config set NAME VALUE'. Quote a value that has spaces");
    if (sets && o->entries_n > 1)
        die(EXIT_CANNOT_ASK, "config set changes one node, so give only one address");
    /* The node accepts these names, because tools for Redis set them. */
    for (int i = 1; sets && i < o->args_n; i += 2)
        if (hs_conf_is_ignored(o->args[i], strlen(o->args[i])))
            die(EXIT_REFUSED, "hearsayd ignores '%s', so nothing was changed", o->args[i]);
    server_open_hearsayd(&s, o);
    enum exit_status status = sets ? set(&s, o) : get(&s, o);
    server_close(&s);
    return status;
}

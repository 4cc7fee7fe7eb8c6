/* scripting.c - SCRIPT and FUNCTION: none are kept, since none could run without data.
 *
 * Clients and tools load scripts and libraries on every master at once and take one
 * refusal for a failure of all. So what is loaded gets the answer it would get
 * elsewhere, as long as that is true without keeping it. */
#include "commands_int.h"

#include <openssl/sha.h>

void commands_script_exists(struct call *c)
{
    hs_resp_array(c->out, c->argc - 2);
    for (size_t i = 2; i < c->argc; i++)
        hs_resp_int(c->out, 0);
}

/* The name by which other nodes know the script. */
void commands_script_load(struct call *c)
{
    unsigned char digest[SHA_DIGEST_LENGTH];
    char name[2 * SHA_DIGEST_LENGTH];
    SHA1((const unsigned char *)c->argv[2].p, c->argv[2].n, digest);
    hs_hex_encode(digest, sizeof(digest), name);
    hs_resp_bulk(c->out, name, sizeof(name));
}

void commands_script_flush(struct call *c)
{
    if (c->argc == 2 || (c->argc == 3 && (commands_arg_is(&c->argv[2], "sync") ||
                                          commands_arg_is(&c->argv[2], "async"))))
        commands_ok(c);
    else
        commands_error(c->s, "ERR SCRIPT FLUSH only support SYNC|ASYNC option");
}

/* SCRIPT KILL and FUNCTION KILL. */
void commands_script_kill(struct call *c)
{
    commands_error(c->s, "NOTBUSY No scripts in execution right now.");
}

void commands_script_show(struct call *c)
{
    commands_error(c->s, "NOSCRIPT No matching script.");
}

void commands_script_debug(struct call *c)
{
    if (commands_arg_is(&c->argv[2], "no"))
        commands_ok(c);
    else if (commands_arg_is(&c->argv[2], "yes") || commands_arg_is(&c->argv[2], "sync"))
        commands_error(c->s, "ERR hearsay runs no scripts: debug them on a node with data");
    else
        commands_error(c->s, "ERR Use SCRIPT DEBUG YES/SYNC/NO");
}

/* A library's first line is "#!ENGINE name=NAME". */
void commands_function_load(struct call *c)
{
    const struct hs_arg *code = &c->argv[c->argc - 1];
    const char *end = code->n > 0 ? memchr(code->p, '\n', code->n) : NULL;
    const char *line_end = end != NULL ? end : code->p + code->n;
    if (code->n < 2 || memcmp(code->p, "#!", 2) != 0) {
        commands_error(c->s, "ERR Missing library metadata");
        return;
    }
    const char *name = memmem(code->p, (size_t)(line_end - code->p), " name=", 6);
    if (name == NULL) {
        commands_error(c->s, "ERR Library name was not given");
        return;
    }
    size_t n = 0;
    for (name += 6; name + n < line_end && name[n] != ' ' && name[n] != '\r';)
        n++;
    hs_resp_bulk(c->out, name, n);
}

/* Not an empty dump: redis-cli --cluster add-node copies what it gets from the node it was
 * told of, and the new one would lack the functions that the others have. */
void commands_function_dump(struct call *c)
{
    commands_error(c->s, "ERR hearsay keeps no functions: dump those of a node with data");
}

void commands_function_stats(struct call *c)
{
    hs_resp_map(c->out, 2);
    hs_resp_bulk_str(c->out, "running_script");
    hs_resp_null(c->out);
    hs_resp_bulk_str(c->out, "engines");
    hs_resp_map(c->out, 0);
}

void commands_function_restore(struct call *c)
{
    static const char *const policies[] = {"flush", "append", "replace"};
    bool ok = c->argc == 3;
    for (int i = 0; c->argc == 4 && i < 3; i++)
        ok = ok || commands_arg_is(&c->argv[3], policies[i]);
    if (ok)
        commands_ok(c);
    else
        commands_error(c->s,
                       "ERR Wrong restore policy given, value should be either FLUSH, APPEND or "
                       "REPLACE.");
}

/* script_json.c - refuses a script check, with the command that does the same. */
#include "reader.h"

#include <inttypes.h>

enum { INTERVAL_MS = 10000, TIMEOUT_MS = 30000 }; /* the timeout is Consul's */

/* Quotes the word for a shell, if it needs that. */
static void put_word(struct hs_buffer *out, const char *word)
{
    bool is_plain = word[0] != '\0' && hs_is_made_of(word, strlen(word), "-_./:=,@+");
    hs_buffer_puts(out, out->n == 0 ? "" : " ");
    hs_buffer_puts(out, is_plain ? "" : "'");
    for (; *word != '\0'; word++)
        hs_buffer_put(out, *word == '\'' ? "'\\''" : word, *word == '\'' ? strlen("'\\''") : 1);
    hs_buffer_puts(out, is_plain ? "" : "'");
}

/* Leaves the command empty if it cannot be shown as it is. */
static void write_command(json_t *args, char command[WHY_SIZE])
{
    struct hs_buffer out = hs_buffer_fixed(command, WHY_SIZE);
    for (size_t i = 0; i < json_array_size(args); i++)
        if (json_is_string(json_array_get(args, i)))
            put_word(&out, json_string_value(json_array_get(args, i)));
        else
            out.failed = true;
    if (out.failed || !hs_is_printable(command, out.n))
        command[0] = '\0';
}

static void put_duration(struct hs_buffer *out, const char *before, int64_t ms)
{
    bool is_whole = ms % 1000 == 0;
    hs_buffer_printf(out, "%s%" PRId64 "%s", before, is_whole ? ms / 1000 : ms,
                     is_whole ? "s" : "ms");
}

/* Returns an iterator, which has the key as it is spelled, or NULL. */
static void *find_args(json_t *check)
{
    void *it = json_object_iter(check);
    while (it != NULL && (!reader_is_among(json_object_iter_key(it), "Args ScriptArgs") ||
                          reader_is_empty(json_object_iter_value(it))))
        it = json_object_iter_next(check, it);
    return it;
}

void script_json_refuse(const struct reader *r, json_t *check, const char *id)
{
    char text[WHY_SIZE];
    struct hs_buffer out = hs_buffer_fixed(text, sizeof(text));
    void *args = find_args(check);
    if (args == NULL || !reader_is_empty(reader_find(check, "DockerContainerID")))
        return;
    int64_t interval_ms = reader_duration(r, check, "Interval");
    int64_t timeout_ms = reader_duration(r, check, "Timeout");
    interval_ms = interval_ms != 0 ? interval_ms : INTERVAL_MS;
    put_duration(&out,
                 "is not supported, because hearsayd runs no scripts. Give the check a TTL of ",
                 2 * interval_ms + (timeout_ms != 0 ? timeout_ms : TIMEOUT_MS));
    hs_buffer_puts(&out, " instead, and run: hearsayctl probe");
    put_word(&out, id);
    put_duration(&out, " --interval ", interval_ms);
    if (timeout_ms != 0)
        put_duration(&out, " --timeout ", timeout_ms);
    hs_buffer_puts(&out, " -- " REFUSAL_COMMAND);
    if (r->refusal->status == 0)
        write_command(json_object_iter_value(args), r->refusal->command);
    reader_complain(r, json_object_iter_key(args), text);
}

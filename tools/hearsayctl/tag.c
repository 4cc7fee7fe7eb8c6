/* tag.c - the tag command. The node validates the tags, and changes all or none of them. */
#include "membership.h"
#include "receipt.h"

#include <stdlib.h>
#include <string.h>

char *tag_split(const char *word, const char **value)
{
    size_t n = strcspn(word, "=");
    if (word[n] == '\0')
        die(EXIT_CANNOT_ASK, "'%s' is not of the form KEY=VALUE", word);
    *value = word + n + 1;
    return memcpy(allocate(n + 1, 1), word, n);
}

/* A key has no '=', so KEY=VALUE cannot be mistaken for the first word of KEY VALUE. */
static size_t put_pairs(const struct options *o, const char **words, char **keys)
{
    size_t n = 0;
    for (int i = 1; i < o->args_n; i++, n += 2) {
        if (strchr(o->args[i], '=') != NULL || i + 1 == o->args_n) {
            words[n] = keys[i] = tag_split(o->args[i], &words[n + 1]);
        } else {
            words[n] = o->args[i];
            words[n + 1] = o->args[++i];
        }
    }
    return n;
}

enum exit_status run_tag(const struct options *o)
{
    struct server s;
    bool sets = strcmp(o->args[0], "set") == 0;
    if (!sets && strcmp(o->args[0], "del") != 0)
        die(EXIT_CANNOT_ASK, "use 'tag set KEY=VALUE...' or 'tag del KEY...'");
    if (o->entries_n > 1)
        die(EXIT_CANNOT_ASK, "tag changes the node that it connects to, so give only one address");
    const char **words = allocate(3 + 2 * (size_t)o->args_n, sizeof(*words));
    char **keys = allocate((size_t)o->args_n, sizeof(*keys));
    size_t n = 0;
    words[n++] = "HEARSAY";
    words[n++] = "TAG";
    words[n++] = o->args[0];
    if (sets)
        n += put_pairs(o, words + n, keys);
    for (int i = 1; !sets && i < o->args_n; i++)
        words[n++] = o->args[i];
    server_open(&s, o, NULL, 0);
    server_call(&s, words, n);
    for (int i = 0; i < o->args_n; i++)
        free(keys[i]);
    free((void *)keys);
    free((void *)words);
    return receipt_report(&s, sets ? "The tags are set" : "The tags are deleted");
}

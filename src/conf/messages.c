/* messages.c - errors and warnings that name their place and print no password. */
#include "conf_int.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

/* A sentence after the place it is about. Any quoted word may be a URL with a password. */
static void say(const struct conf_loader *l, char *to, size_t size, const char *fmt, va_list ap)
{
    char place[512], sentence[2 * CONF_VALUE_MAX];
    hs_redact(l->place, place, sizeof(place));
    int n = l->line != 0 ? snprintf(to, size, "%.500s:%u: ", place, l->line)
                         : snprintf(to, size, "%.500s: ", place);
    vsnprintf(sentence, sizeof(sentence), fmt, ap);
    hs_redact(sentence, to + n, size - (size_t)n);
    hs_make_printable(to);
}

bool conf_refuse(struct conf_loader *l, const char *fmt, ...)
{
    va_list ap;
    va_start(ap, fmt);
    say(l, l->r->why, sizeof(l->r->why), fmt, ap);
    va_end(ap);
    return false;
}

void conf_warn(struct conf_loader *l, const char *fmt, ...)
{
    struct hs_conf_result *r = l->r;
    if (r->warnings_n == HS_CONF_WARNINGS_MAX)
        return;
    if (r->warnings_n == HS_CONF_WARNINGS_MAX - 1) {
        snprintf(r->warnings[r->warnings_n++], sizeof(r->warnings[0]),
                 "there are more warnings than are shown");
        return;
    }
    va_list ap;
    va_start(ap, fmt);
    say(l, r->warnings[r->warnings_n++], sizeof(r->warnings[0]), fmt, ap);
    va_end(ap);
}

static struct conf_loader loader_at(struct hs_conf_result *r, const struct hs_conf_place *at)
{
    return (struct conf_loader){
        .r = r, .place = at->file != 0 ? r->files[at->file - 1] : "command line", .line = at->line};
}

void hs_conf_warn(struct hs_conf_result *r, const struct hs_conf_place *at, const char *text)
{
    struct conf_loader l = loader_at(r, at);
    conf_warn(&l, "%s", text);
}

bool hs_conf_refuse(struct hs_conf_result *r, const struct hs_conf_place *at, const char *text)
{
    struct conf_loader l = loader_at(r, at);
    return conf_refuse(&l, "%s", text);
}

bool conf_refuse_line(struct conf_loader *l, const char *name, const char *text, size_t n)
{
    if (memmem(text, n, "[\"", 2) != NULL || memmem(text, n, "['", 2) != NULL)
        return conf_refuse(l,
                           "write the values of '%s' with blanks between them, and without "
                           "brackets or commas",
                           name);
    return conf_refuse(l, "unbalanced quotes, or more than %d words, after '%s'", CONF_WORDS_MAX,
                       name);
}

/* A name that is neither near nor a synonym would mislead. In a name of several words, a near
 * spelling is the better evidence. */
static void suggest(char *to, size_t size, const char *name, const char *nearest)
{
    const char *synonym = conf_synonym(name);

    if (synonym != NULL && (nearest == NULL || strpbrk(name, "-_") == NULL))
        snprintf(to, size, "hearsayd has '%s' for that", synonym);
    else if (nearest != NULL)
        snprintf(to, size, "the nearest known name is '%s'", nearest);
    else
        snprintf(to, size, "hearsayd --help lists all");
}

/* Quotes only what looks like a directive: a file may hold a bare password, and a password may be
 * attached to a name, as in "requirepass=secret". */
static bool refuse_unknown(struct conf_loader *l, const char *word, const char *value)
{
    char name[101], advice[128];
    bool meant, in_file = l->line != 0;
    size_t n = strspn(word, "abcdefghijklmnopqrstuvwxyz0123456789-_");
    snprintf(name, sizeof(name), "%.*s", (int)n, word);
    const char *nearest = conf_nearest(name, !in_file, &meant);
    if (in_file && !meant)
        return conf_refuse(l, "unknown directive, not shown because it may be a password. Write "
                              "each line as NAME VALUE; hearsayd --help lists all names");
    suggest(advice, sizeof(advice), name, meant ? nearest : NULL);
    if (word[n] != '\0')
        return conf_refuse(l, "unknown directive '%s...'; %s, and a blank must follow the name",
                           name, advice);
    bool is_hidden = conf_may_be_secret(name) || conf_may_be_secret(nearest) ||
                     conf_may_be_key(name) || strchr(value, '=') != NULL;
    return conf_refuse(l, "unknown directive '%s' in '%s %.200s'; %s", name, name,
                       is_hidden ? "..." : value, advice);
}

static void warn_unknown(struct conf_loader *l, const char *name)
{
    const char *synonym = conf_synonym(name);
    char advice[64] = "";

    if (synonym != NULL)
        snprintf(advice, sizeof(advice), ", or you may want '%s'", synonym);
    conf_warn(l, "'%.100s' is unknown and has no effect; it may belong to a newer server%s", name,
              advice);
    conf_keep_synonym(l->c, name);
}

/* On the command line a single word is what somebody typed just now. */
bool conf_unknown(struct conf_loader *l, const char *name, const char *value, int values_n)
{
    bool meant;
    bool in_file = l->line != 0;
    conf_nearest(name, !in_file, &meant);
    if (meant || !conf_is_newer(name, value, in_file ? values_n : 0))
        return refuse_unknown(l, name, value);
    if (in_file && values_n == 0)
        conf_warn(l, "this line is a single unknown word and has no effect; a password needs its "
                     "directive before it");
    else
        warn_unknown(l, name);
    return true;
}

/* foreign_file.c - names what an unloaded file of consul-service-dir holds.
 *
 * Consul's package ships an HCL file without any service, so the mere presence of such a file is no
 * fault. The scan finds only the keys at the top level, in HCL or in JSON, and validates nothing.
 */
#include "reader.h"

#include <ctype.h>

struct text {
    const char *p, *end;
};

static bool starts_with(struct text t, const char *word)
{
    return (size_t)(t.end - t.p) >= strlen(word) && memcmp(t.p, word, strlen(word)) == 0;
}

static void skip_past(struct text *t, const char *word)
{
    const char *found = memmem(t->p, (size_t)(t->end - t->p), word, strlen(word));
    t->p = found != NULL ? found + strlen(word) : t->end;
}

static struct text take_word(struct text *t)
{
    struct text word = *t;
    while (t->p < t->end && (isalnum((unsigned char)*t->p) || *t->p == '_' || *t->p == '-'))
        t->p++;
    word.end = t->p;
    return word;
}

static struct text take_string(struct text *t)
{
    struct text content = {.p = ++t->p};
    while (t->p < t->end && *t->p != '"')
        t->p += *t->p == '\\' && t->p + 1 < t->end ? 2 : 1;
    content.end = t->p;
    t->p += t->p < t->end;
    return content;
}

/* <<MARK or <<-MARK begins a text that ends with a line of MARK. */
static void skip_heredoc(struct text *t)
{
    t->p += starts_with(*t, "<<-") ? strlen("<<-") : strlen("<<");
    struct text mark = take_word(t), word;
    do {
        skip_past(t, "\n");
        while (t->p < t->end && isblank((unsigned char)*t->p))
            t->p++;
        word = take_word(t);
    } while (t->p < t->end && (word.end - word.p != mark.end - mark.p ||
                               memcmp(word.p, mark.p, (size_t)(mark.end - mark.p)) != 0));
}

static void note_key(const struct dir_file *f, struct text word)
{
    char key[DIR_KEY_SIZE];
    snprintf(key, sizeof(key), "%.*s", (int)(word.end - word.p), word.p);
    if (reader_is_among(key, DIR_DEFINITION_KEYS))
        dir_file_skip(f,
                      "its '%s' is not loaded, because hearsayd reads only JSON files whose "
                      "names end in lower-case .json",
                      key);
    else
        dir_file_ignore(f, key);
    agent_tls_note_unread(f, key);
}

/* A value never counts as a key, because the report must not show a secret. */
void foreign_file_scan(const struct dir_file *f, const char *text, size_t n)
{
    struct text t = {text, text + n};
    int depth = 0;
    bool is_first = true, awaits_key = true;
    while (t.p < t.end) {
        char c = *t.p;
        if (c == '#' || starts_with(t, "//")) {
            skip_past(&t, "\n");
        } else if (starts_with(t, "/*")) {
            skip_past(&t, "*/");
        } else if (starts_with(t, "<<")) {
            skip_heredoc(&t);
            awaits_key = true;
        } else if (c == '"' || isalnum((unsigned char)c)) {
            struct text word = c == '"' ? take_string(&t) : take_word(&t);
            if (depth == 0 && awaits_key &&
                isalpha((unsigned char)(word.p < word.end ? *word.p : c)))
                note_key(f, word);
            awaits_key = !awaits_key; /* a value follows a key, and a key follows a value */
            is_first = false;
        } else {
            bool opens = c == '[' || (c == '{' && !is_first), closes = c == ']' || c == '}';
            depth += opens - (closes && depth > 0);
            awaits_key = closes || (awaits_key && c != '=' && c != ':' && c != '.');
            t.p++;
        }
    }
}

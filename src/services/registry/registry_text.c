/* registry_text.c - the text of the file of registrations (docs/reference/consul.md). Pure.
 *
 * The file has a line with its version, a line for each field, and a last line, which shows that
 * the file is whole. '%' and control characters are written as %XX.
 */
#include "registry_int.h"

#define FORMAT "hearsay-services "
#define BLANKS " \t\r\n"

size_t registry_text_write(struct hs_fields f, char *text)
{
    char *p = stpcpy(text, FORMAT "2\n");
    for (; f.p < f.end; f.p++)
        if (*f.p == '\0')
            *p++ = '\n';
        else if (*f.p == '%' || (unsigned char)*f.p < ' ')
            p += snprintf(p, sizeof("%XX"), "%%%02X", (unsigned char)*f.p);
        else
            *p++ = *f.p;
    return (size_t)(stpcpy(p, "end\n") - text);
}

struct lines {
    const char *p; /* the current line; "" at the end */
    size_t n;
    uint32_t number;
};

/* Moves to the next line that is neither blank nor a comment. */
static void next_line(struct lines *l)
{
    for (l->p += l->n;; l->p += l->n) {
        if (*l->p == '\r' || *l->p == '\n') {
            l->p += strncmp(l->p, "\r\n", 2) == 0 ? 2 : 1;
            l->number++;
        }
        l->p += strspn(l->p, " \t");
        l->n = strcspn(l->p, "\r\n");
        if (*l->p == '\0' || (l->n > 0 && *l->p != '#'))
            return;
    }
}

static bool line_is(const struct lines *l, const char *word)
{
    size_t n = strlen(word);
    return strncmp(l->p, word, n) == 0 && n + strspn(l->p + n, BLANKS) >= l->n;
}

static bool has_key(const char *field, const char *keys)
{
    for (size_t n; (n = strcspn(keys, " ")) > 0; keys += n + (keys[n] == ' '))
        if (strncmp(field, keys, n) == 0)
            return true;
    return false;
}

/* A check that has lost its target to a misspelt key would always pass. */
static const char *check_key(const char *field, bool is_in_check)
{
    if (has_key(field,
                "port= tag-override= weight-passing= weight-warning= ttl= interval= timeout= "
                "fall= rise= warn-after= deregister-after= result=") &&
        strchr(" \t", field[strlen(field) - 1]) != NULL)
        return "the line ends with white space, which would belong to the value; remove that space";
    if (has_key(field, "service= id= port= address= tag= meta. tagged. tag-override= "
                       "weight-passing= weight-warning= maintenance= check="))
        return NULL;
    if (!has_key(field, "check-name= check-notes= http= tcp= grpc= ttl= interval= timeout= fall= "
                        "rise= warn-after= method= header= body= redirects= tls= verify= ca= "
                        "server-name= deregister-after= added= result="))
        return "the line must be KEY=VALUE with a known key";
    return is_in_check ? NULL : "this key must follow a line check=ID";
}

/* `l` is the first line of the section. Returns that line, or the line of a check from which on
 * the check has the fault `why`. */
static uint32_t line_of_fault(struct lines l, struct hs_fields section, const char *why)
{
    uint32_t first = l.number, found = 0;
    const char *check = NULL;
    for (const char *field; (field = hs_fields_next(&section, "")) != NULL; next_line(&l)) {
        if (has_key(field, "check=") && found != 0)
            break;
        check = has_key(field, "check=") ? field : check;
        if (check == NULL || hs_check_fields_check((struct hs_fields){check, section.p}) != why)
            found = 0;
        else if (found == 0)
            found = l.number;
    }
    return found != 0 ? found : first;
}

/* With `checks_each`, checks the sections so far at the end of each. That is slow, but gives an
 * error its line. */
static const char *read_sections(struct lines *l, struct hs_field_buffer *b, struct composition *c,
                                 bool checks_each, uint32_t *line)
{
    struct lines first = *l;
    struct hs_fields section = hs_fields_of(b);
    for (bool is_in_check = false;; next_line(l)) {
        const char *why;
        char *field = b->p + b->n;
        bool is_last = line_is(l, "end");
        if (is_last || (checks_each && has_key(l->p, "service="))) {
            section.end = field;
            if ((why = sections_check(b, c)) != NULL)
                *line = line_of_fault(first, section, why);
            if (why != NULL || is_last)
                return why;
            first = *l;
            section.p = field;
        }
        *line = l->number;
        if (*l->p == '\0' || b->n + 1 >= sizeof(b->p))
            return *l->p == '\0' ? "the file is cut off: its last line must be 'end'"
                                 : "the file exceeds 384 KiB of definitions";
        size_t n = hs_percent_decode(l->p, l->n, field, sizeof(b->p) - b->n);
        b->n += (uint32_t)n + 1;
        is_in_check = has_key(field, "check=") || (is_in_check && !has_key(field, "service="));
        why = strlen(field) == n ? check_key(field, is_in_check) : "a value cannot have %00";
        if (why != NULL)
            return why;
    }
}

const char *registry_text_read(const char *text, size_t n, struct hs_field_buffer *b,
                               struct composition *c, uint32_t *line)
{
    struct lines l = {text, 0, 1};
    *line = 1;
    hs_fields_clear(b);
    if (strlen(text) != n)
        return "the file has NUL bytes, so it is damaged";
    next_line(&l);
    *line = l.number;
    if (*l.p == '\0')
        return NULL;
    if (strncmp(l.p, FORMAT, strlen(FORMAT)) != 0)
        return "the first line must be 'hearsay-services 2'";
    if (!line_is(&l, FORMAT "1") && !line_is(&l, FORMAT "2"))
        return "this version of hearsayd reads only the formats 'hearsay-services 1' and 2";
    next_line(&l);
    struct lines first = l;
    if (read_sections(&l, b, c, false, line) != NULL) {
        hs_fields_clear(b);
        return read_sections(&first, b, c, true, line);
    }
    next_line(&l);
    *line = l.number;
    return *l.p != '\0' ? "text follows the line 'end', which must be the last" : NULL;
}

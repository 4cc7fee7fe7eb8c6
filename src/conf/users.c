/* users.c - who may log in, as `user` lines and ACL SETUSER say it.
 *
 * All users are one text, a line each: the name and its rules as ACL LIST shows them,
 * passwords as hashes. So every copy of a configuration has them, and CONFIG REWRITE
 * writes what is there. Which commands there are is not known here: admin has them, and
 * judges by these rules. */
#include "conf_int.h"

#include <ctype.h>
#include <openssl/sha.h>
#include <string.h>
#include <strings.h>

void hs_conf_hash(const char *p, size_t n, char hex[HS_HASH_LEN])
{
    uint8_t hash[SHA256_DIGEST_LENGTH];
    SHA256((const uint8_t *)p, n, hash);
    hs_hex_encode(hash, sizeof(hash), hex);
    hex[HS_HASH_LEN - 1] = '\0';
}

/* ---- one part of a user's rules: words with a blank between them ---- */

static char *find(char *part, const char *word)
{
    size_t n = strlen(word);
    for (char *p = part; *p != '\0'; p += strcspn(p, " "), p += *p == ' ')
        if (strncmp(p, word, n) == 0 && (p[n] == ' ' || p[n] == '\0'))
            return p;
    return NULL;
}

static void cut(char *part, char *word)
{
    char *end = word + strcspn(word, " ");
    if (*end == ' ')
        end++;
    else if (word > part)
        word--; /* the last one takes the blank before it along */
    memmove(word, end, strlen(end) + 1);
}

static bool drop(char *part, const char *word)
{
    char *p = find(part, word);
    if (p != NULL)
        cut(part, p);
    return p != NULL;
}

static const char syntax[] = "Syntax error";
static const char part_full[] =
    "a user's commands take 16383 characters at most, as do its passwords, key patterns, channels "
    "and selectors: name categories (+@read) instead of commands, or wider patterns";

/* NULL, or why it cannot be: as all that return a text here. */
static const char *append(char part[HS_USER_PART_LEN], const char *word)
{
    size_t used = strlen(part);
    if (strpbrk(word, "\r\n") != NULL)
        return syntax;
    if (used + 1 + strlen(word) >= HS_USER_PART_LEN)
        return part_full;
    snprintf(part + used, HS_USER_PART_LEN - used, "%s%s", used > 0 ? " " : "", word);
    return NULL;
}

static const char *add(char part[HS_USER_PART_LEN], const char *word)
{
    return find(part, word) != NULL ? NULL : append(part, word);
}

static void set(char part[HS_USER_PART_LEN], const char *word)
{
    snprintf(part, HS_USER_PART_LEN, "%s", word);
}

/* ---- rules ---- */

void hs_user_reset(struct hs_user *u)
{
    u->is_on = u->takes_more_keys = false;
    for (int i = 0; i < HS_USER_PARTS; i++)
        u->part[i][0] = '\0';
    set(u->part[HS_USER_COMMANDS], "-@all");
}

/* Words that stand for themselves. False: it is none of them. */
static bool apply_word(struct hs_user *u, const char *word)
{
    char *flags = u->part[HS_USER_FLAGS];
    if (strcasecmp(word, "on") == 0 || strcasecmp(word, "off") == 0) {
        u->is_on = strcasecmp(word, "on") == 0;
    } else if (strcasecmp(word, "nopass") == 0) {
        u->part[HS_USER_PASSWORDS][0] = '\0';
        add(flags, "nopass");
    } else if (strcasecmp(word, "resetpass") == 0) {
        u->part[HS_USER_PASSWORDS][0] = '\0';
        drop(flags, "nopass");
    } else if (strcasecmp(word, "allkeys") == 0 || strcmp(word, "~*") == 0) {
        set(u->part[HS_USER_KEYS], "~*");
    } else if (strcasecmp(word, "resetkeys") == 0) {
        u->part[HS_USER_KEYS][0] = '\0';
    } else if (strcasecmp(word, "allchannels") == 0 || strcmp(word, "&*") == 0) {
        set(u->part[HS_USER_CHANNELS], "&*");
    } else if (strcasecmp(word, "resetchannels") == 0) {
        u->part[HS_USER_CHANNELS][0] = '\0';
    } else if (strcasecmp(word, "allcommands") == 0 || strcasecmp(word, "+@all") == 0) {
        set(u->part[HS_USER_COMMANDS], "+@all");
    } else if (strcasecmp(word, "nocommands") == 0 || strcasecmp(word, "-@all") == 0) {
        set(u->part[HS_USER_COMMANDS], "-@all");
    } else if (strcasecmp(word, "clearselectors") == 0) {
        u->part[HS_USER_SELECTORS][0] = '\0';
    } else if (strcasecmp(word, "reset") == 0) {
        hs_user_reset(u);
    } else {
        return false;
    }
    return true;
}

/* About keys, databases and roles, of which there are none here: kept for who reads the file too.
 */
static const char *apply_data_rule(struct hs_user *u, const char *word)
{
    static const char *const words[] = {"sanitize-payload", "skip-sanitize-payload", "alldbs",
                                        "resetdbs", "resetroles"};
    bool known = strncasecmp(word, "db=", 3) == 0 || strncasecmp(word, "role=", 5) == 0;
    for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++)
        known = known || strcasecmp(word, words[i]) == 0;
    drop(u->part[HS_USER_FLAGS], word); /* the last one counts */
    return known ? append(u->part[HS_USER_FLAGS], word) : syntax;
}

static const char *apply_password(struct hs_user *u, const char *rule)
{
    static const char bad_hash[] = "The password hash must be exactly 64 characters and contain "
                                   "only lowercase hexadecimal characters";
    char word[1 + HS_HASH_LEN] = "#", *passwords = u->part[HS_USER_PASSWORDS];
    bool is_hash = rule[0] == '#' || rule[0] == '!';
    if (is_hash &&
        (strlen(rule) != HS_HASH_LEN || strspn(rule + 1, "0123456789abcdef") != HS_HASH_LEN - 1))
        return bad_hash;
    if (is_hash)
        memcpy(word + 1, rule + 1, HS_HASH_LEN);
    else
        hs_conf_hash(rule + 1, strlen(rule + 1), word + 1);
    if (rule[0] == '<' || rule[0] == '!')
        return drop(passwords, word)
                   ? NULL
                   : "The password you are trying to remove from the user does not exist";
    drop(u->part[HS_USER_FLAGS], "nopass");
    return add(passwords, word);
}

/* %R~x and %W~x are patterns of keys to read or write; %RW~x is ~x. */
static const char *apply_pattern(struct hs_user *u, const char *rule)
{
    bool is_channel = rule[0] == '&';
    char *part = u->part[is_channel ? HS_USER_CHANNELS : HS_USER_KEYS];
    size_t for_n = rule[0] == '%' ? strspn(rule + 1, "RWrw") : 0;
    if (strpbrk(rule, " \t\r\n") != NULL)
        return syntax;
    if (rule[0] == '%' && (for_n == 0 || for_n > 2 || rule[1 + for_n] != '~'))
        return syntax;
    if (!is_channel && u->takes_more_keys && strcmp(part, "~*") == 0)
        return NULL;
    if (strcmp(part, is_channel ? "&*" : "~*") == 0)
        return is_channel
                   ? "Adding a pattern after the * pattern (or the 'allchannels' flag) is not "
                     "valid "
                     "and does not have any effect. Try 'resetchannels' to start with an empty "
                     "list of channels"
                   : "Adding a pattern after the * pattern (or the 'allkeys' flag) is not valid "
                     "and does not have any effect. Try 'resetkeys' to start with an empty list "
                     "of patterns";
    if (for_n == 2 && strcmp(rule + 3, "~*") == 0) {
        set(part, "~*");
        u->takes_more_keys = true;
    }
    return add(part, rule + (for_n == 2 ? 3 : 0));
}

/* The new rule takes the place of older ones for the same command, its subcommands included. */
static const char *apply_command(struct hs_user *u, const char *rule)
{
    char word[HS_USER_PART_LEN], *commands = u->part[HS_USER_COMMANDS];
    size_t n = strlen(rule);
    if (n == 1 || strpbrk(rule, " \t\r\n") != NULL)
        return syntax;
    for (size_t i = 0; i <= n; i++)
        word[i] = (char)tolower((unsigned char)rule[i]);
    for (char *p = commands + strcspn(commands, " "); *p == ' ';)
        if (strncmp(p + 2, word + 1, n - 1) == 0 && strchr(" |", p[1 + n]) != NULL)
            cut(commands, p + 1);
        else
            p += 1 + strcspn(p + 1, " ");
    return add(commands, word);
}

static bool is_whole(const struct hs_user *u)
{
    const char *part = u->part[HS_USER_SELECTORS];
    return part[0] == '\0' || part[strlen(part) - 1] == ')';
}

const char *hs_user_rule(struct hs_user *u, const char *rule, size_t n)
{
    char text[HS_USER_PART_LEN];
    if (n == 0 || memchr(rule, '\0', n) != NULL)
        return syntax;
    if (n >= sizeof(text))
        return part_full;
    memcpy(text, rule, n);
    text[n] = '\0';
    /* "(+get ~x)" allows more on some keys: kept as it is, word by word. */
    if (text[0] == '(' || !is_whole(u))
        return append(u->part[HS_USER_SELECTORS], text);
    if (apply_word(u, text))
        return NULL;
    if (strchr("><#!", text[0]) != NULL)
        return apply_password(u, text);
    if (strchr("~%&", text[0]) != NULL)
        return apply_pattern(u, text);
    if (strchr("+-", text[0]) != NULL)
        return apply_command(u, text);
    return apply_data_rule(u, text);
}

/* ---- all users ---- */

/* As strcspn(), but AddressSanitizer does not read the lines of all later users for each call. */
static size_t len_before(const char *p, char end)
{
    size_t n = 0;
    while (p[n] != end && p[n] != '\0')
        n++;
    return n;
}

static size_t line_len(const char *line)
{
    return len_before(line, '\n') + 1;
}

const char *conf_next_user(const char *line)
{
    return line + line_len(line);
}

/* Where the line of a user begins, or the end of all. */
static char *find_line(char *users, const char *name, size_t n)
{
    while (*users != '\0' && (len_before(users, ' ') != n || memcmp(users, name, n) != 0))
        users += line_len(users);
    return users;
}

const char *hs_conf_user(const struct hs_conf *c, const char *name, size_t n)
{
    const char *line = find_line((char *)c->users, name, n);
    return *line == '\0' ? NULL : line + n + 1;
}

bool conf_has_user(const struct hs_conf *c, const char *line)
{
    size_t name_n = len_before(line, ' ');
    const char *rules = hs_conf_user(c, line, name_n);
    return rules != NULL && strncmp(rules - name_n - 1, line, line_len(line)) == 0;
}

static bool apply_all(struct hs_user *u, const char *rules)
{
    hs_user_reset(u);
    for (size_t n; *rules != '\n' && *rules != '\0'; rules += n + (rules[n] == ' ')) {
        n = strcspn(rules, " \n");
        if (hs_user_rule(u, rules, n) != NULL)
            return false;
    }
    return true;
}

/* Too large for a stack. */
struct user_text {
    char text[HS_USER_LEN], again[HS_USER_LEN];
    struct hs_user parsed;
};

/* Only such a text is kept: a rule with blanks may mean something else word by word. */
static bool reads_back(struct user_text *t)
{
    if (!apply_all(&t->parsed, t->text))
        return false;
    hs_user_text(&t->parsed, t->again);
    return strcmp(t->again, t->text) == 0;
}

static bool is_default(const char *name, size_t n)
{
    return n == 7 && memcmp(name, "default", 7) == 0;
}

bool hs_user_get(const struct hs_conf *c, const char *name, size_t n, struct hs_user *u)
{
    const char *rules = hs_conf_user(c, name, n);
    bool ok = apply_all(u, rules != NULL         ? rules
                           : is_default(name, n) ? "on nopass ~* &* +@all"
                                                 : "");
    HS_ASSERT(ok);
    if (rules == NULL && is_default(name, n))
        hs_user_password(u, c->requirepass);
    return rules != NULL || is_default(name, n);
}

void hs_user_password(struct hs_user *u, const char *password)
{
    char rule[HS_USER_PART_LEN];
    snprintf(rule, sizeof(rule), ">%s", password);
    apply_word(u, password[0] == '\0' ? "nopass" : "resetpass");
    if (password[0] != '\0')
        apply_password(u, rule);
}

size_t hs_user_text(const struct hs_user *u, char text[HS_USER_LEN])
{
    struct hs_buffer out = hs_buffer_fixed(text, HS_USER_LEN);
    hs_buffer_puts(&out, u->is_on ? "on" : "off");
    for (int i = 0; i < HS_USER_PARTS; i++) {
        if (i == HS_USER_CHANNELS && strcmp(u->part[i], "&*") != 0)
            hs_buffer_printf(&out, " resetchannels");
        if (u->part[i][0] != '\0')
            hs_buffer_printf(&out, " %s", u->part[i]);
    }
    return out.n;
}

void hs_user_drop(struct hs_conf *c, const char *name, size_t n)
{
    char *line = find_line(c->users, name, n);
    char *next = line + (*line == '\0' ? 0 : line_len(line));
    memmove(line, next, strlen(next) + 1);
}

static uint32_t users_n(const struct hs_conf *c)
{
    uint32_t n = 0;
    for (const char *p = c->users; *p != '\0'; p += line_len(p))
        n++;
    return n;
}

static const char *put(struct hs_conf *c, const char *name, size_t n, const struct hs_user *u,
                       struct user_text *t)
{
    char *line = find_line(c->users, name, n);
    size_t old_n = *line == '\0' ? 0 : line_len(line);
    size_t new_n = n + 1 + hs_user_text(u, t->text) + 1;
    for (size_t i = 0; i < n; i++)
        if (isspace((unsigned char)name[i]) || name[i] == '\0')
            return "Usernames can't contain spaces or null characters";
    if (n == 0 || n >= HS_USER_NAME_LEN)
        return "a user name must have 1 to 127 characters";
    if (!is_whole(u))
        return "Unmatched parenthesis in acl selector";
    if (!reads_back(t))
        return syntax;
    if (old_n == 0 && users_n(c) == HS_USERS_MAX)
        return "there is room for 1024 users: delete one first (ACL DELUSER, or its 'user' line)";
    if (strlen(c->users) - old_n + new_n >= HS_USERS_LEN)
        return "the names and rules of all users take 131071 characters at most: name categories "
               "(+@read) instead of commands, or delete a user";
    memmove(line + new_n, line + old_n, strlen(line + old_n) + 1);
    memcpy(line, name, n);
    line[n] = ' ';
    memcpy(line + n + 1, t->text, new_n - n - 2);
    line[new_n - 1] = '\n';
    return NULL;
}

const char *hs_user_put(struct hs_conf *c, const char *name, size_t n, const struct hs_user *u)
{
    struct user_text *t = hs_alloc_raw(sizeof(*t));
    const char *why = t != NULL ? put(c, name, n, u, t) : "out of memory";
    hs_free(t);
    return why;
}

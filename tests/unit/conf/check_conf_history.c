/* Random edits, reloads, commands, rewrites and restarts, against a model of the logins.
 *
 * Each login has one password, or none. No password is used twice, so a login that the model does
 * not expect is a revoked one that has returned. A password belongs to the first file that has it.
 * HS_SEEDS sets the number of seeds. A failure prints its seed and its steps.
 */
/* test: group=compute jobs=quick,asan */
#include "conf_node.h"

#include <stdio.h>
#include <stdlib.h>

enum { SEEDS = 25, STEPS = 40, LOGINS = 3, NONE = 0 };
enum place { MAIN, INCLUDED, ACL, PLACES, NOWHERE = PLACES };

static const char *const files[PLACES] = {"main.conf", "other.conf", "users.acl"};
static const char *const names[LOGINS] = {"default", "ann", "bob"}; /* default: by requirepass */

/* Passwords are numbers from 1 on. */
struct login {
    int running;
    int on_disk, read; /* what a start would give; the same at the last reading */
    bool had_off_line; /* from a rewrite; to the model, such a line is no line */
};

static struct {
    struct login logins[LOGINS];
    int passwords_n, owners[STEPS + 1];
    enum place homes[STEPS + 1];
    int bind, running_bind; /* an edit of `bind` waits for a restart, and holds up all logins */
    uint64_t random;
    char steps[4096];
    struct hs_buffer log;
} m;

#define EXPECT(condition) \
    do { \
        if (!(condition)) \
            ck_abort_msg("%s after %s(%s)", #condition, m.steps, node_why); \
    } while (0)

static int draw(int n)
{
    m.random = m.random * 6364136223846793005U + 1442695040888963407U;
    return (int)((m.random >> 33) % (uint64_t)n);
}

static const char *password(int number)
{
    static char text[32];
    snprintf(text, sizeof(text), "secret-%d-", number);
    return text;
}

static int new_password(int login, enum place home)
{
    m.owners[++m.passwords_n] = login;
    m.homes[m.passwords_n] = home;
    return m.passwords_n;
}

/* ---- the operator's edits ---- */

static bool has_line(enum place at, const char *start)
{
    return strstr(node_file(files[at]), start) != NULL;
}

/* Removes the lines that begin with `start`, and appends `line`. */
static void edit(enum place at, const char *start, const char *line)
{
    char text[8192];
    struct hs_buffer out = hs_buffer_fixed(text, sizeof(text));
    for (const char *p = node_file(files[at]); *p != '\0'; p += strcspn(p, "\n") + 1)
        if (strncmp(p, start, strlen(start)) != 0)
            hs_buffer_put(&out, p, strcspn(p, "\n") + 1);
    hs_buffer_puts(&out, line);
    file(files[at], text);
}

/* Leaves the login's only line in that file. The deletion of an `off` line alone is an edit that
 * the model cannot express, so the operator omits it. */
static void write_login(int i, enum place to, int number)
{
    char start[32] = "requirepass ", line[128];
    if (i != 0)
        snprintf(start, sizeof(start), "user %s ", names[i]);
    struct login *l = &m.logins[i];
    snprintf(line, sizeof(line), "%soff", start);
    l->had_off_line = l->had_off_line || has_line(MAIN, line);
    if (number == NONE && l->read == NONE && l->had_off_line)
        return;
    if (l->on_disk != l->read) /* the node has never seen that password in a file */
        m.homes[l->on_disk] = NOWHERE;
    snprintf(line, sizeof(line), "%s%s%s\n", start, i != 0 ? "on >" : "", password(number));
    for (enum place at = MAIN; at < PLACES; at++)
        edit(at, start, at == to && number != NONE ? line : "");
    l->on_disk = number;
    m.homes[number] = to;
}

static enum place draw_place(int i)
{
    return (enum place)draw(i == 0 ? ACL : PLACES);
}

static void edit_password(int i)
{
    write_login(i, draw_place(i), new_password(i, NOWHERE));
}

static void delete_line(int i)
{
    write_login(i, NOWHERE, NONE);
}

static void move_line(int i)
{
    write_login(i, draw_place(i), m.logins[i].on_disk);
}

/* As the error of a rewrite advises. */
static void write_running_password(int i)
{
    write_login(i, draw_place(i), m.logins[i].running);
}

static void edit_bind(int i)
{
    m.bind = i == 0 ? 2 : 1;
    edit(MAIN, "bind ", m.bind == 2 ? "bind 127.0.0.2\n" : "bind 127.0.0.1\n");
}

/* ---- the node ---- */

static void set_password(int i)
{
    char rules[64];
    int number = m.logins[i].running = new_password(i, NOWHERE);
    snprintf(rules, sizeof(rules), "reset on >%s", password(number));
    if (i == 0)
        node_set("requirepass", password(number));
    else
        node_set_user(names[i], rules);
}

static void delete_login(int i)
{
    m.logins[i].running = NONE;
    if (i == 0)
        node_set("requirepass", "");
    else
        hs_user_drop(&conf, names[i], strlen(names[i]));
}

static void reload(int unused)
{
    (void)unused;
    EXPECT(node_reload());
    bool keeps_password = !has_line(MAIN, "requirepass ") && !has_line(INCLUDED, "requirepass ");
    for (struct login *l = m.logins; l < m.logins + LOGINS; l++) {
        bool waits = m.bind != m.running_bind || (l == m.logins && keeps_password);
        if (l->on_disk != l->read && !waits)
            l->running = l->on_disk;
        if (l->on_disk == l->running)
            l->read = l->on_disk;
    }
}

static bool is_unsaved(const struct login *l)
{
    return l->running != l->read && l->running != l->on_disk;
}

static bool can_save(const struct login *l)
{
    bool is_private = l->on_disk != NONE && m.homes[l->on_disk] != MAIN;
    return l->on_disk == l->read && (l->running == NONE || !is_private);
}

static void rewrite(int unused)
{
    (void)unused;
    char before[8192];
    bool succeeds = true;
    snprintf(before, sizeof(before), "%s", node_file(files[MAIN]));
    for (struct login *l = m.logins; l < m.logins + LOGINS; l++)
        succeeds = succeeds && (!is_unsaved(l) || can_save(l));
    EXPECT(node_rewrite() == succeeds);
    EXPECT(succeeds || strcmp(before, node_file(files[MAIN])) == 0);
    for (struct login *l = m.logins; succeeds && l < m.logins + LOGINS; l++) {
        if (is_unsaved(l))
            l->on_disk = l->running;
        if (l->on_disk == l->running)
            l->read = l->on_disk;
    }
}

static void restart(int unused)
{
    (void)unused;
    EXPECT(node_start(NULL, NULL));
    EXPECT(strcmp(conf.bind[0], m.bind == 2 ? "127.0.0.2" : "127.0.0.1") == 0);
    m.running_bind = m.bind;
    for (struct login *l = m.logins; l < m.logins + LOGINS; l++)
        l->running = l->read = l->on_disk;
}

/* ---- the properties ---- */

static void check_logins(void)
{
    for (int number = 1; number <= m.passwords_n; number++) {
        int i = m.owners[number], running = m.logins[i].running;
        bool is_open = i == 0 && running == NONE;
        EXPECT(node_admits(names[i], password(number)) == (running == number || is_open));
    }
}

static void check_homes(void)
{
    char hash[HS_HASH_LEN];
    const char *text = node_file(files[MAIN]);
    for (int number = 1; number <= m.passwords_n; number++) {
        hs_conf_hash(password(number), strlen(password(number)), hash);
        if (strstr(text, password(number)) == NULL && strstr(text, hash) == NULL)
            continue;
        EXPECT(m.homes[number] == MAIN || m.homes[number] == NOWHERE);
        m.homes[number] = MAIN;
    }
}

static void run(int seed)
{
#define STEP(name) \
    { \
#name, name \
    }
    static const struct {
        const char *name;
        void (*take)(int login);
    } steps[] = {STEP(edit_password), STEP(edit_password), STEP(delete_line),
                 STEP(move_line),     STEP(edit_bind),     STEP(write_running_password),
                 STEP(set_password),  STEP(delete_login),  STEP(reload),
                 STEP(reload),        STEP(rewrite),       STEP(rewrite),
                 STEP(restart)};
    char text[256];
    memset(&m, 0, sizeof(m));
    m.random = (uint64_t)seed;
    m.log = hs_buffer_fixed(m.steps, sizeof(m.steps));
    hs_buffer_printf(&m.log, "seed %d: ", seed);
    snprintf(text, sizeof(text), "include %s/other.conf\naclfile %s/users.acl\n", dir, dir);
    for (enum place at = MAIN; at < PLACES; at++)
        file(files[at], at == MAIN ? text : "");
    edit_bind(1);
    restart(0);
    for (int i = 0; i < STEPS; i++) {
        int step = draw((int)(sizeof(steps) / sizeof(steps[0]))), login = draw(LOGINS);
        hs_buffer_printf(&m.log, "%s %s, ", steps[step].name, names[login]);
        steps[step].take(login);
        check_logins();
        check_homes();
    }
    restart(0);
    check_logins();
}

static int seeds_n(void)
{
    const char *seeds = getenv("HS_SEEDS");
    return seeds != NULL ? (int)strtol(seeds, NULL, 10) : SEEDS;
}

TEST(no_revoked_login_returns_and_no_secret_moves, .loops = seeds_n())
{
    run(_i);
}

FIXTURE(.setup = conf_files_setup, .teardown = conf_files_teardown);

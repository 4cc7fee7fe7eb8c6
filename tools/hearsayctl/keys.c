/* keys.c - the keygen and keys commands. */
#include "membership.h"
#include "standing.h"

#include "hearsay/keyring.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { KEY_ID_LEN = 16 };

struct key {
    char id[KEY_ID_LEN];
    uint32_t held_n, first_n; /* members that have the key; members that connect with it */
};

struct survey {
    struct hs_reply members;
    const char *except; /* or NULL */
    struct standing standing;
    struct key *keys;
    uint32_t keys_n, members_n;
    struct key expected[HS_KEYS_MAX];
    uint32_t expected_n; /* 0 without --expect */
};

/* The shell creates the file of `keygen > FILE` by the umask, which usually lets everybody read it.
 * A mode that excludes other users is the owner's choice, and so is a foreign group. */
static void protect_output(void)
{
    struct stat st;
    if (fstat(STDOUT_FILENO, &st) != 0 || !S_ISREG(st.st_mode) || (st.st_mode & S_IRWXO) == 0)
        return;
    if (fchmod(STDOUT_FILENO, st.st_mode & (S_IRWXU | (st.st_gid != getegid() ? S_IRGRP : 0))) != 0)
        die(EXIT_CANNOT_ASK,
            "other users can read the output file, and its mode cannot be changed: %s. Write the "
            "key to a file of your own",
            strerror(errno));
}

enum exit_status run_keygen(const struct options *o)
{
    char text[HS_KEY_TEXT_LEN];
    (void)o;
    protect_output();
    if (!hs_key_generate(text))
        die(EXIT_CANNOT_ASK, "OpenSSL cannot generate a key");
    if (!output_is_json()) {
        say_line(PLAIN, "%s", text);
        return EXIT_OK;
    }
    json_open(NULL, '{');
    json_bool("ok", true);
    json_string("key", text);
    json_close('}');
    return EXIT_OK;
}

static bool is_excepted(const struct survey *s, struct hs_reply member)
{
    static const char *const fields[] = {"name", "address", "ip", "id"};
    for (size_t i = 0; s->except != NULL && i < sizeof(fields) / sizeof(fields[0]); i++) {
        struct hs_reply value = reply_field(member, fields[i]);
        if (value.n > 0 && hs_reply_equals(&value, s->except))
            return true;
    }
    return false;
}

/* Failed members count, because a member behind a partition needs a common key to return. */
static bool next_member(const struct survey *s, struct hs_reply *members, struct hs_reply *member)
{
    while (hs_reply_shift(members, member)) {
        struct hs_reply state = reply_field(*member, "state");
        if (!hs_reply_equals(&state, "left") && !is_excepted(s, *member))
            return true;
    }
    return false;
}

static void count_keys(struct survey *s)
{
    s->keys = allocate((size_t)s->members.number * HS_KEYS_MAX, sizeof(*s->keys));
    s->keys_n = s->members_n = 0;
    for (struct hs_reply rest = s->members, member; next_member(s, &rest, &member);) {
        struct hs_reply ids = reply_field(member, "keys"), id;
        uint32_t n = 1 + (uint32_t)reply_field(member, "same-keys").number;
        s->members_n += n;
        for (uint32_t i = 0; i < HS_KEYS_MAX && hs_reply_shift(&ids, &id); i++) {
            struct key *key = s->keys;
            while (key < s->keys + s->keys_n && !hs_reply_equals(&id, key->id))
                key++;
            s->keys_n += key == s->keys + s->keys_n;
            reply_copy(&id, key->id, sizeof(key->id));
            key->held_n += n;
            key->first_n += i == 0 ? n : 0;
        }
    }
}

/* The position of the key in the member's file, or -1. */
static int position_of(struct hs_reply member, const struct key *key)
{
    struct hs_reply ids = reply_field(member, "keys"), id;
    for (int i = 0; hs_reply_shift(&ids, &id); i++)
        if (hs_reply_equals(&id, key->id))
            return i;
    return -1;
}

/* Whether the member of --except has the key, and the asked node has already dropped that key. */
static bool is_being_revoked(const struct survey *s, const struct key *key)
{
    struct hs_reply rest = s->members, member;
    if (!hs_reply_shift(&rest, &member) || position_of(member, key) >= 0)
        return false;
    while (hs_reply_shift(&rest, &member))
        if (is_excepted(s, member))
            return position_of(member, key) >= 0;
    return false;
}

/* Whether the key remains only on members that lack the asked node's key, or are down. Advice to
 * install such a key would admit an excluded host again. */
static bool is_revoked(const struct survey *s, const struct key *key)
{
    for (struct hs_reply rest = s->members, member; next_member(s, &rest, &member);) {
        struct hs_reply state = reply_field(member, "state");
        if (position_of(member, key) >= 0 && position_of(member, s->keys) >= 0 &&
            (key == s->keys || hs_reply_equals(&state, "ok")))
            return is_being_revoked(s, key);
    }
    return true;
}

static void print_holders(const struct survey *s, const struct key *key)
{
    for (struct hs_reply rest = s->members, member; next_member(s, &rest, &member);) {
        struct hs_reply name = reply_field(member, "name"), state = reply_field(member, "state");
        struct hs_reply address = reply_field(member, "address");
        if (position_of(member, key) >= 0)
            say_line(YELLOW,
                     "%.*s%s%.*s (%.*s) has the key %s, which this node refuses: update its key "
                     "file, or forget the member",
                     REPLY_TEXT(name), name.n > 0 ? " " : "", REPLY_TEXT(address),
                     REPLY_TEXT(state), key->id);
    }
}

/* Whether the member of --except shares a key with another member. */
static bool excepted_has_key(const struct survey *s)
{
    for (struct hs_reply rest = s->members, member; hs_reply_shift(&rest, &member);)
        for (uint32_t i = 0; i < s->keys_n; i++)
            if (is_excepted(s, member) && position_of(member, &s->keys[i]) >= 0)
                return true;
    return false;
}

/* A second match would be locked out unnoticed. The asked node is the first member. */
static void check_exception(const struct survey *s)
{
    uint32_t matches_n = 0, i = 0;
    for (struct hs_reply rest = s->members, member; hs_reply_shift(&rest, &member); i++) {
        matches_n += is_excepted(s, member);
        if (i == 0 && matches_n > 0)
            die(EXIT_CANNOT_ASK, "--except matches the asked node. Ask a member that stays.");
    }
    if (matches_n != 1)
        die(EXIT_CANNOT_ASK,
            "--except '%s' matches %u members. Give one member's name, address or ID.", s->except,
            matches_n);
}

/* The first key of the survey is the key with which the asked node connects. */
static void print_differences(const struct survey *s, const struct key *key)
{
    for (struct hs_reply rest = s->members, member; next_member(s, &rest, &member);) {
        struct hs_reply name = reply_field(member, "name"), state = reply_field(member, "state");
        struct hs_reply address = reply_field(member, "address");
        int position = position_of(member, key);
        if (output_is_json() && position < 0)
            json_text(NULL, address.text, address.n);
        else if (!output_is_json() && (position < 0 || (position > 0 && key == s->keys)))
            say_line(YELLOW, "%.*s%s%.*s (%.*s) %s the key %s", REPLY_TEXT(name),
                     name.n > 0 ? " " : "", REPLY_TEXT(address), REPLY_TEXT(state),
                     position < 0 ? "lacks" : "does not connect with", key->id);
    }
}

/* A stopped member reads its key file when it starts, so its last known keys prove nothing. */
static void print_stopped(const struct survey *s)
{
    for (struct hs_reply rest = s->members, member; hs_reply_shift(&rest, &member);) {
        struct hs_reply name = reply_field(member, "name"), state = reply_field(member, "state");
        struct hs_reply address = reply_field(member, "address");
        if (!hs_reply_equals(&state, "left") || is_excepted(s, member))
            continue;
        if (output_is_json())
            json_text(NULL, address.text, address.n);
        else
            say_line(YELLOW,
                     "%.*s%s%.*s (left) is not checked: update its key file before it returns",
                     REPLY_TEXT(name), name.n > 0 ? " " : "", REPLY_TEXT(address));
    }
}

static void read_expected(struct survey *s, const char *path)
{
    struct hs_key_ids ids = key_ids_read(path);
    for (; s->expected_n < HS_KEYS_MAX && ids.v[s->expected_n] != 0; s->expected_n++)
        snprintf(s->expected[s->expected_n].id, KEY_ID_LEN, "%08x", ids.v[s->expected_n]);
}

static bool has_expected_keys(const struct survey *s, struct hs_reply member)
{
    for (uint32_t i = 1; i < s->expected_n; i++)
        if (position_of(member, &s->expected[i]) < 0)
            return false;
    return position_of(member, s->expected) == 0 &&
           reply_field(member, "keys").number == s->expected_n;
}

static uint32_t count_differing(const struct survey *s)
{
    uint32_t n = 0;
    for (struct hs_reply rest = s->members, member; next_member(s, &rest, &member);)
        n += !has_expected_keys(s, member);
    return n;
}

static void print_expected_json(const struct survey *s)
{
    json_open("expected", '[');
    for (uint32_t i = 0; i < s->expected_n; i++)
        json_string(NULL, s->expected[i].id);
    json_close(']');
    json_open("differing", '[');
    for (struct hs_reply rest = s->members, member; next_member(s, &rest, &member);) {
        struct hs_reply address = reply_field(member, "address");
        if (!has_expected_keys(s, member))
            json_text(NULL, address.text, address.n);
    }
    json_close(']');
}

static void print_expected(const struct survey *s)
{
    uint32_t differing_n = count_differing(s);
    for (struct hs_reply rest = s->members, member; next_member(s, &rest, &member);) {
        struct hs_reply address = reply_field(member, "address"),
                        state = reply_field(member, "state");
        if (!has_expected_keys(s, member))
            say_line(YELLOW, "%.*s (%.*s) has other keys", REPLY_TEXT(address), REPLY_TEXT(state));
    }
    say(differing_n == 0 ? GREEN : YELLOW,
        "%u of %u members have loaded the expected keys:", s->members_n - differing_n,
        s->members_n);
    for (uint32_t i = 0; i < s->expected_n; i++)
        say(PLAIN, " %s", s->expected[i].id);
    say_end();
}

static void print_json(const struct survey *s, bool agree)
{
    json_open(NULL, '{');
    json_bool("ok", agree);
    json_number("members", s->members_n);
    json_open("keys", '[');
    for (const struct key *key = s->keys; key < s->keys + s->keys_n; key++) {
        json_open(NULL, '{');
        json_string("id", key->id);
        json_number("installed", key->held_n);
        json_number("first", key->first_n);
        json_open("lacking", '[');
        print_differences(s, key);
        json_close(']');
        json_bool("revoked", is_revoked(s, key));
        json_close('}');
    }
    json_close(']');
    json_open("unchecked", '[');
    print_stopped(s);
    json_close(']');
    json_bool("complete", s->standing.has_list);
    if (s->except != NULL)
        json_bool("excepted_has_key", excepted_has_key(s));
    if (s->expected_n > 0)
        print_expected_json(s);
    json_close('}');
}

static void print_table(const struct survey *s)
{
    struct table t;
    table_init(&t, WORDS("KEY", "INSTALLED", "FIRST"));
    for (const struct key *key = s->keys; key < s->keys + s->keys_n; key++) {
        table_add(&t, PLAIN, "%s", key->id);
        table_add(&t, key->held_n == s->members_n ? GREEN : YELLOW, "%u of %u", key->held_n,
                  s->members_n);
        table_add(&t, PLAIN, "%u of %u", key->first_n, s->members_n);
    }
    table_print(&t);
    for (const struct key *key = s->keys; key < s->keys + s->keys_n; key++)
        if (is_revoked(s, key))
            print_holders(s, key);
        else if (s->expected_n == 0)
            print_differences(s, key);
    print_stopped(s);
    if (s->except != NULL)
        say_line(PLAIN, "%s %s", s->except,
                 excepted_has_key(s) ? "still has an accepted key" : "has no accepted key");
    if (s->expected_n > 0)
        print_expected(s);
}

/* With `is_brief`, the asked node stands for all members that have its keys. */
static void fetch(struct survey *s, struct server *server, bool is_brief)
{
    const char *const words[] = {"HEARSAY", "MEMBERS", "OTHERKEYS"};
    s->members = server_try(server, words, is_brief ? 3 : 2);
    server_require_success(server, &s->members);
    if (s->members.type != HS_REPLY_ARRAY || s->members.number > UINT16_MAX)
        die(EXIT_CANNOT_ASK, "%s sent a malformed reply to HEARSAY MEMBERS", server->address);
    standing_update(&s->standing, s->members);
    if (s->except != NULL)
        check_exception(s);
    free(s->keys);
    count_keys(s);
}

/* Whether the output may have to name the members that the asked node stands for. */
static bool needs_all_members(const struct survey *s)
{
    struct hs_reply rest = s->members, own;
    return hs_reply_shift(&rest, &own) && reply_field(own, "same-keys").number > 0 &&
           (reply_field(own, "keys").number != s->keys_n ||
            (s->expected_n > 0 && !has_expected_keys(s, own)));
}

/* A node that has excluded its only peer is isolated, but its list is still the whole fleet. */
static bool covers_fleet(const struct survey *s)
{
    return standing_is_sound(&s->standing) ||
           (s->standing.has_list && s->except != NULL && s->members_n == 1);
}

enum exit_status run_keys(const struct options *o)
{
    struct server server;
    struct survey s = {.except = o->except};
    if (o->expect != NULL)
        read_expected(&s, o->expect);
    server_open(&server, o, NULL, 0);
    s.standing = standing_ask(&server);
    fetch(&s, &server, s.except == NULL);
    if (needs_all_members(&s))
        fetch(&s, &server, false);
    if (s.keys_n == 0)
        die(EXIT_REFUSED, "%s has no cluster-key-file, or has left its fleet", server.address);
    bool agree = covers_fleet(&s) && s.keys[0].first_n == s.members_n;
    for (uint32_t i = 0; i < s.keys_n; i++)
        agree = agree && s.keys[i].held_n == s.members_n;
    agree = agree && (o->expect == NULL || count_differing(&s) == 0);
    if (output_is_json())
        print_json(&s, agree);
    else
        print_table(&s);
    standing_warn(&s.standing, &server);
    free(s.keys);
    server_close(&server);
    return agree ? EXIT_OK : EXIT_REFUSED;
}

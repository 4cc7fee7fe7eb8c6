/* Certificates and keys: what their files may hold, and what becomes of sessions when there are
 * new ones. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "tls_ends.h"

static const struct {
    const char *cert, *key, *ca, *pass, *protocols, *ciphers, *suites, *why;
} files[] = {
    {"node.crt", "node.key", "ca.crt", "", "", "", "", NULL},
    {"locked.crt", "locked.key", "ca.crt", "sesame", "TLSv1.2", "HIGH", "", NULL},
    {"none.crt", "node.key", "ca.crt", "", "", "", "", "none.crt': No such file or directory"},
    {"node.crt", "none.key", "ca.crt", "", "", "", "", "none.key': No such file or directory"},
    {"node.crt", "two.key", "ca.crt", "", "", "", "", "two.key': key values mismatch"},
    {"node.key", "node.key", "ca.crt", "", "", "", "",
     "node.key': no start line: it has no such -----BEGIN line, or is not saved as UTF-8"},
    /* "bad decrypt", or once in 256 keys what OpenSSL makes of the garbage */
    {"locked.crt", "locked.key", "ca.crt", "wrong", "", "", "", "locked.key': "},
    {"locked.crt", "locked.key", "ca.crt", "", "", "", "", "locked.key': "},
    {"node.crt", "node.key", "none.crt", "", "", "", "", "none.crt': No such file or directory"},
    {"node.crt", "node.key", "node.key", "", "", "", "", "tls-ca-cert-file"},
    {"node.crt", "node.key", "", "", "", "", "", "either tls-ca-cert-file or tls-ca-cert-dir"},
    {"", "node.key", "ca.crt", "", "", "", "", "tls-cert-file is not set"},
    {"node.crt", "", "ca.crt", "", "", "", "", "tls-key-file is not set"},
    {"node.crt", "node.key", "ca.crt", "", "TLSv9", "", "", "Invalid tls-protocols specified."},
    {"node.crt", "node.key", "ca.crt", "", "", "NOSUCH", "", "tls-ciphers 'NOSUCH'"},
    {"node.crt", "node.key", "ca.crt", "", "", "", "NOSUCH", "tls-ciphersuites 'NOSUCH'"},
};

static void set_file(char *to, const char *file)
{
    to[0] = '\0';
    if (file[0] != '\0')
        path_to(to, file);
}

TEST(files_are_checked_as_a_whole_and_the_wrong_one_is_named, .loops = ROWS(files))
{
    set_file(conf.tls_cert_file, files[_i].cert);
    set_file(conf.tls_key_file, files[_i].key);
    set_file(conf.tls_ca_cert_file, files[_i].ca);
    snprintf(conf.tls_key_file_pass, sizeof(conf.tls_key_file_pass), "%s", files[_i].pass);
    snprintf(conf.tls_protocols, sizeof(conf.tls_protocols), "%s", files[_i].protocols);
    snprintf(conf.tls_ciphers, sizeof(conf.tls_ciphers), "%s", files[_i].ciphers);
    snprintf(conf.tls_ciphersuites, sizeof(conf.tls_ciphersuites), "%s", files[_i].suites);
    struct hs_tls_keys *k = hs_tls_load(&conf, why, sizeof(why));
    ck_assert_msg((k != NULL) == (files[_i].why == NULL), "'%s'", why);
    if (files[_i].why != NULL)
        ck_assert_msg(strstr(why, files[_i].why) != NULL, "'%s'", why);
    hs_tls_keys_free(k);
    ck_assert_uint_eq(ERR_peek_error(), 0);
}

static bool is_served_by(const char *name)
{
    open_ends(tls, tls);
    shake_well();
    bool is = hs_tls_peer_is(a.s, name, strlen(name));
    close_ends();
    return is;
}

TEST(keys_outside_their_dates_load_but_replace_no_valid_keys, .loops = 2)
{
    struct hs_conf next = conf;
    use(&next, _i == 0 ? "expired" : "future");
    struct hs_tls_keys *k = hs_tls_load(&next, why, sizeof(why));
    ck_assert_ptr_nonnull(strstr(hs_tls_keys_date_fault(k), _i == 0
                                                                ? "has expired: it was valid until "
                                                                : "is not valid yet"));
    ck_assert(!hs_tls_adopt(tls, k) && hs_tls_active_dates(tls).has_waiting);
    ck_assert(is_served_by("node"));
    use(&next, "two");
    ck_assert(hs_tls_adopt(tls, hs_tls_load(&next, why, sizeof(why))));
    ck_assert(!hs_tls_active_dates(tls).has_waiting && is_served_by("two"));
}

TEST(new_keys_are_for_new_sessions_and_old_sessions_go_on)
{
    open_ends(tls, tls);
    shake_well();
    struct hs_conf next = conf;
    use(&next, "two");
    hs_tls_adopt(tls, hs_tls_load(&next, why, sizeof(why)));
    ck_assert(hs_tls_write(a.s, (const uint8_t *)"still", 5));
    run(4096);
    ck_assert_uint_eq(b.got_n, 5);
    close_ends();
    ck_assert(is_served_by("two"));
}

TEST(a_reload_reads_the_same_files_and_gives_way_to_newer_keys)
{
    struct hs_tls_keys *slow = hs_tls_load_again(tls, why, sizeof(why));
    struct hs_conf next = conf;
    use(&next, "two");
    hs_tls_adopt(tls, hs_tls_load(&next, why, sizeof(why)));
    hs_tls_adopt(tls, slow);
    ck_assert(is_served_by("two"));
    ck_assert_int_eq(truncate(next.tls_cert_file, 100), 0);
    ck_assert_ptr_null(hs_tls_load_again(tls, why, sizeof(why)));
    ck_assert_msg(strstr(why, "two.crt") != NULL, "%s", why);
    ck_assert(is_served_by("two"));
}

FIXTURE(.setup = setup, .teardown = teardown, .timeout_s = 120);

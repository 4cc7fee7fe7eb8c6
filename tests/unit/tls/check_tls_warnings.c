/* Files that load, and will be regretted. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "tls_ends.h"

#include <sys/stat.h>

TEST(a_key_that_others_can_read_is_told)
{
    ck_assert_int_eq(chmod(conf.tls_key_file, 0640), 0);
    struct hs_tls_keys *k = hs_tls_load(&conf, why, sizeof(why));
    ck_assert_msg(strstr(hs_tls_keys_warning(k), "chmod 600") != NULL, "%s",
                  hs_tls_keys_warning(k));
    int64_t left_s = k->end_s - hs_clock().wall.ms / 1000;
    ck_assert(left_s > CERT_DAY_S - 60 && left_s <= CERT_DAY_S);
    hs_tls_keys_free(k);
    ck_assert_int_eq(chmod(conf.tls_key_file, 0600), 0);
    k = hs_tls_load(&conf, why, sizeof(why));
    ck_assert_str_eq(hs_tls_keys_warning(k), "");
    hs_tls_keys_free(k);
}

/* Nobody would have a certificate that is accepted. */
TEST(a_directory_in_which_no_authority_can_be_found_is_told)
{
    char link[sizeof(dir) + 16];
    ck_assert_int_eq(chmod(conf.tls_key_file, 0600), 0);
    snprintf(conf.tls_ca_cert_dir, sizeof(conf.tls_ca_cert_dir), "%s", dir);
    struct hs_tls_keys *k = hs_tls_load(&conf, why, sizeof(why));
    ck_assert_msg(strstr(hs_tls_keys_warning(k), "openssl rehash") != NULL, "%s",
                  hs_tls_keys_warning(k));
    hs_tls_keys_free(k);
    snprintf(link, sizeof(link), "%s/0123abcd.0", dir);
    ck_assert_int_eq(symlink("ca.crt", link), 0);
    k = hs_tls_load(&conf, why, sizeof(why));
    ck_assert_str_eq(hs_tls_keys_warning(k), "");
    hs_tls_keys_free(k);
}

/* Root's key that a service reads by its group is as it should be. */
TEST(a_key_that_its_group_may_read_is_fine_if_that_is_not_ours)
{
    bool is_given = chown(conf.tls_key_file, (uid_t)-1, 12345) == 0; /* only root can */
    ck_assert_int_eq(chmod(conf.tls_key_file, 0640), 0);
    struct hs_tls_keys *k = hs_tls_load(&conf, why, sizeof(why));
    ck_assert_int_eq(hs_tls_keys_warning(k)[0] == '\0', is_given);
    hs_tls_keys_free(k);
    ck_assert_int_eq(chmod(conf.tls_key_file, 0660), 0);
    k = hs_tls_load(&conf, why, sizeof(why));
    ck_assert_str_ne(hs_tls_keys_warning(k), "");
    hs_tls_keys_free(k);
}

FIXTURE(.setup = setup, .teardown = teardown, .timeout_s = 120);

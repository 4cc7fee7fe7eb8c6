/* An ignored directive that restricts access stops the start, unless another gives its protection.
 */
/* test: group=compute jobs=quick,asan */
#include "conf_files.h"

#include <string.h>

static const struct {
    const char *line, *remedy;
    char *flag;
} restricting[] = {
    {"encrypt czNjcmV0", "Set cluster-key-file", "--cluster-key-file=k"},
    {"encrypt_key czNjcmV0", "or tls-cluster", "--tls-cluster=yes"},
    {"keyring_file k", "Set cluster-key-file", "--cluster-key-file=k"},
    {"verify_incoming = true", "or tls-cluster", "--tls-cluster=yes"},
    {"Cluster-Bus-Port-Protected-Mode yes", "or tls-cluster", "--tls-cluster=yes"},
    {"rpc_auth czNjcmV0", "Set requirepass", "--requirepass=p"},
    {"acl_default_policy deny", "Set requirepass", "--user default off"},
    {"bind_addr 10.1.0.1", "Set bind", "--bind=10.1.0.1"},
    {"client_addr 127.0.0.1\nrequirepass p", "or bind", "--bind=127.0.0.1"},
    {"client_addr 127.0.0.1\nrequirepass p", "Set client-allow", "--client-allow=127.0.0.1"},
    {"rpc_addr 127.0.0.1:7373\nprotected-mode no", "Set client-allow", "--protected-mode=yes"},
    {"serf_lan_allowed_cidrs 10.1.0.0/16", "Set bus-allow", "--bus-allow=10.1.0.0/16"},
};

TEST(a_node_is_not_more_open_than_its_file, .loops = ROWS(restricting))
{
    char text[128];
    snprintf(text, sizeof(text), "port 7000\n%s\n", restricting[_i].line);
    char *main_conf = (char *)file("main.conf", text);
    ck_assert_int_eq(LOAD(main_conf), -1);
    assert_why("main.conf:2: '");
    assert_why(restricting[_i].remedy);
    ck_assert_ptr_null(strstr(result.why, "czNjcmV0"));
    ck_assert_msg(LOAD(main_conf, restricting[_i].flag) == 0, "%s", result.why);
}

TEST(a_value_that_restricts_nothing_stops_nothing)
{
    ck_assert_int_eq(LOAD((char *)file("main.conf", "encrypt \"\"\nverify_incoming = false\n"
                                                    "client_addr 0.0.0.0\n"
                                                    "cluster-bus-port-protected-mode yes\n"),
                          "--cluster-bus-port-protected-mode", "no"),
                     0);
}

TEST(a_later_harmless_directive_cancels_no_other)
{
    ck_assert_int_eq(LOAD((char *)file("main.conf", "encrypt k\nverify_incoming true\n"
                                                    "verify_incoming false\n")),
                     -1);
    assert_why("main.conf:1: 'encrypt'");
}

TEST(an_expected_name_cannot_be_blank)
{
    ck_assert_int_eq(LOAD("--tls-expected-peer-name", " "), -1);
    assert_why("at least one name");
    ck_assert_int_eq(LOAD("--tls-expected-peer-name", "a b"), 0);
    ck_assert_str_eq(conf.tls_peer_names, "a b");
}

FIXTURE(.setup = conf_files_setup, .teardown = conf_files_teardown);

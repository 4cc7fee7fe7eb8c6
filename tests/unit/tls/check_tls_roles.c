/* A node loads only certificates that its peers would accept in the roles that they have. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "tls_ends.h"

enum node { BUS, PORT, METRICS, MONITOR, MONITOR_NOT_ASKED };

static struct cert ca;

static void setup_ca(void)
{
    setup();
    ca = cert_make("roles", NULL, -CERT_DAY_S, CERT_DAY_S);
    cert_write(dir, "roles", &ca, NULL);
    path_to(conf.tls_ca_cert_file, "roles.crt");
}

static void teardown_ca(void)
{
    cert_free(&ca);
    teardown();
}

static void issue(const char *name, const char *extension, const char *value, long from_s)
{
    struct cert c = cert_make(name, &ca, from_s, from_s + 2L * CERT_DAY_S);
    cert_extend(&c, &ca, extension, value);
    cert_write(dir, name, &c, NULL);
    cert_free(&c);
    use(&conf, name);
}

static void append(const char *to, const char *from)
{
    char command[256];
    snprintf(command, sizeof(command), "cd %s && cat %s >> %s", dir, from, to);
    ck_assert_int_eq(system(command), 0);
}

static void become(enum node node)
{
    conf.tls_cluster = node == BUS;
    conf.tls_port = node == PORT;
    conf.metrics_tls = node == METRICS;
    conf.monitor_n = node >= MONITOR;
    conf.tls_auth_clients = node == MONITOR_NOT_ASKED ? HS_TLS_AUTH_NO : HS_TLS_AUTH_YES;
}

/* NULL: the keys load. */
static void expect(const char *refusal)
{
    struct hs_tls_keys *k = hs_tls_load(&conf, why, sizeof(why));
    ck_assert_msg((k != NULL) == (refusal == NULL), "'%s'", why);
    ck_assert_msg(refusal == NULL || strstr(why, refusal) != NULL, "'%s'", why);
    ck_assert_uint_eq(ERR_peek_error(), 0);
    hs_tls_keys_free(k);
}

static const struct {
    enum node node;
    const char *extension, *value, *refusal;
} usages[] = {
    {BUS, "extendedKeyUsage", "serverAuth,clientAuth", NULL},
    {BUS, "extendedKeyUsage", "serverAuth", "allow clientAuth, or set tls-client-cert-file"},
    {BUS, "extendedKeyUsage", "clientAuth", "allow serverAuth"},
    {BUS, "keyUsage", "keyCertSign", "as a server certificate"},
    {PORT, "extendedKeyUsage", "serverAuth", NULL},
    {PORT, "extendedKeyUsage", "clientAuth", "allow serverAuth"},
    {METRICS, "extendedKeyUsage", "serverAuth", NULL},
    {METRICS, "extendedKeyUsage", "clientAuth", "allow serverAuth"},
    {MONITOR, "extendedKeyUsage", "clientAuth", NULL},
    {MONITOR, "extendedKeyUsage", "serverAuth", "allow clientAuth, or set 'tls-auth-clients no'"},
    {MONITOR_NOT_ASKED, "extendedKeyUsage", "serverAuth", NULL},
};

TEST(each_role_needs_its_usage_whatever_the_dates, .loops = ROWS(usages))
{
    become(usages[_i].node);
    for (long days = -5; days <= 3; days += 4) { /* expired, valid, not valid yet */
        issue("leaf", usages[_i].extension, usages[_i].value, days * CERT_DAY_S);
        expect(usages[_i].refusal);
    }
}

TEST(two_certificates_may_share_the_roles_of_the_bus)
{
    issue("out", "extendedKeyUsage", "clientAuth", -60);
    issue("in", "extendedKeyUsage", "serverAuth", -60);
    path_to(conf.tls_client_cert_file, "out.crt");
    path_to(conf.tls_client_key_file, "out.key");
    expect(NULL);
    path_to(conf.tls_client_cert_file, "in.crt");
    path_to(conf.tls_client_key_file, "in.key");
    expect("tls-client-cert-file '");
}

TEST(only_the_bus_needs_a_certificate_of_a_trusted_authority, .loops = MONITOR + 1)
{
    use(&conf, "stranger");
    become((enum node)_i);
    expect(_i == BUS ? "unable to get local issuer certificate. Append any intermediate" : NULL);
}

TEST(each_step_of_the_rotation_of_an_authority_loads)
{
    path_to(conf.tls_ca_cert_file, "bundle");
    append("bundle", "ca.crt ca2.crt");
    expect(NULL);
    use(&conf, "stranger");
    expect(NULL);
    path_to(conf.tls_ca_cert_file, "ca2.crt");
    expect(NULL);
}

TEST(an_intermediate_must_be_present_and_allow_both_roles, .loops = 2)
{
    struct cert middle = cert_make("middle", &ca, -60, CERT_DAY_S);
    cert_extend(&middle, &ca, "basicConstraints", "CA:TRUE");
    if (_i == 1)
        cert_extend(&middle, &ca, "extendedKeyUsage", "serverAuth");
    struct cert leaf = cert_make("leaf", &middle, -60, CERT_DAY_S);
    cert_write(dir, "middle", &middle, NULL);
    cert_write(dir, "leaf", &leaf, NULL);
    cert_free(&middle);
    cert_free(&leaf);
    use(&conf, "leaf");
    expect("unable to get local issuer certificate");
    append("leaf.crt", "middle.crt");
    expect(_i == 1 ? "allow clientAuth" : NULL);
}

TEST(a_key_of_another_type_is_refused, .loops = MONITOR + 1)
{
    struct cert other = {ca.x, EVP_PKEY_Q_keygen(NULL, NULL, "ED25519")};
    cert_write(dir, "other", &other, NULL);
    EVP_PKEY_free(other.key);
    become((enum node)_i);
    path_to(conf.tls_key_file, "other.key");
    expect("other.key': the key is of another type than tls-cert-file");
}

TEST(the_ciphers_must_fit_the_key)
{
    issue("leaf", "extendedKeyUsage", "serverAuth,clientAuth", -60);
    snprintf(conf.tls_protocols, sizeof(conf.tls_protocols), "TLSv1.2");
    snprintf(conf.tls_ciphers, sizeof(conf.tls_ciphers), "aECDSA");
    expect(NULL);
    snprintf(conf.tls_ciphers, sizeof(conf.tls_ciphers), "aRSA");
    expect("could not connect: no shared cipher");
}

static const struct {
    const char *name, *alternative;
    bool is_accepted;
} peers[] = {
    {"x", "DNS:bus.example.test", true}, {"x", "DNS:y,DNS:SECOND", true},
    {"x", "DNS:*.example.test", true},   {"second", "IP:127.0.0.1", true},
    {"x", "DNS:b*.example.test", false}, {"second", "DNS:other", false},
    {"x", "IP:10.0.0.1", true},          {"x", "IP:10.0.0.2,IP:fd00::1", true},
    {"x", "IP:10.0.0.2", false},         {"10.0.0.1", "IP:10.0.0.2", true},
    {"x", "DNS:a.b.below.test", true},   {"x", "DNS:below.test", false},
};

static bool connects(struct hs_tls *from, struct hs_tls *to, enum hs_tls_side side)
{
    a.s = hs_tls_open(from, HS_TLS_BUS_OUT);
    b.s = hs_tls_open(to, side);
    bool ok = tls_shake(a.s, b.s);
    close_ends();
    return ok;
}

TEST(the_expected_name_binds_both_directions_of_the_bus_but_no_client, .loops = ROWS(peers))
{
    issue(peers[_i].name, "subjectAltName", peers[_i].alternative, -60);
    struct hs_tls *peer = with_keys(&conf);
    snprintf(conf.tls_peer_names, sizeof(conf.tls_peer_names),
             "bus.example.test  second 10.0.0.1 fd00:0::1 .below.test");
    expect(peers[_i].is_accepted ? NULL : "a name of tls-expected-peer-name");
    issue("own", "subjectAltName", "DNS:second", -60);
    struct hs_tls *own = with_keys(&conf);
    ck_assert_int_eq(connects(own, peer, HS_TLS_BUS_IN), peers[_i].is_accepted);
    ck_assert_int_eq(connects(peer, own, HS_TLS_BUS_IN), peers[_i].is_accepted);
    ck_assert(connects(peer, own, HS_TLS_CLIENT_PORT));
    hs_tls_destroy(peer);
    hs_tls_destroy(own);
}

FIXTURE(.setup = setup_ca, .teardown = teardown_ca, .timeout_s = 120);

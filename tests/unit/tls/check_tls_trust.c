/* New keys end exactly the sessions whose peer they no longer trust. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "tls_ends.h"

enum change { SAME_CAS, CA_ADDED, OTHER_CA_REMOVED, PEERS_CA_RENEWED, PEERS_CA_REMOVED, CHANGES };
enum names { ANY_NAME, BOTH_NAMES, OWN_NAME, NAME_LISTS };

static const char *const NAMES[] = {"", "own peer", "own"};
static const char *const CAS_AFTER[][5] = {
    [SAME_CAS] = {"ours", "theirs", "spare"}, [CA_ADDED] = {"ours", "theirs", "spare", "ca2"},
    [OTHER_CA_REMOVED] = {"ours", "theirs"},  [PEERS_CA_RENEWED] = {"ours", "renewed", "spare"},
    [PEERS_CA_REMOVED] = {"ours", "spare"},
};

static void shell(const char *command)
{
    char line[512];
    snprintf(line, sizeof(line), "cd %s && %s", dir, command);
    ck_assert_int_eq(system(line), 0);
}

static struct cert issue(const char *name, const struct cert *by, bool is_ca)
{
    struct cert c = cert_make(name, by, -CERT_DAY_S, CERT_DAY_S);
    if (by != NULL && is_ca)
        cert_extend(&c, by, "basicConstraints", "CA:TRUE");
    cert_write(dir, name, &c, NULL);
    return c;
}

/* The peer's certificate needs an intermediate, which only the peer has. */
static void write_certificates(void)
{
    struct cert ours = issue("ours", NULL, true), theirs = issue("theirs", NULL, true);
    struct cert middle = issue("middle", &theirs, true);
    struct cert all[] = {ours,
                         theirs,
                         middle,
                         issue("spare", NULL, true),
                         issue("own", &ours, false),
                         issue("peer", &middle, false)};
    shell("cat middle.crt >> peer.crt");
    X509_gmtime_adj(X509_getm_notAfter(theirs.x), 2L * CERT_DAY_S);
    ck_assert_int_gt(X509_sign(theirs.x, theirs.key, EVP_sha256()), 0);
    cert_write(dir, "renewed", &theirs, NULL);
    for (size_t i = 0; i < sizeof(all) / sizeof(all[0]); i++)
        cert_free(&all[i]);
}

static void trust(struct hs_conf *c, const char *const *cas, bool in_directory)
{
    char command[128], path[HS_PATH_MAX];
    shell("rm -rf bundle cas && mkdir cas");
    for (; *cas != NULL; cas++) {
        snprintf(path, sizeof(path), "%s/%s.crt", dir, *cas);
        FILE *f = fopen(path, "r");
        ck_assert_ptr_nonnull(f);
        X509 *x = PEM_read_X509(f, NULL, NULL, NULL);
        fclose(f);
        snprintf(command, sizeof(command), "tee cas/%08lx.0 < %s.crt >> bundle",
                 X509_subject_name_hash(x), *cas);
        X509_free(x);
        shell(command);
    }
    c->tls_ca_cert_file[0] = c->tls_ca_cert_dir[0] = '\0';
    path_to(in_directory ? c->tls_ca_cert_dir : c->tls_ca_cert_file,
            in_directory ? "cas" : "bundle");
}

static void reload(struct hs_tls *t)
{
    struct hs_tls_keys *k = hs_tls_load(&conf, why, sizeof(why));
    ck_assert_msg(k != NULL, "%s", why);
    ck_assert(hs_tls_adopt(t, k));
}

static void open_pair(struct hs_tls *own, struct hs_tls *peer, enum hs_tls_side side)
{
    a.s = hs_tls_open(own, side);
    b.s = hs_tls_open(peer, side == HS_TLS_BUS_OUT ? HS_TLS_BUS_IN : HS_TLS_BUS_OUT);
}

static bool shake_pair(enum hs_tls_side side)
{
    return side == HS_TLS_BUS_OUT ? tls_shake(a.s, b.s) : tls_shake(b.s, a.s);
}

static void check(struct hs_tls *peer, enum change change, enum names names, enum hs_tls_side side,
                  bool in_directory, bool reloads_in_handshake)
{
    trust(&conf, CAS_AFTER[SAME_CAS], in_directory);
    conf.tls_peer_names[0] = '\0';
    struct hs_tls *own = with_keys(&conf);
    open_pair(own, peer, side);
    ck_assert(shake_pair(side));
    if (reloads_in_handshake) {
        close_ends();
        open_pair(own, peer, side);
    }
    reload(own);
    ck_assert(!hs_tls_is_revoked(a.s));

    trust(&conf, CAS_AFTER[change], in_directory);
    snprintf(conf.tls_peer_names, sizeof(conf.tls_peer_names), "%s", NAMES[names]);
    reload(own);
    ck_assert_uint_eq(hs_tls_replacements(own), 2);
    if (reloads_in_handshake) {
        ck_assert(!hs_tls_is_revoked(a.s));
        ck_assert(shake_pair(side));
    }
    bool ends = change == PEERS_CA_REMOVED || (names == OWN_NAME && side != HS_TLS_CLIENT_PORT);
    ck_assert_int_eq(hs_tls_is_revoked(a.s), ends);
    ck_assert_int_eq(hs_tls_is_revoked(a.s), ends);
    ck_assert_int_eq(hs_tls_write(a.s, (const uint8_t *)"x", 1), !ends);
    ck_assert_int_eq(strstr(hs_tls_why(a.s), "no longer trusted") != NULL, ends);
    ck_assert(!hs_tls_is_revoked(b.s));
    ck_assert_uint_eq(ERR_peek_error(), 0);
    close_ends();

    open_pair(own, peer, side);
    ck_assert_int_eq(shake_pair(side), !ends);
    close_ends();
    hs_tls_destroy(own);
}

TEST(a_session_ends_exactly_if_a_new_handshake_would_fail, .loops = CHANGES)
{
    write_certificates();
    trust(&conf, CAS_AFTER[SAME_CAS], false);
    use(&conf, "peer");
    struct hs_tls *peer = with_keys(&conf);
    use(&conf, "own");
    for (int names = 0; names < NAME_LISTS; names++)
        for (int side = 0; side < TLS_SIDES; side++)
            for (int bits = 0; bits < 4; bits++)
                check(peer, (enum change)_i, (enum names)names, (enum hs_tls_side)side,
                      (bits & 1) != 0, (bits & 2) != 0);
    hs_tls_destroy(peer);
}

TEST(a_client_that_needs_no_certificate_stays, .loops = 2)
{
    conf.tls_cluster = false;
    conf.tls_auth_clients = _i == 0 ? HS_TLS_AUTH_NO : HS_TLS_AUTH_YES;
    struct hs_tls *own = with_keys(&conf);
    open_pair(own, tls, HS_TLS_CLIENT_PORT);
    ck_assert(shake_pair(HS_TLS_CLIENT_PORT));
    conf.tls_auth_clients = HS_TLS_AUTH_NO;
    path_to(conf.tls_ca_cert_file, "ca2.crt");
    reload(own);
    ck_assert(!hs_tls_is_revoked(a.s));
    close_ends();
    hs_tls_destroy(own);
}

FIXTURE(.setup = setup, .teardown = teardown, .timeout_s = 120);

/* Any bytes, as the requests of one connection, leave no connection, waiter or body behind. The
 * checks do not run, so a registration stays in the registry and nothing is contacted. The same
 * bytes, as a definition file, give an error or valid instances. */
#include "reader.h"

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

enum { MEMBERS = 3, TURNS = 4, CLOSING_TURNS_MAX = 1000 };

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);

static struct hs_published view;

static struct hs_consul *create_server(void)
{
    static const char fields[] = "service=Web\0id=a\0port=1\0tag=v1\0meta.k=v\0tagged.wan=1 b\0"
                                 "check=c\0check=_member:1:a\0member-check=disk";
    struct hs_snapshot *snapshot = hs_snapshot_create(HS_CONSUL_READERS, hs_published_destroy);
    struct hs_topo *t = view.topo = hs_topo_create(MEMBERS, 0, 0);
    HS_ASSERT(snapshot != NULL && t != NULL && hs_catalog_add_listings(t));
    for (uint32_t i = 0; i < MEMBERS; i++) {
        struct hs_topo_node *n = &t->nodes[t->nodes_n++];
        memset(n->id.hex, 'a' + (int)i, HS_ID_LEN);
        snprintf(n->ip, sizeof(n->ip), "127.0.0.%u", i + 1);
        n->nodename = i == 0 ? "" : "m";
        n->tags = "rack=r1\n";
        n->services = i == 0 ? "#00000000000000010000" : "web 80 0\nweb 81 2\n";
    }
    struct hs_definitions *d =
        hs_definitions_create((struct hs_fields){fields, fields + sizeof(fields)});
    t->listings[0] = hs_listing_create(d, (uint16_t[]){HS_CHECK_PASSED, HS_CHECK_PASSED});
    t->has_list = view.conf.consul_register = true;
    view.keepers = 1;
    HS_ASSERT(hs_catalog_update(&t->catalog, NULL, t, true));
    HS_ASSERT(hs_snapshot_publish(snapshot, &view));
    return hs_consul_create(snapshot, 0, HS_CONSUL_SPARE_CONNECTIONS + 1);
}

static bool drain(void *topo, bool is_drained)
{
    ((struct hs_topo *)topo)->nodes[0].is_drained = is_drained;
    return true;
}

static void note(void *ctx, enum hs_consul_finding kind, const char *key, const char *sentence)
{
    (void)ctx;
    HS_ASSERT(kind == HS_CONSUL_IGNORED || key[0] == '\0');
    HS_ASSERT(strchr(sentence, '\n') == NULL);
}

static const char *refuse_meta(void *ctx, const char *key, const char *value)
{
    (void)ctx;
    return strcmp(key, value) == 0 ? NULL : "they differ";
}

static void load_as_file(struct hs_registry *registry, const uint8_t *data, size_t n)
{
    static struct hs_conf_services services = {.interval_ms = 1000};
    struct agent_tls tls = {0};
    const struct dir_file file = {"file", &(struct hs_consul_dir_report){note, refuse_meta, NULL},
                                  &tls};
    struct refusal r = {0};
    foreign_file_scan(&file, (const char *)data, n);
    hs_fields_clear(&services.fields);
    if (service_dir_parse(&file, (const char *)data, n, PASS_INSTANCES, &services.fields, &r)) {
        HS_ASSERT(hs_definitions_check_buffer(&services.fields) == NULL);
        if (service_dir_parse(&file, (const char *)data, n, PASS_CHECKS, &services.fields, &r))
            hs_registry_configure(registry, &services.fields, services.interval_ms);
    }
    agent_tls_finish(&file, &(struct hs_check_tls){0});
    HS_ASSERT((r.status == 0) == (r.why[0] == '\0'));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
    static struct hs_consul *s;
    struct sockaddr_in peer = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    struct hs_registry *registry = hs_registry_create(&(struct hs_registry_conf){0});
    int fds[2];
    s = s != NULL ? s : create_server();
    load_as_file(registry, data, n);
    hs_consul_attach(
        s, &(struct hs_consul_node){.registry = registry, .drain = drain, .ctx = view.topo});
    hs_consul_set_token(s, "token");
    view.conf.consul_token_file[0] = n % 4 == 3 ? 't' : '\0';
    drain(view.topo, false);
    view.published_ms = hs_clock().mono.ms;
    HS_ASSERT(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, fds) == 0);
    HS_ASSERT(MHD_add_connection(s->daemon, fds[0], (struct sockaddr *)&peer, sizeof(peer)) ==
              MHD_YES);
    (void)send(fds[1], data, n, MSG_NOSIGNAL);
    for (int i = 0; i < TURNS; i++)
        server_turn(s, 0);
    /* Either the server drops the client, in whatever state, or the client leaves. */
    if (n % 2 == 0 || !clients_make_room(s))
        shutdown(fds[1], SHUT_RDWR);
    for (int i = 0; i < CLOSING_TURNS_MAX && s->connections_n > 0; i++)
        server_turn(s, 0);
    HS_ASSERT(s->connections_n == 0 && s->waiters_n == 0 && s->bodies_n == 0);
    HS_ASSERT(TAILQ_EMPTY(&s->clients) && TAILQ_EMPTY(&s->uploads));
    close(fds[1]);
    topics_evict(&s->topics);
    HS_ASSERT(s->topics.bytes == 0 && s->topics.bytes_outdated == 0);
    hs_registry_destroy(registry);
    return 0;
}

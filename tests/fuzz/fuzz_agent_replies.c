/* fuzz_agent_replies.c - whatever a process on a local server's port answers. */
#include "replies.h"

#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct hs_reply r = {.type = HS_REPLY_BULK, .text = (const char *)data, .n = size};
    struct hs_reply_reader reader;
    struct info info;
    struct shard shard;
    struct connections clients;
    struct binds binds = {0};
    size_t room;
    replies_info(&r, &info);
    HS_ASSERT(info.is.pid >= 0 && info.is.cpu_us >= 0);
    HS_ASSERT(info.replicas.n <= ADDRESSES_MAX);
    if (replies_shard(&r, &shard))
        HS_ASSERT(shard.nodes_n > 0);
    replies_clients(&r, &clients);
    HS_ASSERT(clients.n <= CONNECTIONS_MAX);

    hs_reply_init(&reader, 256);
    char *to = hs_reply_room(&reader, &room);
    size = size < room ? size : room;
    memcpy(to, data, size);
    hs_reply_add(&reader, size);
    if (hs_reply_next(&reader, &r) == HS_REPLY_OK) {
        replies_config(&r, &info.ports, &info.has_unix_socket);
        replies_binds(&r, &binds);
    }
    HS_ASSERT(binds.addresses.n <= BINDS_MAX);
    HS_ASSERT(info.ports.n <= PORTS_MAX);
    hs_reply_fini(&reader);
    return 0;
}

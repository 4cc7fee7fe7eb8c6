/* counts_expiry.c - a module with which a server counts each expired key as a change, as Valkey 9.2
 * does. Replicating a command raises that count.
 */
#include <stddef.h>

enum { API_VERSION = 1, NOTIFY_EXPIRED = 1 << 8 };

int RedisModule_OnLoad(void *ctx);

static int (*replicate)(void *ctx, const char *command, const char *format, ...);

static int count(void *ctx, int type, const char *event, void *key)
{
    (void)type;
    (void)event;
    (void)key;
    return replicate(ctx, "PING", "");
}

/* The context begins with the function that looks up the rest of the API. */
int RedisModule_OnLoad(void *ctx)
{
    int (*find)(const char *name, void *function) = *(int (**)(const char *, void *))ctx;
    void (*introduce)(void *ctx, const char *name, int version, int api) = NULL;
    int (*subscribe)(void *ctx, int types, int (*)(void *, int, const char *, void *)) = NULL;

    if (find("RedisModule_SetModuleAttribs", (void *)&introduce) != 0 ||
        find("RedisModule_Replicate", (void *)&replicate) != 0 ||
        find("RedisModule_SubscribeToKeyspaceEvents", (void *)&subscribe) != 0)
        return 1;
    introduce(ctx, "counts_expiry", 1, API_VERSION);
    return subscribe(ctx, NOTIFY_EXPIRED, count);
}

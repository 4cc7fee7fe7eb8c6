/* text.c - small helpers for the text of replies. */
#include "commands_int.h"

static void sink_put(void *ctx, const void *p, size_t n)
{
    hs_buffer_put(ctx, p, n);
}

struct hs_resp_sink commands_text_sink(struct hs_buffer *t, int proto)
{
    return (struct hs_resp_sink){.put = sink_put, .ctx = t, .proto = proto};
}

void commands_upper(const char *name, char *buf, size_t n)
{
    size_t i = 0;
    for (; name[i] != '\0' && i < n - 1; i++) {
        buf[i] = name[i];
        if (buf[i] >= 'a' && buf[i] <= 'z')
            buf[i] = (char)(buf[i] - 'a' + 'A');
    }
    buf[i] = '\0';
}

int64_t commands_now_ms(void)
{
    return hs_clock().wall.ms;
}

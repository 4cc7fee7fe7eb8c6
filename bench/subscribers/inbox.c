/* inbox.c - see inbox.h. */
#include "inbox.h"

#include <stdio.h>
#include <string.h>

void inbox_channel_name(struct inbox_channel *c, const char *name, uint32_t payload_len)
{
    snprintf(c->name, sizeof(c->name), "%s", name);
    c->head_len =
        (uint32_t)snprintf(c->head, sizeof(c->head), "*3\r\n$7\r\nmessage\r\n$%zu\r\n%s\r\n$%u\r\n",
                           strlen(name), name, payload_len);
}

void inbox_channel_init(struct inbox_channel *c, uint32_t run, uint32_t ix, uint32_t payload_len)
{
    char name[sizeof(c->name)] = "";

    snprintf(name, sizeof(name), "bench:%06x:%u", run & 0xffffff, ix);
    inbox_channel_name(c, name, payload_len);
}

void inbox_start(struct inbox *in, const struct inbox_group *g, uint32_t channel_ix)
{
    for (uint32_t p = 0; p < g->publishers_n; p++)
        in->next[p] = (channel_ix + g->channels_n - p % g->channels_n) % g->channels_n;
}

static bool count(struct inbox *in, struct inbox_group *g, int64_t now_ns)
{
    uint32_t p = in->stamp.publisher;

    if (p >= g->publishers_n)
        return false;
    uint32_t ahead = in->stamp.number - in->next[p];

    if (ahead > INT32_MAX) {
        g->out_of_order_n++;
        return true;
    }
    if (ahead > 0) {
        if (ahead % g->channels_n != 0)
            return false;
        g->skipped_n += ahead / g->channels_n;
        g->passed[p] += ahead / g->channels_n;
    }
    g->passed[p]++;
    in->next[p] = in->stamp.number + g->channels_n;
    histogram_record(&g->latency, (uint64_t)now_ns - (uint64_t)in->stamp.planned_ns);
    return true;
}

static size_t least(size_t a, size_t b)
{
    return a < b ? a : b;
}

bool inbox_receive(struct inbox *in, struct inbox_group *g, const char *bytes, size_t n,
                   int64_t now_ns)
{
    const char *head = in->channel->head;
    size_t stamp_off = in->channel->head_len, tail_off = stamp_off + sizeof(in->stamp);
    size_t len = tail_off + g->tail_len, off = in->off;

    for (size_t part; n > 0; bytes += part, n -= part) {
        bool is_intact = true;
        if (off == 0 && n >= len) { /* the usual case: a whole message */
            part = len;
            memcpy(&in->stamp, bytes + stamp_off, sizeof(in->stamp));
            is_intact = memcmp(bytes, head, stamp_off) == 0 &&
                        memcmp(bytes + tail_off, g->tail, g->tail_len) == 0;
        } else if (off < stamp_off) {
            part = least(n, stamp_off - off);
            is_intact = memcmp(bytes, head + off, part) == 0;
        } else if (off < tail_off) {
            part = least(n, tail_off - off);
            memcpy((char *)&in->stamp + (off - stamp_off), bytes, part);
        } else {
            part = least(n, len - off);
            is_intact = memcmp(bytes, g->tail + (off - tail_off), part) == 0;
        }
        off = off + part < len ? off + part : 0;
        if (!is_intact || (off == 0 && !count(in, g, now_ns)))
            return false;
    }
    in->off = (uint32_t)off;
    return true;
}

/* explain_broadcast.c - predicts the hops, the time and the bandwidth of a broadcast.
 *
 * The tree of a steady stream enters each zone once, and follows the shortest paths of a random
 * graph within the zone. The factors are fitted to hearsay-sim with 12 to 1,000 members in up to
 * five zones.
 */
#include "explain.h"

#include "hearsay/linger.h"

enum {
    RING_LINKS = 2 * HS_MESH_RINGS,
    ZONE_LINKS = 2,           /* to the previous and the next member of the same zone */
    DIRECT_NODES = 13,        /* in a cluster with slots up to this size, a message takes one hop */
    BODY_BYTES = 16,          /* two lengths and a short channel */
    HOP_US = 1100,            /* to the last member, for each hop of the mean path */
    UPLINK_BYTES = 125000000, /* per second */
    QUEUED_COPIES = 4,        /* that the relays of the slowest path send, likewise */
    WINDOW_BYTES = 1 << 20,   /* that one publisher sends per round trip, at most */
    DISTANT_MS = 250,         /* a round trip between continents */
    BRIEF_BYTES = 38,         /* a frame that announces a position */
    STANDBY_RATE = 25,        /* such frames per second from a member's standby, at most */
    STEADY_STANDBY_RATE = 8,  /* the same for a steady stream of short runs */
    SHORT_RUN_BYTES = 4096,
    FULL_BYTES = 62,        /* a frame with a full announcement, which every link carries */
    ANNOUNCED_BYTES = 5120, /* after this much of the stream, on average */
    MINOR_STREAMS = 16,     /* from this many equal streams, all are minor (tree_activity.c) */
    SPARING_ZONE_NODES = 8, /* a smaller zone spares no announcements (tree_supply.c) */
    MINOR_BYTES = 650, /* that announce one run of a minor stream among the gates and heralds */
};

static const double MINOR_NODES = 1800;  /* members whose changing links add as many bytes again */
static const double STANDBY_LINKS = 1.1; /* per member, fitted to 100 to 5,000 members */
static const double FULL_RATE = 2.5;     /* full announcements per second and link, at most */
static const double LAZY_RATE = 1.6;     /* brief announcements per second from another neighbour */
static const double LAZY_LINKS = 1.5;    /* of a member, on which the lazy announcements arrive */
static const double ENTRY_HOPS = 1.4;    /* from the publisher into a member's zone */
static const double DEPTH = 1.45;        /* the deepest member's hops, against the mean */
static const double ZONED_DEPTH = 1.75;
static const double PAUSES_PER_HOP = 1.1; /* of the mean path, until the last member has read */

struct broadcast {
    uint32_t nodes, zones, payload;
    double rate; /* messages per second of one publisher */
    bool is_fleet;
    double batch_n; /* messages per frame */
    double publishers;
    double pause_ms; /* of the relays' reads; 0 if they read at once */
};

static double message_bytes(const struct broadcast *b)
{
    return b->payload + BODY_BYTES + HS_RUN_HDR_LEN / b->batch_n;
}

/* The mean distance from one of n members to the others. At each hop, a part of the links leads to
 * members that have the message already. */
static double mean_distance(double n, double links)
{
    double reached = 0, sum = 0, layer = at_most(links, n - 1);

    for (uint32_t hops = 1; layer >= 0.1; hops++) {
        reached += layer;
        sum += layer * hops;
        double left = n - 1 - reached;

        layer = at_most(layer * (links - 1) * left / n, left);
    }
    return reached > 0 ? sum / reached : 0;
}

static double links_of(const struct broadcast *b)
{
    bool is_direct = !b->is_fleet && b->nodes <= DIRECT_NODES;

    return is_direct ? b->nodes - 1 : at_most(b->nodes - 1, RING_LINKS);
}

static void print_paths(struct hs_sheet *s, const struct broadcast *b)
{
    double zones = b->zones, mean = mean_distance(b->nodes, links_of(b)), depth = DEPTH;

    if (b->zones > 1 && mean > 1) {
        mean = ENTRY_HOPS + mean_distance(b->nodes / zones, ZONE_LINKS + RING_LINKS / zones);
        depth = ZONED_DEPTH;
    }
    uint32_t deepest = (uint32_t)(mean * depth + 0.5);
    double sending_us = 1e6 * QUEUED_COPIES * b->batch_n * message_bytes(b) / UPLINK_BYTES;
    double linger_ms =
        at_least((b->batch_n - 1) / 2 * 1000 / b->rate, b->pause_ms * PAUSES_PER_HOP * mean);
    double reach_ms = linger_ms + mean * (HOP_US + sending_us) / 1000;

    hs_sheet_figure(s, "hops_mean", mean, "hops to a member", "about %.1f", mean);
    hs_sheet_figure(s, "hops_max", deepest, "hops to the deepest member", "about %u", deepest);
    hs_sheet_figure(s, "reach_ms", reach_ms, "time to the last member", "about %.1f ms%s", reach_ms,
                    b->zones > 1 ? ", plus the delay between two zones" : "");
}

/* The bytes per second that announce one stream between zones. `link_bytes` are those of one link.
 * For a major stream, the standbys in other zones cost about as much as one link of each member. */
static double crossing_announcements(const struct broadcast *b, double link_bytes)
{
    double crossing_part = (b->zones - 1.0) / b->zones;

    if (b->publishers >= MINOR_STREAMS && b->nodes >= b->zones * SPARING_ZONE_NODES)
        return crossing_part * b->rate / b->batch_n * MINOR_BYTES * (1 + b->nodes / MINOR_NODES);
    return crossing_part * (b->nodes * STANDBY_LINKS * link_bytes +
                            at_most(b->rate, STEADY_STANDBY_RATE) * MINOR_BYTES);
}

static void print_bandwidth(struct hs_sheet *s, const struct broadcast *b, double other_crossing)
{
    double links = links_of(b), stream = b->rate * message_bytes(b);
    double full =
        FULL_BYTES * at_most(at_most(stream / ANNOUNCED_BYTES, b->rate), FULL_RATE) * links;
    double lazy = BRIEF_BYTES * at_most(b->rate, LAZY_RATE) * LAZY_LINKS;
    double standby_rate = b->payload < SHORT_RUN_BYTES ? STEADY_STANDBY_RATE : STANDBY_RATE;
    double announcements =
        b->publishers * (full + lazy + BRIEF_BYTES * at_most(b->rate, standby_rate));
    double streams = b->publishers * stream;
    double crossing = (b->zones - 1) * streams +
                      b->publishers * crossing_announcements(b, full / links + lazy / LAZY_LINKS);
    /* In the trees of the other publishers, a publisher has one child on average. */
    double published = links * stream + (streams - stream) + announcements;
    double mean = streams + announcements, relayed = (links - 1) * streams + announcements;

    hs_sheet_figure(s, "bytes_per_s", mean, "bytes per second and member",
                    "about %.0f received, and on average as many sent (%s/s)", mean,
                    BYTES_TEXT(mean));
    hs_sheet_figure(s, "relay_bytes_per_s", relayed, "the busiest relay sends",
                    "about %.0f bytes per second (%s/s)", relayed, BYTES_TEXT(relayed));
    hs_sheet_figure(s, "publisher_bytes_per_s", published, "the publisher sends",
                    "about %.0f bytes per second (%s/s)", published, BYTES_TEXT(published));
    if (b->zones > 1) {
        hs_sheet_figure(s, "zone_bytes_per_s", crossing + other_crossing, "between all zones",
                        "about %.0f bytes per second%s", crossing + other_crossing,
                        other_crossing > 0 ? ", with heartbeats and changes" : "");
        conf_explain_volume(s, crossing + other_crossing);
    }
}

/* The limit must also hold for a publisher whose messages share no frames. */
static void print_window(struct hs_sheet *s, const struct broadcast *b)
{
    double messages = (double)WINDOW_BYTES / (b->payload + BODY_BYTES + HS_RUN_HDR_LEN);

    hs_sheet_prose(
        s,
        "\nOne publisher sends at most 1 MiB per round trip to the farthest zone. At %d ms,\n"
        "that is %.0f messages per second.\n",
        DISTANT_MS, messages * 1000 / DISTANT_MS);
    if (messages < b->rate)
        hs_sheet_prose(s, "This rate needs a round trip below %.1f ms.\n",
                       1000 * messages / b->rate);
}

/* Whether the runs are frequent enough for broadcast-linger to pause the relays. */
static bool relays_pause(const struct hs_conf *c, const struct hs_conf_workload *w, double batch_n)
{
    return conf_publishers(w) > 1 &&
           w->rate / batch_n * hs_read_pause_ms(c->linger_ms) * HS_BUSY_EVENT_US > 1e6;
}

static struct broadcast broadcast_of(const struct hs_conf *c, uint32_t nodes,
                                     const struct hs_conf_workload *w)
{
    double rate = w->rate / conf_publishers(w);
    double batch_n = hs_run_messages(rate, w->payload, c->linger_ms);

    return (struct broadcast){nodes,
                              (uint32_t)at_most(w->zones, nodes),
                              (uint32_t)w->payload,
                              rate,
                              hs_conf_is_fleet(c),
                              batch_n,
                              conf_publishers(w),
                              relays_pause(c, w, batch_n) ? hs_read_pause_ms(c->linger_ms) : 0};
}

void conf_warn_of_bandwidth(struct hs_sheet *s, const struct hs_conf *c, uint32_t nodes,
                            const struct hs_conf_workload *w)
{
    struct broadcast b = broadcast_of(c, nodes, w);

    if ((links_of(&b) + b.publishers - 1) * b.rate * message_bytes(&b) > UPLINK_BYTES)
        hs_sheet_warn(s, "Warning: The publisher needs more than 1 Gbit/s for this rate.");
}

void conf_explain_broadcast(struct hs_sheet *s, const struct hs_conf *c, uint32_t nodes,
                            const struct hs_conf_workload *w)
{
    struct broadcast b = broadcast_of(c, nodes, w);

    hs_sheet_section(s, "broadcast");
    hs_sheet_prose(
        s, "\nA broadcast of %.10g messages per second, of %u bytes each, in %u zone%s adds:\n\n",
        w->rate, b.payload, b.zones, b.zones == 1 ? "" : "s");
    print_paths(s, &b);
    print_bandwidth(s, &b, b.is_fleet && b.zones > 1 ? conf_fleet_crossing_bytes(c, nodes, w) : 0);
    hs_sheet_number(s, "messages_per_frame", b.batch_n);
    hs_sheet_number(s, "relay_pause_ms", b.pause_ms);
    if (b.publishers > 1)
        hs_sheet_prose(s, "\nEach of the %.0f publishers sends %.6g messages per second.\n",
                       b.publishers, b.rate);
    if (b.batch_n > 1)
        hs_sheet_prose(s, "\nAbout %.1f messages of one publisher share a frame.%s\n", b.batch_n,
                       b.publishers > 1 ? ""
                                        : " If many members share this rate,\nadd --publishers N.");
    if (b.pause_ms > 0)
        hs_sheet_prose(s, "\nThe members are busy, and relay once per %.0f ms.\n", b.pause_ms);
    if (b.zones > 1)
        print_window(s, &b);
    hs_sheet_prose(
        s, "\nThe time assumes a local network with 1 Gbit/s per host. The bytes exclude TLS and "
           "TCP.\n");
}

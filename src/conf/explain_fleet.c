/* explain_fleet.c - predicts the memory, the traffic and the detection times of a fleet member.
 *
 * The memory and the size of a change are fitted to `hearsay-bench --mode fleet` with 500 to 16,000
 * members. The effect of zones is fitted to hearsay-sim with 60 to 2,000 members.
 */
#include "explain.h"

enum {
    BEAT_PART = 3,   /* of a node timeout */
    RING_LINKS = 6,  /* three rings */
    ZONE_LINKS = 2,  /* to the previous and the next member of the same zone */
    NEAR_LINKS = 18, /* of a change's origin and of its zone's gates, which all carry it */
    GATES = 2,       /* at which a change enters each other zone too */
    PROCESS_BYTES = 11 << 20,
    KEY_BYTES = 4 << 20,    /* the pages of OpenSSL */
    MEMBER_BYTES = 1400,    /* its table entry and its record, and its part of two snapshots */
    INSTANCE_BYTES = 190,   /* its line in the record and the snapshots, and two catalogs */
    DEFINITION_BYTES = 270, /* of a registered instance, with its ID, a check and metadata */
    FIELDS_BYTES = 150,     /* the part of DEFINITION_BYTES that is text */
    TAG_BYTES = 30,
    CHANGE_BYTES = 305, /* a name, two short tags, an address and a share of a frame's header */
    SERVICE_BYTES = 15,
    RESTART_CHANGES = 3,   /* the departure, the arrival, and the first check results */
    RESTART_TABLES = 3,    /* copies of the member list that a restart transfers */
    RESTART_BYTES = 60000, /* the first frames of the links that a restart opens */
    ROLLOUT_MINUTES = 10,
};

/* The size of the fields that every other member stores. */
static double public_bytes(struct hs_fields instances)
{
    struct hs_field_buffer fields;

    hs_fields_clear(&fields);
    hs_definitions_put_public(&fields, instances);
    return fields.n;
}

void hs_conf_count_instances(struct hs_conf_workload *w, struct hs_fields instances)
{
    double n = (double)hs_fields_count(instances, "service=");
    size_t labels_n = hs_fields_count(instances, "tag=") + hs_fields_count(instances, "meta.");

    if (n == 0)
        return;
    w->is_configured = !w->has_services;
    if (!w->has_services)
        w->services = n;
    if (!w->has_tags) {
        w->tags = (double)labels_n / n;
        w->has_definitions = hs_fields_count(instances, "address=") > 0;
    }
    w->extra_bytes = at_least(public_bytes(instances) / n - FIELDS_BYTES - w->tags * TAG_BYTES, 0);
}

double hs_conf_definitions_bytes(uint32_t nodes, const struct hs_conf_workload *w)
{
    double instances = conf_has_definitions(w) ? nodes * hs_conf_instances_each(w) : 0;

    return instances * (DEFINITION_BYTES + w->tags * TAG_BYTES + w->extra_bytes);
}

double conf_fleet_bytes(const struct hs_conf *c, uint32_t nodes, const struct hs_conf_workload *w)
{
    return PROCESS_BYTES + (hs_conf_has_key(c) ? KEY_BYTES : 0) +
           (at_least(c->reactors, 1) - 1) * REACTOR_BYTES +
           nodes * (MEMBER_BYTES + hs_conf_instances_each(w) * INSTANCE_BYTES) +
           hs_conf_definitions_bytes(nodes, w);
}

static void print_workload(struct hs_sheet *s, const struct hs_conf *c, uint32_t nodes,
                           const struct hs_conf_workload *w)
{
    hs_sheet_prose(s,
                   "\nA fleet of %u members, cluster-node-timeout %u ms, as one member sees it.\n",
                   nodes, c->node_timeout_ms);
    hs_sheet_prose(
        s,
        "Instances per member: %.10g. Changes per second: %.10g. DNS queries per second: "
        "%.10g.\n",
        hs_conf_instances_each(w), w->churn, c->dns_port != 0 ? w->queries : 0);
    if (w->is_configured)
        hs_sheet_prose(s, "The instances are those of the configuration, with %.3g tags each.\n",
                       w->tags);
    hs_sheet_prose(s, "\n");
}

static double record_bytes(const struct hs_conf_workload *w)
{
    return CHANGE_BYTES + hs_conf_instances_each(w) * SERVICE_BYTES;
}

/* The part of all links that joins two zones. */
static double crossing_part(uint32_t nodes, const struct hs_conf_workload *w)
{
    return 1 - 1 / at_most(w->zones, nodes);
}

/* The bytes of one change between zones. */
static double change_crossing_bytes(uint32_t nodes, const struct hs_conf_workload *w)
{
    double copies = at_most(nodes, NEAR_LINKS + GATES * w->zones) * crossing_part(nodes, w);

    return copies * record_bytes(w);
}

static void print_traffic(struct hs_sheet *s, uint32_t nodes, const struct hs_conf_workload *w,
                          double heartbeats, double crossing)
{
    double zones = at_most(w->zones, nodes), heartbeat_bytes = heartbeats * HS_MESH_HDR_LEN;
    double change_bytes = w->churn * record_bytes(w);
    double links = at_most(nodes - 1.0, RING_LINKS + (zones > 1 ? ZONE_LINKS : 0));
    /* A change goes to every neighbour in the zone that has not sent it. */
    double copies = zones > 1 ? at_most(links, ZONE_LINKS + RING_LINKS / zones) - 1 : links - 1;
    double bytes = heartbeat_bytes + copies * change_bytes;

    hs_sheet_figure(s, "bytes_per_s", bytes, "bytes sent per second",
                    "about %.0f, and as many received (%s/s)", bytes, BYTES_TEXT(bytes));
    if (zones > 1) {
        hs_sheet_figure(s, "zone_bytes_per_s", crossing, "traffic between zones",
                        "about %.0f bytes per second, of all members", crossing);
        conf_explain_volume(s, crossing);
    }
    hs_sheet_figure(s, "heartbeats_per_s", heartbeats, "heartbeats per second",
                    "about %.1f, of %d bytes each", heartbeats, HS_MESH_HDR_LEN);
    hs_sheet_figure(s, "links", links, "links to other nodes", "about %.0f", links);
}

static void print_restarts(struct hs_sheet *s, uint32_t nodes, const struct hs_conf_workload *w)
{
    double fetched_bytes = RESTART_BYTES + RESTART_TABLES * nodes * record_bytes(w) +
                           hs_conf_definitions_bytes(nodes, w);

    hs_sheet_prose(s, "\n");
    if (w->zones > 1 && nodes > 1)
        hs_sheet_prose(
            s,
            "For the traffic between zones, a restart of a member makes about %.0f changes,\n"
            "because the member fetches the whole list. For all other figures, the following\n"
            "holds.\n",
            fetched_bytes * crossing_part(nodes, w) / change_crossing_bytes(nodes, w));
    hs_sheet_prose(
        s,
        "A restart of a member, or a replaced instance, makes about %d changes. Restarting\n"
        "all members within %d minutes thus makes %.3g changes per second (--churn).\n",
        RESTART_CHANGES, ROLLOUT_MINUTES, nodes * RESTART_CHANGES / (ROLLOUT_MINUTES * 60.0));
}

static double beat_ms(const struct hs_conf *c)
{
    return at_least(at_most((double)c->node_timeout_ms / BEAT_PART, BEAT_MS_MAX), TICK_MS);
}

/* Each link of the rings carries a heartbeat every three beats. */
static double heartbeats_per_s(const struct hs_conf *c)
{
    return 2 * 1000 / beat_ms(c);
}

double conf_fleet_crossing_bytes(const struct hs_conf *c, uint32_t nodes,
                                 const struct hs_conf_workload *w)
{
    return nodes * crossing_part(nodes, w) * heartbeats_per_s(c) * HS_MESH_HDR_LEN +
           w->churn * change_crossing_bytes(nodes, w);
}

void conf_explain_fleet(struct hs_sheet *s, const struct hs_conf *c, uint32_t nodes,
                        const struct hs_conf_workload *w)
{
    double mib = conf_fleet_bytes(c, nodes, w) / (1 << 20);
    double lost_s = (beat_ms(c) + c->node_timeout_ms) / 1000;
    double crash_s = c->restart_timeout_ms != 0 ? c->restart_timeout_ms / 1000.0 : lost_s;

    hs_sheet_section(s, "node");
    print_workload(s, c, nodes, w);
    hs_sheet_figure(s, "memory_mib", mib, "memory", "about %.1f MiB in use", mib);
    print_traffic(s, nodes, w, heartbeats_per_s(c), conf_fleet_crossing_bytes(c, nodes, w));
    hs_sheet_figure(s, "crash_fail_s", crash_s, "a crash is FAIL after", "about %.1f s", crash_s);
    hs_sheet_figure(s, "silent_ok_s", lost_s, "a silent node is ok for",
                    "about %.1f s, and stays in the answers that long", lost_s);
    hs_sheet_figure(s, "silent_fail_s", lost_s, "a silent node is FAIL after",
                    "about %.1f s: it goes from ok straight to FAIL", lost_s);
    print_restarts(s, nodes, w);
}

/* command_rules.c - the rules that execute the agent's commands. */
#include "batch.h"
#include "ruleset.h"

#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>

enum { UDP_HEADER_LEN = 8 };

/* The kernel cannot open a port until a point in time, only for a duration. So a ticket is one
 * element per tier, which lasts this many twentieths of the lease. OPEN finds the shortest tier
 * that has not expired, and opens the port for the rest of the lease. */
static const uint32_t tiers[RULESET_TIERS] = {1, 2, 4, 8, 12, 16};

static void load_field(struct batch *b, size_t off, size_t n)
{
    rule_load(b, NFT_PAYLOAD_TRANSPORT_HEADER, UDP_HEADER_LEN + off, n, 0);
}

static void load_ticket(struct batch *b, size_t tier)
{
    load_field(b, offsetof(struct command, tickets) + tier * sizeof(uint32_t), sizeof(uint32_t));
}

static void begin_command(struct batch *b, enum command_verb verb, uint32_t server)
{
    rule_begin(b, "commands");
    load_field(b, offsetof(struct command, verb), 2);
    rule_equals(b, (uint8_t[]){(uint8_t)verb, (uint8_t)server}, 2);
}

/* A dropped datagram fails with EPERM, which tells the sender that the rule has run. */
static void end_command(struct batch *b, const struct ruleset *r)
{
    rule_verdict(b, r->is_pin ? NF_ACCEPT : NF_DROP, NULL);
}

static void update_port(struct batch *b, const char *set, uint32_t timeout_ms)
{
    load_field(b, offsetof(struct command, port), sizeof(uint16_t));
    rule_update(b, set, timeout_ms);
}

/* The grace period is the first lease after the port has closed.
 *
 * An element keeps its first timeout in listings, and nft cannot load one that expires later than
 * that. Each element is therefore created with the longest timeout. */
static void open_port(struct batch *b, const struct ruleset *r, uint32_t ms)
{
    update_port(b, "open", r->lease_ms);
    update_port(b, "open", ms);
    update_port(b, "grace", 2 * r->lease_ms);
    update_port(b, "grace", ms + r->lease_ms);
}

static void enforce_port(struct batch *b, uint32_t ms)
{
    update_port(b, "enforced", ms);
    load_field(b, offsetof(struct command, term), sizeof(uint32_t));
    rule_update(b, "terms", ms);
}

static uint32_t tier_ms(const struct ruleset *r, size_t tier)
{
    return r->lease_ms * tiers[tier] / 20;
}

/* The output hook runs inside send(). A later hook might run after the request has left. */
void command_rules_add(struct batch *b, const struct ruleset *r)
{
    rule_begin_protocol(b, "output", IPPROTO_UDP);
    rule_match_local_port(b, NFT_META_OIF, DESTINATION_PORT_OFF, r->command_port);
    load_field(b, offsetof(struct command, secret), sizeof(r->secret));
    rule_equals(b, r->secret, sizeof(r->secret));
    rule_verdict(b, NFT_GOTO, "commands");

    if (r->is_pin) { /* it lacks earlier tickets, and the main table still checks them */
        begin_command(b, COMMAND_OPEN, 0);
        open_port(b, r, r->lease_ms);
        end_command(b, r);
    }

    begin_command(b, COMMAND_TICKET, 0);
    for (size_t tier = 0; tier < RULESET_TIERS; tier++) {
        load_ticket(b, tier);
        rule_update(b, "tickets", tier_ms(r, tier));
    }
    end_command(b, r);

    for (size_t tier = 0; tier < RULESET_TIERS; tier++) {
        begin_command(b, COMMAND_OPEN, 0);
        load_ticket(b, tier);
        /* nft could not load a saved ruleset that looks raw bytes up in a set. */
        rule_store_meta(b, NFT_META_MARK);
        rule_load_meta(b, NFT_META_MARK);
        rule_lookup(b, "tickets", true);
        open_port(b, r, r->lease_ms - tier_ms(r, tier));
        end_command(b, r);
    }
    begin_command(b, COMMAND_OPEN, 0); /* too late */
    end_command(b, r);

    for (uint32_t server = 0; server < HS_AGENT_FOR_MAX; server++) {
        if (r->extend_ms[server] == 0)
            continue;
        begin_command(b, COMMAND_EXTEND, server);
        enforce_port(b, r->extend_ms[server]);
        end_command(b, r);
    }

    begin_command(b, COMMAND_LIFT, 0);
    enforce_port(b, 0);
    end_command(b, r);
}

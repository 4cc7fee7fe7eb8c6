/* condition_table.c - the problem, evidence and remedy of each condition. */
#include "conditions.h"

#define IX(name) HS_CONDITION_IX(HS_EVENTS_##name)

static const char slow_peer[] = "With unsent bytes, check the path's bandwidth and packet loss, "
                                "and this host's own link if HEARSAY LINKS shows such bytes for "
                                "all peers. Otherwise check that member's CPU and subscribers";

static const struct condition_problem problems[] = {
    [IX(SPLIT)] = {HS_HEALTH_SPLIT,
                   true,
                   {{"", "{node} and {other} both claim slot {slot} with the epoch {epoch}",
                     "Run CLUSTER BUMPEPOCH on the master that has the right data"}}},
    [IX(EQUAL_EPOCHS)] =
        {HS_HEALTH_EQUAL_EPOCHS,
         true,
         {{"", "{node} and {other} keep the same config epoch {epoch}",
           "Check that these masters reach each other, and can save their state"}}},
    [IX(SUB_REPLICA)] = {HS_HEALTH_SUB_REPLICA,
                         true,
                         {{"", "{node} replicates {master}, which is a replica",
                           "Give it a master with CLUSTER REPLICATE"}}},
    [IX(FOREIGN)] = {HS_HEALTH_FOREIGN,
                     false,
                     {{"", "the unknown node {sender} at {ip} keeps sending to this node",
                       "Add it with CLUSTER MEET, or run CLUSTER FORGET for this node there"}}},
    /* A clone has already taken a new ID, so why=cloned does not last. */
    [IX(TWIN)] = {HS_HEALTH_TWIN,
                  true,
                  {{"why=same-address", "{node} and {other} have the same address",
                    "Give one of these hosts another address, or forget the node that is gone"},
                   {"why=two-addresses", "the ID of {node} has a duplicate at {other_address}",
                    "Stop the copy, and delete its nodes.conf"},
                   {"why=our-id", "the ID of this node has a duplicate at {other_address}",
                    "Stop the copy, and delete its nodes.conf"}}},
    [IX(ONE_WAY)] = {HS_HEALTH_ONE_WAY,
                     true,
                     {{"direction=to", "this node hears {node}, but cannot reach it{link}",
                       "'hearsayctl why {node}' names the cause"},
                      {"direction=from", "this node reaches {node}, but gets no connection from it",
                       "Check this host's firewall, and the address that this node announces"}}},
    [IX(TLS_REFUSED)] = {HS_HEALTH_TLS_REFUSED,
                         false,
                         {{"", "TLS handshakes {direction} {address} keep failing: {reason}",
                           "Compare the keys or certificates of both nodes"}}},
    [IX(FOLLOWER)] = {HS_HEALTH_FOLLOWER,
                      true,
                      {{"", "{node} replicates this node, which holds no data",
                        "Give it another master with CLUSTER REPLICATE"}}},
    [IX(DISK)] = {.code = HS_HEALTH_SAVE_FAILS},
    [IX(CERTIFICATE_ENDS)] = {.code = HS_HEALTH_CERTIFICATE_ENDS},
    [IX(CERTIFICATE_EXPIRED)] = {.code = HS_HEALTH_CERTIFICATE_EXPIRED},
    [IX(PUBLISHERS_WAIT)] =
        {HS_HEALTH_PUBLISHERS_WAIT,
         false,
         {{"why=peer", "publishers wait for {node}, which takes their messages too slowly{link}",
           slow_peer},
          {"why=subtree", "publishers wait for members that get their messages through {node}",
           "Run 'hearsayctl status' on that member, or 'hearsay-bench --mode check' here, to find "
           "the slow members"},
          {"why=queues", "publishers wait, because this node's queues stay full",
           "Publish less, or give this node more CPU time. HEARSAY LINKS shows any slow link"}}},
    [IX(DELIVERIES_LAG)] =
        {HS_HEALTH_DELIVERIES_LAG,
         false,
         {{"why=peer", "broadcasts reach {node} more than a second late{link}", slow_peer},
          {"why=subscribers",
           "broadcasts arrive faster than this node can pass them to its subscribers",
           "Spread the subscribers over more nodes, add reactors, or publish less"}}},
    [IX(BUS_UNREACHED)] = {HS_HEALTH_BUS_UNREACHED,
                           false,
                           {{"",
                             "other members cannot connect to this node's bus port {port} at {ip}: "
                             "they have tried, and no inbound connection has arrived",
                             "Open that port in this host's firewall, or correct the announced "
                             "address. The ports of this host's services may be closed too"}}},
    [IX(BUS_DENIED)] = {HS_HEALTH_BUS_DENIED,
                        false,
                        {{"", "bus-allow keeps refusing connections, most recently from {ip}",
                          "Add that address to bus-allow if it belongs to this cluster"}}},
};

_Static_assert(sizeof(problems) / sizeof(problems[0]) == IX(KINDS), "each condition is a problem");

const struct condition_problem *conditions_problem(enum hs_events_kind kind)
{
    HS_ASSERT(kind >= HS_EVENTS_SPLIT && kind < HS_EVENTS_KINDS);
    return &problems[HS_CONDITION_IX(kind)];
}

/* join_report.c - what `join` tells the operator. Its rounds repeat, and so do their findings. */
#include "join_int.h"

#include <stdio.h>
#include <string.h>

bool join_report(struct join_reports *r, enum hs_log_level level, const char *subject,
                 const char *text)
{
    char line[HS_HOST_LEN + 2 * JOIN_WHY_LEN];
    bool is_new = true;
    snprintf(line, sizeof(line), "join %s: %s.", subject, text);
    if (level == HS_LOG_WARNING)
        snprintf(r->warning, sizeof(r->warning), "seed %.60s: %.300s", subject, text);
    uint64_t hash = hs_hash(line, strlen(line));
    for (uint32_t i = 0; i < r->n && i < JOIN_REPORTS_MAX; i++)
        is_new = is_new && r->hashes[i] != hash;
    if (is_new)
        r->hashes[r->n++ % JOIN_REPORTS_MAX] = hash;
    hs_log(is_new ? level : HS_LOG_VERBOSE, "%s", line);
    return is_new;
}

enum { ADDRESS_LEN = HS_IP_LEN + 8 };

static void put_address(const struct seed *s, char address[ADDRESS_LEN], char id[HS_ID_LEN + 1])
{
    snprintf(address, ADDRESS_LEN, "%s:%u", s->ip, (unsigned)s->port);
    snprintf(id, HS_ID_LEN + 1, "%.*s", HS_ID_LEN, s->id.hex);
}

void join_refuse(struct join_reports *r, struct hs_events *watch, const struct seed *seeds,
                 const struct seed *s)
{
    char address[ADDRESS_LEN], id[HS_ID_LEN + 1], text[JOIN_WHY_LEN];
    char other_address[ADDRESS_LEN] = "-", other[HS_ID_LEN + 1] = "-";
    const char *reason = "other-cluster";
    const char *detail = "belongs to a different cluster than this node. Remove the address from "
                         "join. To move this node there, stop it and delete its nodes.conf";
    if (s->verdict == JOIN_CONFLICT) {
        put_address(&seeds[s->other], other_address, other);
        reason = "seeds-disagree";
        detail = "belong to different clusters. Joining both would merge them and destroy data, so "
                 "neither is joined. Remove the wrong address from join";
    } else if (s->verdict == JOIN_OTHER_NAME) {
        reason = "other-name";
        detail = s->is_named ? "has another cluster name. Give both nodes the same 'fleet' or "
                               "'cluster-name', or remove the address from join"
                             : "has no cluster name. Give that node this cluster's name, or remove "
                               "the address from join";
    } else if (s->verdict == JOIN_OTHER_MODE) {
        reason = s->is_monitor ? "is-monitor" : "not-a-monitor";
        detail = s->is_monitor ? "runs with 'monitor', and this node does not; or it is an agent"
                               : "does not run with 'monitor'. List only guards that run with "
                                 "'monitor' in join, and never the servers";
    }
    put_address(s, address, id);
    snprintf(text, sizeof(text), "refused: %s%s%s %s", address, other[0] == '-' ? "" : " and ",
             other[0] == '-' ? "" : other_address, detail);
    const struct hs_log_field fields[] = {
        {"address", address}, {"node", id},       {"other_address", other_address},
        {"other", other},     {"reason", reason},
    };
    if (join_report(r, HS_LOG_WARNING, s->name, text))
        hs_events_tell_fields(watch, HS_EVENTS_JOIN_REFUSED, fields,
                              sizeof(fields) / sizeof(fields[0]));
}

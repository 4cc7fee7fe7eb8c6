/* moment.c - /api/moment: the members that this node saw down at one time, for the dashboard. */
#include "server.h"

#include "hearsay/json.h"

#include <stdlib.h>
#include <string.h>

enum { DIGITS_MAX = 18 };

static const char *const state_names[HS_DOWN_STATES] = {[HS_DOWN_SUSPECTED] = "suspected",
                                                        [HS_DOWN_UNSTABLE] = "unstable",
                                                        [HS_DOWN_FAILED] = "failed"};

static void put_down(struct hs_buffer *out, const char *key, const struct hs_down *d)
{
    hs_json_open(out, key, '{');
    hs_json_text(out, "id", d->id.hex, HS_ID_LEN);
    hs_json_string(out, "name", d->name);
    hs_json_string(out, "address", d->address);
    hs_json_string(out, "zone", d->zone);
    hs_json_string(out, "status", state_names[d->state]);
    hs_json_int(out, "from_ms", d->from_ms);
    hs_json_int(out, "until_ms", d->until_ms);
    hs_json_close(out, '}');
}

static void put_witnessed(struct hs_buffer *out, const struct hs_moment *m)
{
    hs_json_open(out, "totals", '{');
    for (enum hs_down_state state = HS_DOWN_NO + 1; state < HS_DOWN_STATES; state++)
        hs_json_int(out, state_names[state], m->counts[state]);
    hs_json_close(out, '}');
    hs_json_open(out, "down", '[');
    for (uint32_t i = 0; i < m->down_n; i++)
        put_down(out, NULL, &m->down[i]);
    hs_json_close(out, ']');
    if (m->focus.state != HS_DOWN_NO)
        put_down(out, "chosen", &m->focus);
}

enum MHD_Result moment_answer(struct hs_http *m, struct MHD_Connection *c)
{
    const char *at = MHD_lookup_connection_value(c, MHD_GET_ARGUMENT_KIND, "at");
    const char *node = MHD_lookup_connection_value(c, MHD_GET_ARGUMENT_KIND, "node");
    struct hs_node_id id = {{0}};
    struct hs_buffer out = {.p = NULL};
    struct hs_moment moment;

    if (at == NULL || at[0] == '\0' || at[strspn(at, "0123456789")] != '\0' ||
        strlen(at) > DIGITS_MAX)
        return http_answer_text(c, MHD_HTTP_BAD_REQUEST, "at= must be a time in Unix ms", NULL,
                                NULL);
    if (node != NULL && strlen(node) == HS_ID_LEN)
        memcpy(id.hex, node, HS_ID_LEN);
    int64_t at_ms = strtoll(at, NULL, 10);
    bool is_future = at_ms > hs_clock().wall.ms;

    hs_events_moment(m->conf.watch, at_ms, &id, &moment);
    hs_json_open(&out, NULL, '{');
    hs_json_int(&out, "since_ms", moment.since_ms);
    hs_json_bool(&out, "future", is_future);
    if (moment.is_known && !is_future)
        put_witnessed(&out, &moment);
    hs_json_close(&out, '}');
    return http_answer_json(c, &out);
}

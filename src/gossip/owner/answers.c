/* answers.c - holds replies to clients until the snapshot shows their effects. */
#include "owner_int.h"

/* PUBLISH changes no visible state, so its reply forces no snapshot. Otherwise publishers would
 * cause a copy per iteration while a large cluster is changing. */
void owner_answer(struct hs_owner *o, struct hs_request *req)
{
    o->answers_show = o->answers_show || (req->kind != HS_REQ_PUBLISH && req->kind != HS_REQ_REPLY);
    o->results_size -= req->results_size;
    req->next = NULL;
    *o->answers_end = req;
    o->answers_end = &req->next;
}

void owner_request_refuse(struct hs_request *req)
{
    req->err = HS_CMD_ERR_STOPPING;
    if (req->kind != HS_REQ_PUBLISH)
        return;
    req->number = req->cmd.publish.n;
    req->cmd.publish.n = 0;
}

void owner_answers_flush(struct hs_owner *o)
{
    struct hs_request *req = o->answers;
    o->answers = NULL;
    o->answers_end = &o->answers;
    o->answers_show = false;
    while (req != NULL) {
        struct hs_request *next = req->next;
        uint32_t r = hs_net_reactor_of(o->net, req->conn);
        HS_ASSERT(r < o->ports_n);
        owner_port_reply(&o->ports[r], req);
        req = next;
    }
}

void owner_command_answered(struct hs_owner *o, struct hs_request *req)
{
    struct hs_request **at = &o->asked;
    while (*at != req) {
        HS_ASSERT(*at != NULL);
        at = &(*at)->next;
    }
    *at = req->next;
    owner_answer(o, req);
}

void owner_commands_abandon(struct hs_owner *o)
{
    while (o->asked != NULL) {
        struct hs_request *req = o->asked;
        o->asked = req->next;
        owner_request_refuse(req);
        owner_answer(o, req);
    }
}

/* tag.c - HEARSAY TAG SET and DEL: change this node's tags in one step.
 *
 * The arguments are validated here. The owner applies them to the current tags, so that concurrent
 * commands cannot undo each other. */
#include "commands_int.h"

#include "hearsay/tags.h"

enum { FIRST_ARG = 3 };

static void refuse(struct session *s, enum hs_tags_err err)
{
    commands_error(s, "ERR The tags are unchanged: %s", hs_tags_err_text(err));
}

static void answer(struct hs_resp_sink *out, struct session *s, struct commands_request *r)
{
    if (r->base.err == HS_CMD_OK)
        hs_resp_simple(out, "OK");
    else if (r->base.err == HS_CMD_ERR_TAGS)
        refuse(s, (enum hs_tags_err)r->base.number);
    else if (r->base.err == HS_CMD_ERR_NOT_SAVED)
        commands_error(s, "ERR The tags are changed, but nodes.conf cannot be saved: see "
                          "hearsay_save_error in INFO persistence");
    else
        commands_error(s, "ERR The tags are unchanged: too many commands are waiting for the disk");
}

/* The keys of DEL get empty values. */
static enum hs_tags_err read_tags(const struct call *c, bool has_values, char tags[HS_TAGS_SIZE])
{
    enum hs_tags_err err = HS_TAGS_OK;
    for (size_t i = FIRST_ARG; i < c->argc && err == HS_TAGS_OK; i += has_values ? 2 : 1) {
        struct hs_arg value = has_values ? c->argv[i + 1] : (struct hs_arg){.p = ""};
        err = hs_tags_put(tags, &(struct hs_tag){c->argv[i].p, value.p, c->argv[i].n, value.n});
    }
    return err;
}

void commands_hearsay_tag(struct call *c)
{
    char tags[HS_TAGS_SIZE] = "";
    bool sets = commands_arg_is(&c->argv[2], "set");
    if (!sets && !commands_arg_is(&c->argv[2], "del")) {
        commands_sub_syntax(c);
        return;
    }
    if (sets && (c->argc - FIRST_ARG) % 2 != 0) {
        commands_wrong_arity(c);
        return;
    }
    enum hs_tags_err err = read_tags(c, sets, tags);
    if (err != HS_TAGS_OK) {
        refuse(c->s, err);
        return;
    }
    if (c->view->save_error[0] != '\0') {
        commands_error(c->s, "ERR The tags are unchanged: nodes.conf cannot be saved: %s",
                       c->view->save_error);
        return;
    }
    uint8_t *copy = hs_alloc(sizeof(tags));
    if (copy == NULL)
        commands_error(c->s, "ERR out of memory");
    struct commands_request *r = copy != NULL ? commands_request_new(c, HS_REQ_COMMAND) : NULL;
    if (r == NULL) {
        hs_free(copy);
        return;
    }
    r->bytes = memcpy(copy, tags, sizeof(tags));
    r->base.cmd.type = sets ? HS_CMD_TAGS_SET : HS_CMD_TAGS_DEL;
    r->base.cmd.tags = (const char *)copy;
    r->answer = answer;
}

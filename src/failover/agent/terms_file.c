/* terms_file.c - reads and writes nodes.conf.lease-PORT. */
#include "terms_file.h"

#include "hearsay/channel.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

void terms_file_path(const struct hs_conf *c, uint16_t port, char path[TERMS_PATH_LEN])
{
    snprintf(path, TERMS_PATH_LEN, "%s.lease-%u", c->cluster_config_file, port);
}

/* 0, -EBADMSG if the file is damaged, or another negative errno. */
static int load(const char *path, struct hs_lease_saved *out)
{
    char text[HS_CHANNEL_TEXT_LEN];
    struct hs_lease_request q;
    ssize_t n = hs_file_load(path, text, sizeof(text));
    if (n <= 0 || text[n - 1] != '\n' ||
        !hs_channel_get_request((struct hs_arg){text, (size_t)n - 1}, &q) ||
        q.verb != HS_LEASE_DISARM || q.term == 0 || q.terms.guards_n == 0 || q.terms.reopen_ms == 0)
        return n < 0 ? (int)n : -EBADMSG;
    *out = (struct hs_lease_saved){.server = q.server, .term = q.term, .terms = q.terms};
    out->is_open = q.fenced_ms != 0;
    out->is_fenced = q.number != 0;
    return 0;
}

bool terms_file_read(const char *path, struct hs_lease_saved *out)
{
    int err = load(path, out);
    if (err != 0 && err != -ENOENT)
        hs_log(HS_LOG_WARNING, "Agent: cannot read '%s': %s. The next lease replaces the file.",
               path, err == -EBADMSG ? "the file is damaged" : strerror(-err));
    return err == 0;
}

int terms_file_write(struct hs_save **out, const char *path, const struct hs_node_id *self,
                     const struct hs_lease_saved *saved, int done_fd)
{
    char text[HS_CHANNEL_TEXT_LEN];
    struct hs_lease_request q = {.verb = HS_LEASE_DISARM,
                                 .from = *self,
                                 .server = saved->server,
                                 .term = saved->term,
                                 .number = saved->is_fenced,
                                 .fenced_ms = saved->is_open ? saved->terms.reopen_ms : 0,
                                 .terms = saved->terms};
    size_t n = hs_channel_put_request(&q, text).n;
    text[n] = '\n';
    return hs_save_begin(out, path, text, n + 1, (struct hs_save_method){0}, done_fd);
}

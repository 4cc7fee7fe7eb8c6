/* io_choice.c - opens a reactor's back end.
 *
 * Some kernels charge rings to RLIMIT_MEMLOCK, which all processes of a user share. Only the real
 * rings show whether they fit. If any ring does not, all reactors use epoll.
 */
#include "conn/conn.h"

#include <errno.h>
#include <poll.h>

enum { AWAIT_MS = 5000 }; /* for the other reactors, whose threads may have failed to start */

static bool all_rings_fit(struct hs_net *n, int own_rc)
{
    if (own_rc == -ENOMEM)
        n->uses_epoll = true;
    n->rings_tried_n++;
    for (int ms = 0; ms < AWAIT_MS && n->rings_tried_n < n->conf.reactors; ms++)
        poll(NULL, 0, 1);
    return !n->uses_epoll;
}

int io_open(struct hs_reactor *r)
{
    if (!r->net->conf.epoll) {
        r->io = &io_by_uring;
        int rc = r->io->open(r);

        if (!r->net->conf.may_use_epoll || all_rings_fit(r->net, rc))
            return rc;
        r->io->close(r);
    }
    r->io = &io_by_epoll;
    return r->io->open(r);
}

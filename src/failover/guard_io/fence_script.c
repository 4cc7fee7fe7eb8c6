/* fence_script.c - asks guard-fence-script whether the host of a silent master is off.
 *
 *     SCRIPT ID IP PORT    exit 0: it is off, and stays off
 *
 * Where this process is the first of a container, somebody else takes the status of every
 * child. So a shell says "off" into a pipe after the script has ended well.
 */
#include "guard_io_int.h"

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>

enum { LIMIT_MS = 10000 };

#define COMMAND "\"$0\" \"$@\" >/dev/null 2>&1 && echo off"

void guard_io_fence(struct hs_guard_io *p, hs_ix node)
{
    const struct hs_guard_node *n = hs_guard_node(p->guard, node);
    struct fence *f = p->fences;
    const char *script = p->settings.guard_fence_script;
    char id[HS_ID_LEN + 1], port[8];
    const char *const argv[] = {"/bin/sh", "-c", COMMAND, script, id, n->ip, port, NULL};
    int ends[2];
    for (uint32_t i = 0; i < GUARD_IO_FENCES_MAX; i++) {
        if (p->fences[i].pid != 0 && !p->fences[i].is_over && p->fences[i].node == node)
            return; /* it is asked */
        if (p->fences[i].pid == 0)
            f = &p->fences[i];
    }
    if (f->pid != 0 || pipe2(ends, O_CLOEXEC | O_NONBLOCK) != 0)
        return; /* the guard asks again */
    snprintf(id, sizeof(id), "%.*s", HS_ID_LEN, n->id.hex);
    snprintf(port, sizeof(port), "%u", (unsigned)(n->port != 0 ? n->port : n->tls_port));
    *f = (struct fence){.node = node, .life = n->life, .fd = ends[0], .since = p->now};
    int err = hs_spawn(&f->pid, ends[1], argv);
    close(ends[1]);
    if (err == 0)
        return;
    hs_log(HS_LOG_WARNING, "Guard: cannot run guard-fence-script '%s': %s", script, strerror(-err));
    close(f->fd);
    f->pid = 0;
}

/* A device that hangs may keep its process from ending, and must not keep the guard. */
static void bury(struct fence *f)
{
    if (waitpid(f->pid, NULL, WNOHANG) != 0)
        f->pid = 0;
}

static void end(struct hs_guard_io *p, struct fence *f, bool off)
{
    struct event e = {.e = {.type = HS_GUARD_EV_FENCED, .node = f->node, .ok = off}};
    kill(-f->pid, SIGKILL); /* what it left behind; nobody of that group is nothing to stop */
    close(f->fd);
    f->is_over = true;
    bury(f);
    if (hs_guard_node(p->guard, f->node)->life == f->life)
        guard_io_tell(p, &e);
}

void guard_io_look_at_fences(struct hs_guard_io *p)
{
    char said[8];
    for (uint32_t i = 0; i < GUARD_IO_FENCES_MAX; i++) {
        struct fence *f = &p->fences[i];
        if (f->pid != 0 && f->is_over)
            bury(f);
        bool runs = f->pid != 0 && !f->is_over;
        ssize_t n = runs ? read(f->fd, said, sizeof(said)) : -1;
        if (n >= 0)
            end(p, f, n >= 4 && memcmp(said, "off\n", 4) == 0);
        else if (runs && p->now - f->since > LIMIT_MS)
            end(p, f, false);
    }
}

void guard_io_end_fences(struct hs_guard_io *p)
{
    for (uint32_t i = 0; i < GUARD_IO_FENCES_MAX; i++)
        if (p->fences[i].pid != 0 && !p->fences[i].is_over)
            end(p, &p->fences[i], false);
}

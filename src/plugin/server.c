/* server.c - the helpers that the daemon shares with plug-ins. */
#include "hearsay/server.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

int hs_server_fail(const struct hs_server *s, int code, const char *fmt, ...)
{
    char text[2048];
    va_list args;
    va_start(args, fmt);
    vsnprintf(text, sizeof(text), fmt, args);
    va_end(args);
    fprintf(stderr, "hearsayd: %s\n", text);
    if (s->has_logfile)
        hs_log(HS_LOG_WARNING, "%s", text);
    return code;
}

void hs_server_reload_failed(struct hs_status_reload *outcome, const char *effect, const char *why)
{
    hs_log(HS_LOG_WARNING, "%s: %s.", effect, why);
    if (outcome->error[0] == '\0')
        snprintf(outcome->error, sizeof(outcome->error), "%.*s", (int)sizeof(outcome->error) - 1,
                 why);
}

int hs_server_start_thread(const struct hs_server *s, struct hs_thread *thread, const char *name,
                           void *(*run)(void *), void *arg)
{
    /* It inherits the name. Another thread's is a file under /proc, which a
     * process that has shut itself in cannot write. */
    char own[16];
    pthread_getname_np(pthread_self(), own, sizeof(own));
    pthread_setname_np(pthread_self(), name);
    int err = pthread_create(&thread->id, NULL, run, arg);
    thread->is_started = err == 0;
    pthread_setname_np(pthread_self(), own);
    if (err != 0)
        return hs_server_fail(s, HS_EXIT_REFUSED, "Cannot start the thread '%s': %s.", name,
                              strerror(err));
    return HS_EXIT_OK;
}

void hs_server_join_thread(struct hs_thread *thread)
{
    if (thread->is_started)
        pthread_join(thread->id, NULL);
    thread->is_started = false;
}

uint32_t hs_server_readers(struct hs_server *s, uint32_t n)
{
    HS_ASSERT(s->next_reader + n <= s->readers_n);
    s->next_reader += n;
    return s->next_reader - n;
}

bool hs_server_lacks_address(int err)
{
    return err == -EADDRNOTAVAIL || err == -EAFNOSUPPORT || err == -EPFNOSUPPORT ||
           err == -EPROTONOSUPPORT || err == -ESOCKTNOSUPPORT || err == -ENOPROTOOPT ||
           err == -ENODEV;
}

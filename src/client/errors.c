/* errors.c - classifies and explains a server's error replies. */
#include "hearsay/session.h"

#include <stdio.h>
#include <string.h>

static const char unknown_command[] = "ERR unknown command";

bool hs_reply_contains(const struct hs_reply *r, const char *text)
{
    return r->n > 0 && memmem(r->text, r->n, text, strlen(text)) != NULL;
}

/* An unknown command was renamed, which is how commands were disabled before ACLs. */
bool hs_reply_is_denial(const struct hs_reply *r)
{
    return r->type == HS_REPLY_ERROR &&
           (hs_reply_starts(r, "NOAUTH") || hs_reply_starts(r, "NOPERM") ||
            hs_reply_starts(r, "DENIED") || hs_reply_starts(r, unknown_command));
}

bool hs_reply_is_busy(const struct hs_reply *r)
{
    return r->type == HS_REPLY_ERROR &&
           (hs_reply_starts(r, "BUSY") || hs_reply_starts(r, "LOADING"));
}

/* "unknown command" repeats the arguments, which may be a password. */
void hs_reply_quote(const struct hs_reply *r, char out[HS_SESSION_ERROR_LEN])
{
    size_t n = hs_reply_starts(r, unknown_command) ? strlen(unknown_command) : r->n;
    n = n < HS_SESSION_ERROR_LEN ? n : HS_SESSION_ERROR_LEN - 1;
    for (size_t i = 0; i < n; i++)
        out[i] = (char)(r->text[i] >= ' ' && r->text[i] <= '~' ? r->text[i] : '?');
    out[n > 0 && out[n - 1] == '.' ? n - 1 : n] = '\0';
}

bool hs_session_explain(const struct hs_session *s, const struct hs_reply *error,
                        const char *command, const char *permission, char *out, size_t out_n)
{
    char text[HS_SESSION_ERROR_LEN];
    bool needs_login = hs_reply_starts(error, "NOAUTH"),
         is_denied = hs_reply_starts(error, "NOPERM");
    bool is_standalone = hs_reply_contains(error, "cluster support disabled");
    hs_reply_quote(error, text);
    if (s->login_error[0] != '\0' && (needs_login || is_denied))
        snprintf(out, out_n,
                 "the login was refused (%s). Check guard-auth-user and guard-auth-pass",
                 s->login_error);
    else if (needs_login)
        snprintf(out, out_n,
                 "it requires a password. Set guard-auth-pass, and guard-auth-user if the servers "
                 "use ACLs");
    else if (is_denied)
        snprintf(out, out_n, "%s was denied (%s). Give the user %s", command, text, permission);
    else if (is_standalone)
        snprintf(out, out_n, "it is not in cluster mode. Name a server with 'cluster-enabled yes'");
    else
        snprintf(out, out_n, "%s failed (%s)", command, text);
    return needs_login || is_denied || is_standalone;
}

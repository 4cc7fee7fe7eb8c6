/* publish.c - the publish command: PUBLISH for hosts without redis-cli. */
#include "ctl.h"

enum { JOIN_MS = 10000 }; /* a starting member holds a PUBLISH for up to this time */

enum exit_status run_publish(const struct options *o)
{
    struct server s;

    server_open_hearsayd(&s, o);
    s.remote.reply_ms += JOIN_MS;
    struct hs_reply receivers = server_call(&s, WORDS("PUBLISH", o->args[0], o->args[1]));

    if (receivers.type != HS_REPLY_INTEGER)
        die(EXIT_CANNOT_ASK, "%s sent a malformed reply to PUBLISH", s.address);
    if (output_is_json()) {
        json_open(NULL, '{');
        json_bool("ok", true);
        json_number("subscribers", receivers.number);
        json_close('}');
    } else {
        say_line(PLAIN,
                 "Published. 'hearsayctl ask' also confirms that the members have a message.");
    }
    server_close(&s);
    return EXIT_OK;
}

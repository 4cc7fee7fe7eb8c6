/* url_limit.h - the limits of a URL on the HTTP ports.
 *
 * If the parameters of a URL exhaust a connection's memory, libmicrohttpd 0.9.75 neither replies
 * nor closes. A port therefore checks each URL before the library parses it.
 *
 * Threads: any.
 */
#ifndef HEARSAY_URL_LIMIT_H
#define HEARSAY_URL_LIMIT_H

#include <stdbool.h>
#include <stddef.h>

bool hs_url_fits(const char *url, size_t bytes_max, size_t parameters_max);
/* Sends status 414 on a plain socket, as far as it takes the reply, and hangs up. */
void hs_url_refuse(int fd, const char *why);

#endif

/* url_limit.c - refuses a URL that is too long for an HTTP port. */
#include "hearsay/url_limit.h"

#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

bool hs_url_fits(const char *url, size_t bytes_max, size_t parameters_max)
{
    size_t parameters_n = 0;
    for (const char *p = strchr(url, '?'); p != NULL; p = strchr(p + 1, '&'))
        parameters_n++;
    return parameters_n <= parameters_max && strlen(url) <= bytes_max;
}

void hs_url_refuse(int fd, const char *why)
{
    char reply[512];
    snprintf(reply, sizeof(reply),
             "HTTP/1.1 414 URI Too Long\r\nConnection: close\r\nContent-Type: text/plain\r\n"
             "Content-Length: %zu\r\n\r\n%s",
             strlen(why), why);
    (void)send(fd, reply, strlen(reply), MSG_NOSIGNAL);
    shutdown(fd, SHUT_RDWR);
}

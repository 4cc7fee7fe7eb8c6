/* client_int.h - what the files of the client share. */
#ifndef HEARSAY_CLIENT_INT_H
#define HEARSAY_CLIENT_INT_H

#include "hearsay/client.h"

/* stream.c. The first two return err, so that a failure is one statement. */
int client_fail(struct hs_remote *r, int err, const char *text);
int client_fail_errno(struct hs_remote *r, int err);
void client_deadline(struct hs_remote *r, int64_t limit_ms);
/* Waits for poll events until the deadline. */
int client_await(struct hs_remote *r, short events);
/* After an SSL call that returned result <= 0: waits until it can be repeated, or fails. */
int client_await_tls(struct hs_remote *r, int result);
int client_send(struct hs_remote *r, const char *p, size_t n);
/* At least one byte. */
int client_receive(struct hs_remote *r, char *p, size_t n, size_t *got);

/* tls.c */
int client_handshake(struct hs_remote *r, const struct hs_remote_conf *conf);

#endif

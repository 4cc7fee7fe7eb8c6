/* dispatch.h - the entry points for the back ends and the loop. */
#ifndef REACTOR_DISPATCH_H
#define REACTOR_DISPATCH_H

#include "conn/conn.h"

/* ---- accept.c ---- */
void accept_arm_due(struct hs_reactor *r);
/* Whether any listener of this reactor has no accept pending. */
bool accept_waits(const struct hs_reactor *r);
void accept_end_clients(struct hs_reactor *r);
/* `res` is a descriptor or a negative errno. `more` means that the accept stays armed. */
void accept_done(struct hs_reactor *r, uint32_t listener, int res, bool more);
void accept_adopt(struct hs_reactor *r, int fd, enum hs_listen kind);
/* Opens the clients that reactor 0 has assigned to this reactor. */
void accept_arrivals(struct hs_reactor *r);

/* ---- dispatch.c ---- */
/* Completes a receive. `res` is a byte count, 0 for EOF, or a negative errno. The data is in `buf`,
 * or at recv_wanted().to if `buf` is BUF_NIL. EAGAIN, ENOBUFS and ECANCELED only require a new
 * receive. */
void recv_done(struct hs_reactor *r, struct conn *c, int res, uint16_t buf, bool more);
/* Processes received input until the input, the memory or the budget runs out. */
void recv_work(struct hs_reactor *r, struct conn *c);
/* Completes a send. `res` is a negative errno or the bytes sent, which may be short or 0. */
void send_done(struct hs_reactor *r, struct conn *c, int res);
void send_expire(struct hs_reactor *r);
/* Resumes the connections that ran out of budget, ring space or memory. */
void recv_resume(struct hs_reactor *r);
void client_reply(struct hs_reactor *r, const struct hs_out_reply *out);
struct recv_plan recv_wanted(struct hs_reactor *r, struct conn *c);

/* ---- phases.c ---- */
/* Has no effect if a later phase is already ordered. Any thread. */
void phase_order(struct hs_reactor *r, enum phase phase);
/* Call once per iteration. Returns false once the loop may exit. */
bool phase_review(struct hs_reactor *r);

/* ---- flush.c ---- */
void flush_all(struct hs_reactor *r);

#endif

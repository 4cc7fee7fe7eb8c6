/* lease.pml - one term of one master's lease. Rule numbers refer to docs/internals/lease.md.
 *
 * tests/models/run.sh searches it whole, and again with each seeded bug (-DBUG=NAME).
 *
 * A message that was sent can be received at any later time, any number of times, or never. That
 * covers loss, delay, reordering, partitions and stalls. Time appears only as an order of events:
 * a grantor's wait ends after the expiry of every ticket that existed when the wait began. The
 * simulation checks the durations. The holder issues one ticket or disarms, because either alone
 * opens the port. Every grantor has heard an earlier, expired renewal. One grantor may restart.
 */
#ifndef GUARDS
#define GUARDS 3
#define WITNESSES 1
#define REVOKERS 1
#endif
#define N (GUARDS + WITNESSES)

#define NO_WITNESS 1       /* guards revoke without a witness */
#define NO_MAJORITY 2      /* one guard and a witness revoke */
#define ONE_WITNESS 3      /* one witness grants */
#define NO_WAIT 4          /* a grantor promises before the lease has expired */
#define LATE_OPEN 5        /* a ticket's timeout starts at the grant */
#define BROKEN_PROMISE 6   /* a grantor grants although it has promised */
#define UNSAVED 7          /* a promise is confirmed before it is on disk */
#define HASTY_DISARM 8     /* the holder lifts the fence without a quorum */
#define DISARMED_REVOKED 9 /* a grantor promises after it has agreed to a disarm */
#define EARLY_RELEASE 10   /* a guard releases while its order can still win */
#define SHARED_RELEASE 11  /* one guard's release frees another guard's claim */
#define LATE_ORDER 12      /* a guard orders too close to the fence's timeout */
#define UNENFORCED 13      /* the holder does not enforce the fence again after a flush */
#define STALE_TERMS 14     /* a holder without its state ends an older term */
#define TIMED_REOPEN 15    /* a living agent lets its fence time out */
#define TIMED_PROMISE 16   /* a promise ends by time */
#define NO_DOUBT 17        /* a master that was replaced after its exit returns without a fence */
#define LOST_FILE 18       /* a reboot loses the agent's state, but not the server's */
#define EARLY_CHECK 19     /* a guard checks the replicas while an order can still win */
#define BLIND_CHECK 20     /* a guard calls a master unreplaced without asking the replicas */
#define NO_OBJECTION 21    /* a guard agrees to disarm a restarted master that it has replaced */
#define NO_ROUND 22        /* the holder of a restarted master does not wait for objections */
#ifndef BUG
#define BUG 0
#endif

/* A set of grantors has a bit for each guard, then one for each witness. */
#define BIT(i) (1 << (i))
#define HAS(set, i) (((set) >> (i)) & 1)
#define DROP(set, i) set = set & ~BIT(i)
#define ALL_WITNESSES (BIT(N) - BIT(GUARDS))
#define GUARDS_IN(set) (HAS(set, 0) + (GUARDS > 1) * HAS(set, 1) + (GUARDS > 2) * HAS(set, 2))
#define MOST_GUARDS(set) (2 * GUARDS_IN(set) > GUARDS)
#define A_WITNESS(set) (((set) & ALL_WITNESSES) != 0)
#define CAN_GRANT(set) (MOST_GUARDS(set) || ((set) & ALL_WITNESSES) == ALL_WITNESSES || \
                        (BUG == ONE_WITNESS && A_WITNESS(set)))
#define CAN_REVOKE(set) ((MOST_GUARDS(set) || (BUG == NO_MAJORITY && GUARDS_IN(set) > 0)) && \
                         (A_WITNESS(set) || BUG == NO_WITNESS))

mtype = {unissued, live, expired, asking, ordered, won, releasing, in_window, late, overdue};

/* The holder and its kernel. */
mtype ticket = unissued;
bool is_opened, is_disarming, is_lifted;
bool is_agent_dead;
bool has_exited;    /* the server, which the guards then replace without a revocation */
bool is_new_process; /* has_restarted in its DISARM */
byte granted, objections;

/* The grantors. `claims` has a set of grantors for each revoker. */
byte armed = BIT(N) - 1, waiting, disarmed, promised, orphaned, on_disk, restarted;
byte claims[REVOKERS];
bool has_restarted;

/* The revokers, and the time since the lease's last extension. */
mtype state[REVOKERS] = asking;
byte agreed[REVOKERS];
mtype era = in_window;
bool is_replaced;
bool is_unprotected; /* an order came too late to end before the fence is overdue */

/* A server may stall or restart at any time, so its own protection counts only without an agent. */
#define HAS_TIMED_OUT (era == overdue && (is_agent_dead || BUG == TIMED_REOPEN))
#define PORT_IS_OPEN (is_lifted || (is_opened && ticket == live) || HAS_TIMED_OUT)
#define OLD_MASTER_REFUSES (has_exited || (is_agent_dead && era == overdue && !is_unprotected))

/* Rule 14 assumes that a guard that knows the successor answers within the holder's round. */
#define IS_UNOPPOSED (BUG == NO_ROUND || (GUARDS_IN(granted | objections) > 0 && objections == 0))

active proctype holder()
{
end:
    do
    :: d_step { ticket == unissued && !is_disarming -> ticket = live } /* rule 1 */
    :: d_step { ticket == live -> ticket = expired; waiting = 0 }
    :: d_step { ticket != unissued && !is_opened && CAN_GRANT(granted) -> /* rule 2 */
            is_opened = true;
            ticket = (BUG == LATE_OPEN -> live : ticket) }
    :: d_step { ticket == unissued -> is_disarming = true }
    :: d_step { is_disarming && (CAN_GRANT(granted) || BUG == HASTY_DISARM) && /* rule 4 */
                (!is_new_process || IS_UNOPPOSED) ->
            is_lifted = true }
    /* Rule 12. The pin covers the time until the repair. */
    :: d_step { BUG == UNENFORCED -> is_lifted = true }
    /* Rule 13. Every grantor agrees to the end of an older term. */
    :: d_step { is_disarming && BUG == STALE_TERMS -> is_lifted = true }
    /* Rule 14. A reboot removes the fence, and the next agent restores it from its file. */
    :: d_step { BUG == LOST_FILE -> is_lifted = true }
    /* Rule 14. The term of a crashed master ends, and its next process asks to be disarmed. */
    :: d_step { is_lifted && !is_replaced -> has_exited = true; is_replaced = true }
    :: d_step { has_exited ->
            has_exited = false;
            is_new_process = true; granted = 0;
            is_disarming = true; ticket = expired; is_opened = true;
            is_lifted = BUG == NO_DOUBT }
    /* Rule 15. */
    :: d_step { (era == overdue || BUG == EARLY_CHECK) && (!is_replaced || BUG == BLIND_CHECK) ->
            is_lifted = true }
    :: d_step { era == in_window -> era = late }
    :: d_step { era == late -> era = overdue }
    :: d_step { era == overdue -> is_agent_dead = true }; break /* rule 3 */
    od
}

#define ME (_pid - 1)

inline revoke(r) /* rules 6 and 7 */
{
    state[r] == asking && HAS(armed, ME) && (!HAS(waiting, ME) || BUG == NO_WAIT) &&
        (!HAS(disarmed, ME) || BUG == DISARMED_REVOKED) ->
    promised = promised | BIT(ME);
    claims[r] = claims[r] | BIT(ME);
    agreed[r] = agreed[r] | ((HAS(on_disk, ME) || BUG == UNSAVED) << ME)
}

inline release(r) /* rule 8 */
{
    state[r] == releasing && HAS(claims[r], ME) ->
    DROP(claims[r], ME);
    if
    :: !HAS(orphaned, ME) && (!HAS(claims[0] | claims[REVOKERS - 1], ME) || BUG == SHARED_RELEASE) ->
        DROP(promised, ME);
        DROP(on_disk, ME)
    :: else
    fi
}

active [N] proctype grantor()
{
end:
    do
    /* Rule 5. A restarted grantor rejects the stamp of a request that is older than its start. */
    :: d_step { ticket != unissued && !is_new_process && !HAS(disarmed, ME) &&
                !HAS(restarted, ME) ->
            armed = armed | BIT(ME);
            waiting = waiting | ((ticket == live) << ME);
            granted = granted | ((!HAS(promised, ME) || BUG == BROKEN_PROMISE) << ME) }
    :: d_step { is_disarming && !HAS(promised, ME) ->
            disarmed = disarmed | BIT(ME);
            if
            :: is_new_process && is_replaced && ME < GUARDS && BUG != NO_OBJECTION -> /* rule 14 */
                objections = objections | BIT(ME)
            :: else -> granted = granted | BIT(ME)
            fi }
    :: d_step { era == overdue && BUG == TIMED_PROMISE -> DROP(promised, ME) }
    :: d_step { revoke(0) }
    :: d_step { revoke(REVOKERS - 1) }
    :: d_step { release(0) }
    :: d_step { release(REVOKERS - 1) }
    :: d_step { HAS(promised, ME) -> on_disk = on_disk | BIT(ME) }
    :: d_step { !has_restarted ->
            has_restarted = true;
            DROP(armed, ME); DROP(waiting, ME); DROP(disarmed, ME);
            DROP(claims[0], ME); DROP(claims[REVOKERS - 1], ME);
            promised = (promised & ~BIT(ME)) | (on_disk & BIT(ME));
            orphaned = orphaned | (on_disk & BIT(ME));
            restarted = restarted | ((ticket != unissued || is_disarming) << ME) }
    od
}

#define R (_pid - 1 - N)

active [REVOKERS] proctype revoker()
{
end:
    do
    :: d_step { state[R] == asking && CAN_REVOKE(agreed[R]) && /* rules 9 and 10 */
                (era == in_window || BUG == LATE_ORDER) ->
            state[R] = ordered;
            is_unprotected = is_unprotected || era != in_window }
    :: d_step { state[R] == ordered && (era != overdue || is_unprotected) ->
            state[R] = won; is_replaced = true }
    :: d_step { state[R] == ordered -> state[R] = releasing } /* rule 11: the order is void */
    :: d_step { state[R] == asking || (state[R] == won && BUG == EARLY_RELEASE) ->
            state[R] = releasing;
            agreed[R] = 0 }
    od
}

/* Two masters are never open to clients through a guard's order. */
active proctype invariant()
{
end:
    d_step { is_replaced && PORT_IS_OPEN && !OLD_MASTER_REFUSES -> assert(false) }
}

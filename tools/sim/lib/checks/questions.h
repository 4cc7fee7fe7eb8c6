/* questions.h - the checker of asks (questions.c). */
#ifndef HEARSAY_SIM_QUESTIONS_H
#define HEARSAY_SIM_QUESTIONS_H

#include "hearsay/asks.h"
#include "hearsay/sim.h"

enum question_kind { QUESTION_ASK, QUESTION_POLL, QUESTION_SURVEY };

/* What a member of an ask's audience has really done. */
struct truth {
    struct hs_node_id id;
    uint32_t host, life; /* the process that had this ID when the ask began; life 0 for none */
    uint8_t replies_n;   /* the most that one process has sent */
    bool is_handed;
    uint8_t verdict; /* of the result: 0 if confirmed, otherwise 1 + enum hs_ask_reason */
};

struct question {
    struct question *older;
    enum question_kind kind;
    uint8_t token[HS_ASK_TOKEN_LEN];
    uint32_t asker;
    int64_t started_at, handed_at, ended_at; /* the last delivery; NEVER while the ask is open */
    int64_t ends_ms;                         /* on the asker's clock */
    uint64_t reports_n;                      /* frames that reached the asker meanwhile */
    bool is_measured;
    uint8_t *sent_n; /* replies by host */
    uint32_t audience_n;
    struct truth audience[]; /* by ID */
};

struct words;
/* Call after the step that has published the message of `cmd`. */
struct question *questions_started(struct hs_sim *s, uint32_t i, enum question_kind kind,
                                   const struct hs_cmd *cmd);
struct question *questions_find(const struct hs_sim *s, const uint8_t *token);
uint32_t questions_subscribers(const struct hs_sim *s, const struct question *q, uint32_t i);
void questions_handed(struct hs_sim *s, struct question *q, uint32_t i);
/* The value of the next reply on host i. */
uint8_t questions_reply(struct hs_sim *s, struct question *q, uint32_t i);
void questions_ended(struct hs_sim *s, struct question *q, const struct hs_ask_result *r);
struct hs_sim_asks questions_figures(const struct hs_sim *s);
bool questions_hold(struct hs_sim *s, const struct words *w, bool *known, char *why, size_t n);
void questions_fini(struct hs_sim *s);

#endif

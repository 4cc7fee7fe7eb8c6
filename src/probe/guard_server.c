/* guard_server.c - answers the signed questions of another guard. See guard_client.c.
 *
 * The asker signs first, so a client without the key never obtains a signature.
 */
#include "probe_int.h"

bool hs_probe_hello(struct hs_probe_channel *ch, const struct hs_node_id *self,
                    const struct hs_arg *asker, const struct hs_arg *nonce)
{
    *ch = (struct hs_probe_channel){.answerer = *self};
    if (asker->n != HS_ID_LEN || !hs_wire_id_valid((const uint8_t *)asker->p) ||
        memcmp(asker->p, self->hex, HS_ID_LEN) == 0 || nonce->n != HS_PROBE_NONCE_LEN)
        return false;
    memcpy(ch->asker.hex, asker->p, HS_ID_LEN);
    memcpy(ch->nonces[0], nonce->p, HS_PROBE_NONCE_LEN);
    ch->is_open = probe_nonce(ch->nonces[1]);
    return ch->is_open;
}

enum hs_probe_signed hs_probe_ask_signed(struct hs_probe *p, struct hs_probe_channel *ch,
                                         const char *key, const struct hs_arg args[2],
                                         char text[HS_PROBE_SIGNED_LEN])
{
    struct hs_arg words[QUESTION_ARGS];
    struct message m = {DIRECTION_QUESTION, ch->sequence++, args[1]};
    char *answer = text + PROBE_SIGNATURE_LEN;
    if (!probe_verify(ch, key, &m, &args[0]))
        return HS_PROBE_SIGNED_FORGED;
    if (!probe_split(m.text.p, m.text.n, words) || words[1].n != HS_ID_LEN ||
        memcmp(words[1].p, ch->asker.hex, HS_ID_LEN) != 0 ||
        !hs_probe_ask(p, words, QUESTION_ARGS, answer))
        return HS_PROBE_SIGNED_INVALID;
    m.direction = DIRECTION_ANSWER;
    m.text = (struct hs_arg){answer, strlen(answer)};
    return probe_sign(ch, key, &m, text) ? HS_PROBE_SIGNED_OK : HS_PROBE_SIGNED_FORGED;
}

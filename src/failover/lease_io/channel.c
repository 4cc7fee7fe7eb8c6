/* channel.c - the handshake, and the signatures of requests and replies.
 *
 * The asker signs first, so a client without the key never obtains a signature.
 */
#include "hearsay/channel.h"

#include <openssl/crypto.h>
#include <openssl/hmac.h>
#include <string.h>
#include <sys/random.h>

static const char label[] = "hearsay guard 1";

enum direction { DIRECTION_REQUEST = 'Q', DIRECTION_REPLY = 'A' };

struct message {
    enum direction direction;
    uint64_t sequence;
    struct hs_arg text;
};

static bool make_nonce(char out[HS_CHANNEL_NONCE_LEN])
{
    uint8_t bytes[HS_CHANNEL_NONCE_LEN / 2];
    if (getrandom(bytes, sizeof(bytes), GRND_NONBLOCK) != (ssize_t)sizeof(bytes))
        return false;
    hs_hex_encode(bytes, sizeof(bytes), out);
    return true;
}

static bool sign(const struct hs_channel *ch, const char *key, const struct message *m,
                 char out[HS_CHANNEL_SIGNATURE_LEN])
{
    /* Every field before the text has a fixed length, so no two messages share an encoding. */
    struct {
        char label[sizeof(label)];
        struct hs_node_id asker, answerer;
        char nonces[2][HS_CHANNEL_NONCE_LEN];
        uint8_t direction, sequence[8];
        char text[HS_CHANNEL_TEXT_LEN];
    } in = {.asker = ch->asker, .answerer = ch->answerer, .direction = (uint8_t)m->direction};
    _Static_assert(_Alignof(struct hs_node_id) == 1, "the input has no padding");
    uint8_t mac[HS_CHANNEL_SIGNATURE_LEN / 2];
    if (!ch->is_open || key[0] == '\0' || m->text.n > sizeof(in.text))
        return false;
    memcpy(in.label, label, sizeof(label));
    memcpy(in.nonces, ch->nonces, sizeof(in.nonces));
    for (size_t i = 0; i < sizeof(in.sequence); i++)
        in.sequence[i] = (uint8_t)(m->sequence >> (8 * i));
    memcpy(in.text, m->text.p, m->text.n);
    if (HMAC(EVP_sha256(), key, (int)strlen(key), (const uint8_t *)&in,
             sizeof(in) - sizeof(in.text) + m->text.n, mac, NULL) == NULL)
        return false;
    hs_hex_encode(mac, sizeof(mac), out);
    return true;
}

static bool verify(const struct hs_channel *ch, const char *key, const struct message *m,
                   const struct hs_arg *signature)
{
    char expected[HS_CHANNEL_SIGNATURE_LEN];
    return signature->n == sizeof(expected) && sign(ch, key, m, expected) &&
           CRYPTO_memcmp(expected, signature->p, sizeof(expected)) == 0;
}

void hs_channel_prepare(void)
{
    char unused[HS_CHANNEL_SIGNATURE_LEN];
    sign(&(struct hs_channel){.is_open = true}, label, &(struct message){.text = {"", 0}}, unused);
}

/* ---- the side that connects ---- */

static void begin_command(struct hs_channel_command *out, const char *verb)
{
    out->args[0] = (struct hs_arg){"HEARSAY", 7};
    out->args[1] = (struct hs_arg){"GUARD", 5};
    out->args[2] = (struct hs_arg){verb, strlen(verb)};
    out->args_n = 3;
}

bool hs_channel_hello(struct hs_channel *ch, const struct hs_node_id *self,
                      const struct hs_node_id *peer, struct hs_channel_command *out)
{
    *ch = (struct hs_channel){.asker = *self, .answerer = *peer};
    begin_command(out, "HELLO");
    out->args[out->args_n++] = (struct hs_arg){ch->asker.hex, HS_ID_LEN};
    out->args[out->args_n++] = (struct hs_arg){ch->nonces[0], HS_CHANNEL_NONCE_LEN};
    return make_nonce(ch->nonces[0]);
}

bool hs_channel_open(struct hs_channel *ch, const struct hs_reply *reply)
{
    if (reply->type != HS_REPLY_BULK || reply->n != HS_CHANNEL_NONCE_LEN)
        return false;
    memcpy(ch->nonces[1], reply->text, reply->n);
    ch->is_open = true;
    return true;
}

bool hs_channel_request(struct hs_channel *ch, const char *key, struct hs_arg text,
                        struct hs_channel_command *out)
{
    begin_command(out, key[0] != '\0' ? "SIGNED" : "LEASE");
    if (key[0] != '\0') {
        struct message m = {DIRECTION_REQUEST, ch->requests_n, text};
        if (!sign(ch, key, &m, out->signature))
            return false;
        out->args[out->args_n++] = (struct hs_arg){out->signature, sizeof(out->signature)};
        ch->requests_n++;
    }
    out->args[out->args_n++] = text;
    return true;
}

enum hs_channel_result hs_channel_reply(struct hs_channel *ch, const char *key,
                                        const struct hs_reply *reply, struct hs_arg *text)
{
    uint64_t sequence = ch->replies_n++;
    struct hs_arg signature = {reply->text, key[0] != '\0' ? HS_CHANNEL_SIGNATURE_LEN : 0};
    if (reply->type == HS_REPLY_ERROR && hs_reply_starts(reply, "ERR "))
        return HS_CHANNEL_UNSERVED;
    if (reply->type != HS_REPLY_BULK || reply->n < signature.n)
        return HS_CHANNEL_REFUSED;
    *text = (struct hs_arg){reply->text + signature.n, reply->n - signature.n};
    bool is_valid =
        key[0] == '\0' ||
        verify(ch, key, &(struct message){DIRECTION_REPLY, sequence, *text}, &signature);
    return is_valid ? HS_CHANNEL_OK : HS_CHANNEL_REFUSED;
}

/* ---- the side that accepts ---- */

bool hs_channel_accept(struct hs_channel *ch, const struct hs_node_id *self,
                       const struct hs_arg *asker, const struct hs_arg *nonce)
{
    *ch = (struct hs_channel){.answerer = *self};
    if (asker->n != HS_ID_LEN || !hs_wire_id_valid((const uint8_t *)asker->p) ||
        memcmp(asker->p, self->hex, HS_ID_LEN) == 0 || nonce->n != HS_CHANNEL_NONCE_LEN)
        return false;
    memcpy(ch->asker.hex, asker->p, HS_ID_LEN);
    memcpy(ch->nonces[0], nonce->p, HS_CHANNEL_NONCE_LEN);
    ch->is_open = make_nonce(ch->nonces[1]);
    return ch->is_open;
}

bool hs_channel_verify(struct hs_channel *ch, const char *key, const struct hs_arg *signature,
                       struct hs_arg text)
{
    return verify(ch, key, &(struct message){DIRECTION_REQUEST, ch->requests_n++, text}, signature);
}

bool hs_channel_sign(const struct hs_channel *ch, const char *key, struct hs_arg text,
                     char out[HS_CHANNEL_SIGNATURE_LEN])
{
    return sign(ch, key, &(struct message){DIRECTION_REPLY, ch->requests_n - 1, text}, out);
}

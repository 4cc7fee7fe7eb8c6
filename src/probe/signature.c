/* signature.c - authenticates the messages between two guards, without sending a secret.
 *
 * A signature is HMAC-SHA256, keyed with requirepass, over both node ids, both nonces of the
 * connection, the direction, the message's sequence number and its text. So a message is valid
 * once, on one connection, in one direction, between one pair of guards.
 */
#include "probe_int.h"

#include <openssl/crypto.h>
#include <openssl/hmac.h>
#include <sys/random.h>

static const char label[] = "hearsay guard 1";

static void put_hex(const uint8_t *bytes, size_t n, char *out)
{
    for (size_t i = 0; i < n; i++) {
        out[2 * i] = "0123456789abcdef"[bytes[i] >> 4];
        out[2 * i + 1] = "0123456789abcdef"[bytes[i] & 15];
    }
}

bool probe_nonce(char out[HS_PROBE_NONCE_LEN])
{
    uint8_t bytes[HS_PROBE_NONCE_LEN / 2];
    if (getrandom(bytes, sizeof(bytes), GRND_NONBLOCK) != (ssize_t)sizeof(bytes))
        return false;
    put_hex(bytes, sizeof(bytes), out);
    return true;
}

bool probe_sign(const struct hs_probe_channel *ch, const char *key, const struct message *m,
                char out[PROBE_SIGNATURE_LEN])
{
    /* Every field before the text has a fixed length, so no two messages share an encoding. */
    struct {
        char label[sizeof(label)];
        struct hs_node_id asker, answerer;
        char nonces[2][HS_PROBE_NONCE_LEN];
        uint8_t direction, sequence[8];
        char text[PROBE_TEXT_LEN];
    } in = {.asker = ch->asker, .answerer = ch->answerer, .direction = (uint8_t)m->direction};
    _Static_assert(_Alignof(struct hs_node_id) == 1, "the input has no padding");
    uint8_t mac[PROBE_SIGNATURE_LEN / 2];
    if (key[0] == '\0' || m->text.n > sizeof(in.text))
        return false;
    memcpy(in.label, label, sizeof(label));
    memcpy(in.nonces, ch->nonces, sizeof(in.nonces));
    for (size_t i = 0; i < sizeof(in.sequence); i++)
        in.sequence[i] = (uint8_t)(m->sequence >> (8 * i));
    memcpy(in.text, m->text.p, m->text.n);
    if (HMAC(EVP_sha256(), key, (int)strlen(key), (const uint8_t *)&in,
             sizeof(in) - sizeof(in.text) + m->text.n, mac, NULL) == NULL)
        return false;
    put_hex(mac, sizeof(mac), out);
    return true;
}

bool probe_verify(const struct hs_probe_channel *ch, const char *key, const struct message *m,
                  const struct hs_arg *signature)
{
    char expected[PROBE_SIGNATURE_LEN];
    return ch->is_open && signature->n == sizeof(expected) && probe_sign(ch, key, m, expected) &&
           CRYPTO_memcmp(expected, signature->p, sizeof(expected)) == 0;
}

void probe_signature_prepare(void)
{
    char unused[PROBE_SIGNATURE_LEN];
    probe_sign(&(struct hs_probe_channel){0}, label, &(struct message){.text = {"", 0}}, unused);
}

/* key_file.c - the text of a shared key, and the file that lists the keys.
 *
 * A key is "hearsay-ID-SECRET", with 8 and 64 hexadecimal digits. The ID is derived from the
 * secret, so the ID also reveals a damaged line, and a password cannot serve as a key.
 */
#include "tls_int.h"

#include "hearsay/text_file.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <openssl/kdf.h>
#include <openssl/rand.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

enum { FILE_MAX = 16384, SECRET_OFF = 17, LINE_LEN = SECRET_OFF + 2 * TLS_SECRET_LEN };

static bool hkdf(const uint8_t seed[TLS_SECRET_LEN], const char *label, uint8_t *out, size_t n)
{
    EVP_PKEY_CTX *ctx = EVP_PKEY_CTX_new_id(EVP_PKEY_HKDF, NULL);
    bool ok = ctx != NULL && EVP_PKEY_derive_init(ctx) == 1 &&
              EVP_PKEY_CTX_set_hkdf_md(ctx, EVP_sha256()) == 1 &&
              EVP_PKEY_CTX_set1_hkdf_key(ctx, seed, TLS_SECRET_LEN) == 1 &&
              EVP_PKEY_CTX_add1_hkdf_info(ctx, (const uint8_t *)label, (int)strlen(label)) == 1 &&
              EVP_PKEY_derive(ctx, out, &n) == 1;
    EVP_PKEY_CTX_free(ctx);
    return ok;
}

/* Derives the key, and writes the line that stands for it. */
static bool derive(const uint8_t seed[TLS_SECRET_LEN], struct tls_key *key,
                   char text[HS_KEY_TEXT_LEN])
{
    uint8_t id[4];
    if (!hkdf(seed, "hearsay bus key id", id, sizeof(id)) ||
        !hkdf(seed, "hearsay bus key", key->secret, sizeof(key->secret)))
        return false;
    key->id = hs_get32(id) | 1;
    snprintf(text, HS_KEY_TEXT_LEN, "hearsay-%08" PRIx32 "-", key->id);
    for (size_t i = 0; i < TLS_SECRET_LEN; i++)
        snprintf(text + SECRET_OFF + 2 * i, 3, "%02x", seed[i]);
    return true;
}

bool hs_key_generate(char text[HS_KEY_TEXT_LEN])
{
    uint8_t seed[TLS_SECRET_LEN];
    struct tls_key key;
    return RAND_priv_bytes(seed, sizeof(seed)) == 1 && derive(seed, &key, text);
}

static bool parse_key(const char *word, size_t n, struct tls_key *key)
{
    uint8_t seed[TLS_SECRET_LEN];
    char text[HS_KEY_TEXT_LEN] = "";
    size_t seed_n = 0;
    if (n != LINE_LEN)
        return false;
    memcpy(text, word, n);
    bool ok = OPENSSL_hexstr2buf_ex(seed, sizeof(seed), &seed_n, text + SECRET_OFF, '\0') == 1 &&
              seed_n == sizeof(seed) && derive(seed, key, text) && strncasecmp(text, word, n) == 0;
    OPENSSL_cleanse(seed, sizeof(seed));
    OPENSSL_cleanse(text, sizeof(text));
    return ok;
}

static bool is_blank(char c)
{
    return c == ' ' || c == '\t' || c == '\r' || c == '\n';
}

/* NULL, or what is wrong with the line. */
static const char *read_line(const char *line, size_t n, struct tls_key_set *set)
{
    _Static_assert(HS_KEYS_MAX == 8, "an error names the limit");
    const char *comment = memchr(line, '#', n), *end = comment != NULL ? comment : line + n;
    struct tls_key key;
    while (line < end && is_blank(*line))
        line++;
    while (end > line && is_blank(end[-1]))
        end--;
    if (line == end)
        return NULL;
    if (!parse_key(line, (size_t)(end - line), &key))
        return "this is not a key from 'hearsayctl keygen', or the key is damaged";
    for (uint32_t i = 0; i < set->n; i++)
        if (set->v[i].id == key.id)
            return NULL;
    if (set->n == HS_KEYS_MAX)
        return "there are more than 8 keys; remove the old ones";
    set->v[set->n++] = key;
    return NULL;
}

/* NULL, or why the file cannot be used. A pipe could block the reload, and could be read only once.
 */
static const char *read_file(const char *path, struct hs_buffer *bytes)
{
    struct stat st;
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0)
        return strerror(errno);
    bool is_file = fstat(fd, &st) == 0 && S_ISREG(st.st_mode);
    int err = is_file ? hs_text_read_bytes(fd, FILE_MAX - 1, bytes) : 0;
    close(fd);
    if (err == -EFBIG)
        return "the file has 16 KiB or more, so it is no key file";
    return !is_file ? "this is not a regular file" : err != 0 ? strerror(-err) : NULL;
}

/* Keys are ASCII. Other characters are comments, the byte-order marks of concatenated files, or
 * invisible leftovers of a copy. Returns the new length. */
static size_t keep_ascii(char *text, size_t n)
{
    size_t kept_n = 0;
    for (size_t i = 0; i < n; i++)
        if ((uint8_t)text[i] < 0x80)
            text[kept_n++] = text[i];
    return kept_n;
}

/* Serf and Consul write keys in Base64, and other tools in hexadecimal. */
static bool may_be_foreign_key(const char *path)
{
    enum { KEY_TEXT_MIN = 24 }; /* 128 bits in Base64 */
    size_t n = strlen(path);
    return n >= KEY_TEXT_MIN && access(path, F_OK) != 0 &&
           (path[n - 1] == '=' || strspn(path, "0123456789abcdefABCDEF") == n);
}

bool tls_key_file_read(const char *path, struct tls_key_set *out, char *why, size_t why_n)
{
    char raw[FILE_MAX + 1], text[2 * FILE_MAX], full_path[2 * HS_PATH_MAX];
    struct hs_buffer bytes = hs_buffer_fixed(raw, sizeof(raw));
    struct hs_buffer decoded = hs_buffer_fixed(text, sizeof(text));
    uint32_t line = 0;
    const char *wrong = read_file(path, &bytes);
    hs_text_decode(raw, bytes.n, &decoded);
    OPENSSL_cleanse(raw, sizeof(raw));
    size_t n = keep_ascii(text, decoded.n);
    out->n = 0;
    for (size_t at = 0, len; wrong == NULL && at < n; at += len, line++) {
        len = hs_text_line_len(text + at, n - at);
        wrong = read_line(text + at, len, out);
    }
    OPENSSL_cleanse(text, sizeof(text));
    hs_conf_full_path(path, full_path, sizeof(full_path));
    if (may_be_foreign_key(path))
        snprintf(full_path, sizeof(full_path), "(not shown, because it may be a key and no path)");
    if (wrong != NULL && line > 0)
        snprintf(why, why_n, "cluster-key-file %.600s:%" PRIu32 ": %s", full_path, line, wrong);
    else if (wrong != NULL || out->n == 0)
        snprintf(why, why_n, "cluster-key-file %.600s: %s", full_path,
                 wrong != NULL ? wrong : "the file has no key; add one with 'hearsayctl keygen'");
    return wrong == NULL && out->n > 0;
}

void tls_key_describe(enum tls_key_outcome outcome, uint32_t id, char why[HS_TLS_WHY_LEN])
{
    if (outcome == TLS_KEY_USED)
        snprintf(why, HS_TLS_WHY_LEN,
                 "the peer does not have the key %08x of this node's cluster-key-file", id);
    else if (outcome == TLS_KEY_REFLECTED)
        snprintf(why, HS_TLS_WHY_LEN, "this node has connected to itself");
    else if (outcome == TLS_KEY_UNKNOWN)
        snprintf(why, HS_TLS_WHY_LEN,
                 "the peer uses the key %08x, which is not in this node's cluster-key-file", id);
    else
        snprintf(why, HS_TLS_WHY_LEN, "the peer offers no key; give it the cluster-key-file");
}

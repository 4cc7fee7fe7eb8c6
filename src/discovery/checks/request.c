/* request.c - tells libcurl what one request of a check is, and takes in the reply. */
#include "checks_int.h"

#include <curl/curl.h>
#include <curl/mprintf.h>
#include <stdlib.h>
#include <unistd.h>

enum {
    REPLY_BYTES_MAX = 4 << 20,
    BUNDLE_CACHE_S = 60, /* a changed bundle of authorities takes effect within this time */
};

_Static_assert(PROBE_ERROR_SIZE >= CURL_ERROR_SIZE, "libcurl's message fits");

static size_t count(struct probe *p, size_t n)
{
    p->read_n += n;
    return p->read_n <= REPLY_BYTES_MAX ? n : 0;
}

static size_t take_body(char *bytes, size_t size, size_t n, void *probe)
{
    struct probe *p = probe;
    struct reply *r = &p->reply;
    size_t room = sizeof(r->body) - r->body_n, kept_n = size * n < room ? size * n : room;
    memcpy(r->body + r->body_n, bytes, kept_n);
    r->body_n += kept_n;
    if (p->protocol == PROTOCOL_HTTP)
        hs_output_add(&p->output, bytes, size * n);
    return count(p, size * n);
}

/* Also gets the trailers. */
static size_t take_header(char *bytes, size_t size, size_t n, void *probe)
{
    struct reply *r = &((struct probe *)probe)->reply;
    char line[32];
    snprintf(line, sizeof(line), "%.*s", (int)(size * n), bytes);
    if (strncmp(line, "grpc-status:", strlen("grpc-status:")) == 0)
        r->grpc_status = strtol(line + strlen("grpc-status:"), NULL, 10);
    return count(probe, size * n);
}

static curl_socket_t open_socket(void *probe, curlsocktype purpose, struct curl_sockaddr *to)
{
    struct probe *p = probe;
    (void)purpose;
    return p->fd = sockets_open(p, &to->addr);
}

static int refuse_loop(void *probe, char *peer_ip, char *own_ip, int peer_port, int own_port)
{
    bool is_loop = peer_port == own_port && strcmp(peer_ip, own_ip) == 0 &&
                   sockets_is_loop(((struct probe *)probe)->fd);
    return is_loop ? CURL_PREREQFUNC_ABORT : CURL_PREREQFUNC_OK;
}

/* The functions below return false if out of memory. */
static bool append(struct curl_slist **list, const char *text)
{
    struct curl_slist *longer = curl_slist_append(*list, text);
    *list = longer != NULL ? longer : *list;
    return longer != NULL;
}

/* Servers may demand a Content-Length even for an empty body. */
static bool set_method(struct probe *p, struct hs_fields check)
{
    const char *method = hs_fields_get(check, "method=", "GET");
    bool has_body =
        strcmp(method, "POST") == 0 || strcmp(method, "PUT") == 0 || strcmp(method, "PATCH") == 0;
    const char *body = hs_fields_get(check, "body=", has_body ? "" : NULL);
    curl_easy_setopt(p->easy, CURLOPT_NOBODY, (long)(strcmp(method, "HEAD") == 0));
    return p->is_get ||
           (curl_easy_setopt(p->easy, CURLOPT_CUSTOMREQUEST, method) == CURLE_OK &&
            (body == NULL || curl_easy_setopt(p->easy, CURLOPT_COPYPOSTFIELDS, body) == CURLE_OK));
}

static bool is_header(const char *header, const char *name)
{
    return strncasecmp(header, name, strlen(name)) == 0;
}

/* Credentials and the host's name are meant for the first host alone. */
static bool outlasts_redirects(const struct probe *p, const char *header)
{
    bool is_private = is_header(header, "Authorization:") || is_header(header, "Cookie:") ||
                      is_header(header, "Host:");
    return !(p->is_foreign && is_private) && !(p->is_get && is_header(header, "Content-"));
}

/* libcurl removes the header "NAME:", and sends "NAME;" with an empty value. */
static bool append_header(struct probe *p, const char *header)
{
    size_t name_n = strcspn(header, ":");
    if (header[name_n + 1 + strspn(header + name_n + 1, " ")] != '\0' || is_header(header, "Host:"))
        return append(&p->headers, header);
    char *empty = curl_maprintf("%.*s;", (int)name_n, header);
    bool ok = empty != NULL && append(&p->headers, empty);
    curl_free(empty);
    return ok;
}

static bool set_http(struct probe *p, struct hs_fields check)
{
    /* The empty header keeps libcurl from declaring a body as a form. */
    bool ok = set_method(p, check) && append(&p->headers, "Content-Type:");
    bool has_connection = false;
    for (const char *header; ok && (header = hs_fields_next(&check, "header=")) != NULL;) {
        has_connection = has_connection || is_header(header, "Connection:");
        ok = !outlasts_redirects(p, header) || append_header(p, header);
    }
    /* A reply without a length ends only when the server closes. */
    ok = ok && (has_connection || append(&p->headers, "Connection: close"));
    curl_easy_setopt(p->easy, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
    return ok;
}

static bool set_grpc(struct probe *p, struct hs_fields check)
{
    uint8_t body[GRPC_REQUEST_MAX];
    const char *slash = strchr(hs_fields_get(check, "grpc=", ""), '/');
    curl_easy_setopt(p->easy, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_2_PRIOR_KNOWLEDGE);
    curl_easy_setopt(p->easy, CURLOPT_POSTFIELDSIZE,
                     (long)grpc_request(slash != NULL ? slash + 1 : "", body));
    return curl_easy_setopt(p->easy, CURLOPT_COPYPOSTFIELDS, (char *)body) == CURLE_OK &&
           append(&p->headers, "Content-Type: application/grpc") &&
           append(&p->headers, "TE: trailers");
}

/* The libcurl of the binary archive knows only Debian's path. */
static const char *system_bundle(CURL *easy)
{
    static const char *const OTHERS[] = {
        "/etc/pki/tls/certs/ca-bundle.crt",                  /* RHEL and Amazon Linux */
        "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", /* Fedora */
        "/etc/ssl/ca-bundle.pem",                            /* SUSE */
    };
    char *bundle = getenv("SSL_CERT_FILE");
    if (bundle != NULL)
        return bundle;
    curl_easy_getinfo(easy, CURLINFO_CAINFO, &bundle);
    if (bundle != NULL && access(bundle, F_OK) == 0)
        return bundle;
    for (size_t i = 0; i < sizeof(OTHERS) / sizeof(OTHERS[0]); i++)
        if (access(OTHERS[i], F_OK) == 0)
            return OTHERS[i];
    return bundle;
}

/* Only Consul's checks have a first result. */
const char *request_tls_field(const struct transfers *all, struct hs_fields check, const char *key)
{
    const struct hs_check_tls *tls = all->tls;
    bool applies = tls != NULL && tls->n > 0 && hs_fields_count(check, "result=") > 0;
    return hs_fields_get(
        check, key,
        applies ? hs_fields_get((struct hs_fields){tls->p, tls->p + tls->n}, key, NULL) : NULL);
}

/* The empty password keeps OpenSSL from asking for a key's password at the terminal. */
static bool set_certificate(struct probe *p, const struct transfers *all, struct hs_fields check)
{
    const char *cert = request_tls_field(all, check, "cert=");
    return cert == NULL || (curl_easy_setopt(p->easy, CURLOPT_SSLCERT, cert) == CURLE_OK &&
                            curl_easy_setopt(p->easy, CURLOPT_SSLKEY,
                                             request_tls_field(all, check, "key=")) == CURLE_OK &&
                            curl_easy_setopt(p->easy, CURLOPT_KEYPASSWD, "") == CURLE_OK);
}

/* Parsing the system's bundle stops the thread for tens of ms, whereas only the needed certificate
 * is read from the system's directory. Either may have an authority that the other lacks, so a
 * check changes to the other when a certificate is refused. libcurl caches a bundle only if it gets
 * no directory. */
static bool set_tls(struct probe *p, const struct transfers *all, struct hs_fields check)
{
    const char *own = request_tls_field(all, check, "ca=");
    bool verifies = strcmp(hs_fields_get(check, "verify=", ""), "no") != 0;
    char *directory = getenv("SSL_CERT_DIR");
    if (directory == NULL)
        curl_easy_getinfo(p->easy, CURLINFO_CAPATH, &directory);
    bool needs_bundle = own == NULL && (p->uses_bundle || directory == NULL);
    const char *file = needs_bundle ? system_bundle(p->easy) : own;
    curl_easy_setopt(p->easy, CURLOPT_SSL_VERIFYPEER, (long)verifies);
    curl_easy_setopt(p->easy, CURLOPT_SSL_VERIFYHOST, verifies ? 2L : 0L);
    curl_easy_setopt(p->easy, CURLOPT_SSL_SESSIONID_CACHE, 0L);
    curl_easy_setopt(p->easy, CURLOPT_CA_CACHE_TIMEOUT, own != NULL ? 0L : (long)BUNDLE_CACHE_S);
    return curl_easy_setopt(p->easy, CURLOPT_CAINFO, verifies ? file : NULL) == CURLE_OK &&
           curl_easy_setopt(p->easy, CURLOPT_CAPATH, file == NULL ? directory : NULL) == CURLE_OK;
}

static bool is_https(const struct probe *p)
{
    char *scheme = NULL;
    bool is = curl_url_get(p->url, CURLUPART_SCHEME, &scheme, 0) == CURLUE_OK &&
              strcmp(scheme, "https") == 0;
    curl_free(scheme);
    return is;
}

/* With a server name, the URL has that name, and the connection still goes to the check's host.
 * As in Consul, the host [::] stands for both loopback addresses. */
static bool set_url(struct probe *p, const struct transfers *all, struct hs_fields check,
                    const char *addresses)
{
    const char *name = p->is_foreign ? NULL : hs_fields_get(check, "server-name=", NULL);
    char text[HS_ENDPOINT_TEXT_LEN + 16], *url = NULL;
    bool ok = true, is_any = strcmp(p->host, "[::]") == 0;
    if (name == NULL && !p->is_foreign &&
        (name = request_tls_field(all, check, "server-name=")) != NULL) {
        /* The node's name is only for TLS. libcurl prefers an earlier header of the check. */
        name = is_https(p) ? name : NULL;
        snprintf(text, sizeof(text), "Host: %s:%u", p->host, p->port);
        ok = name == NULL || append(&p->headers, text);
    }
    if (ok && addresses != NULL) {
        size_t size = sizeof(text) + strlen(addresses);
        char *entry = hs_alloc_raw(size);
        ok = entry != NULL && snprintf(entry, size, "+%s:%u:%s", p->host, p->port, addresses) > 0 &&
             append(&p->addresses, entry);
        hs_free(entry);
    }
    if (ok && (name != NULL || is_any)) {
        snprintf(text, sizeof(text), "::%s:%u", is_any ? "localhost" : p->host, p->port);
        ok = append(&p->route, text);
    }
    ok = ok && (name == NULL || curl_url_set(p->url, CURLUPART_HOST, name, 0) == CURLUE_OK);
    ok = ok && curl_url_get(p->url, CURLUPART_URL, &url, 0) == CURLUE_OK &&
         curl_easy_setopt(p->easy, CURLOPT_URL, url) == CURLE_OK;
    curl_free(url);
    curl_easy_setopt(p->easy, CURLOPT_RESOLVE, p->addresses);
    curl_easy_setopt(p->easy, CURLOPT_CONNECT_TO, p->route);
    curl_easy_setopt(p->easy, CURLOPT_PATH_AS_IS, 1L);
    return ok && curl_easy_setopt(p->easy, CURLOPT_PROXY, "") == CURLE_OK &&
           curl_easy_setopt(p->easy, CURLOPT_PROTOCOLS_STR, "http,https") == CURLE_OK;
}

static void set_connection(struct probe *p)
{
    curl_easy_setopt(p->easy, CURLOPT_PRIVATE, (void *)p);
    curl_easy_setopt(p->easy, CURLOPT_CONNECT_ONLY, (long)(p->protocol == PROTOCOL_CONNECT));
    curl_easy_setopt(p->easy, CURLOPT_FORBID_REUSE, (long)(p->protocol != PROTOCOL_CONNECT));
    curl_easy_setopt(p->easy, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(p->easy, CURLOPT_ERRORBUFFER, p->error);
    curl_easy_setopt(p->easy, CURLOPT_USERAGENT, "hearsay-check");
    curl_easy_setopt(p->easy, CURLOPT_WRITEFUNCTION, take_body);
    curl_easy_setopt(p->easy, CURLOPT_WRITEDATA, (void *)p);
    curl_easy_setopt(p->easy, CURLOPT_HEADERFUNCTION, take_header);
    curl_easy_setopt(p->easy, CURLOPT_HEADERDATA, (void *)p);
    curl_easy_setopt(p->easy, CURLOPT_OPENSOCKETFUNCTION, open_socket);
    curl_easy_setopt(p->easy, CURLOPT_OPENSOCKETDATA, (void *)p);
    curl_easy_setopt(p->easy, CURLOPT_PREREQFUNCTION, refuse_loop);
    curl_easy_setopt(p->easy, CURLOPT_PREREQDATA, (void *)p);
}

bool request_prepare(struct probe *p, const struct transfers *all, struct hs_fields check,
                     const char *addresses)
{
    p->error[0] = '\0';
    set_connection(p);
    bool ok = p->protocol == PROTOCOL_GRPC ? set_grpc(p, check) : set_http(p, check);
    ok = ok && set_tls(p, all, check) && set_certificate(p, all, check) &&
         set_url(p, all, check, addresses);
    curl_easy_setopt(p->easy, CURLOPT_HTTPHEADER, p->headers);
    return ok;
}

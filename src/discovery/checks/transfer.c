/* transfer.c - the checks that libcurl runs: HTTP, HTTPS, and TCP to a host name.
 *
 * All transfers share the thread, and none blocks it. libcurl resolves names on threads of its own.
 */
#include "checks_int.h"

#include <curl/curl.h>
#include <errno.h>

enum { REPLY_BYTES_MAX = 4 << 20, REDIRECTS_MAX = 10 };

static size_t discard(char *bytes, size_t size, size_t n, void *probe)
{
    struct probe *p = probe;
    (void)bytes;
    p->read_n += size * n;
    return p->read_n <= REPLY_BYTES_MAX ? size * n : 0;
}

static int note_socket(void *probe, curl_socket_t fd, curlsocktype purpose)
{
    (void)purpose;
    ((struct probe *)probe)->fd = fd;
    return CURL_SOCKOPT_OK;
}

static int refuse_loop(void *probe, char *peer_ip, char *own_ip, int peer_port, int own_port)
{
    bool is_loop = peer_port == own_port && strcmp(peer_ip, own_ip) == 0 &&
                   sockets_is_loop(((struct probe *)probe)->fd);
    return is_loop ? CURL_PREREQFUNC_ABORT : CURL_PREREQFUNC_OK;
}

/* These three return false if out of memory. */
static bool add_header(struct probe *p, const char *header)
{
    struct curl_slist *longer = curl_slist_append(p->headers, header);
    p->headers = longer != NULL ? longer : p->headers;
    return longer != NULL;
}

/* Servers may demand a Content-Length even for an empty body. libcurl turns only its own POST, and
 * no custom method, into a GET when a redirect asks for that. */
static bool set_method(CURL *easy, struct hs_fields check)
{
    const char *method = hs_fields_get(check, "method=", "GET");
    bool is_post = strcmp(method, "POST") == 0;
    bool has_body = is_post || strcmp(method, "PUT") == 0 || strcmp(method, "PATCH") == 0;
    const char *body = hs_fields_get(check, "body=", has_body ? "" : NULL);
    curl_easy_setopt(easy, CURLOPT_NOBODY, (long)(strcmp(method, "HEAD") == 0));
    return (is_post || curl_easy_setopt(easy, CURLOPT_CUSTOMREQUEST, method) == CURLE_OK) &&
           (body == NULL || curl_easy_setopt(easy, CURLOPT_COPYPOSTFIELDS, body) == CURLE_OK);
}

static bool set_request(struct probe *p, struct hs_fields check)
{
    bool follows = hs_fields_get(check, "redirects=", NULL) != NULL;
    /* The empty header keeps libcurl from declaring a body as a form. */
    bool ok = set_method(p->easy, check) && add_header(p, "Content-Type:");
    for (const char *header; ok && (header = hs_fields_next(&check, "header=")) != NULL;)
        ok = add_header(p, header);
    curl_easy_setopt(p->easy, CURLOPT_HTTPHEADER, p->headers);
    curl_easy_setopt(p->easy, CURLOPT_USERAGENT, "hearsay-check");
    curl_easy_setopt(p->easy, CURLOPT_PATH_AS_IS, 1L);
    curl_easy_setopt(p->easy, CURLOPT_FOLLOWLOCATION, (long)follows);
    curl_easy_setopt(p->easy, CURLOPT_MAXREDIRS, (long)REDIRECTS_MAX);
    return ok;
}

/* Parsing the bundle of all authorities would stop the thread for tens of ms in every check. The
 * directory has the same certificates, and only the needed certificate is read from there. */
static void set_tls(CURL *easy, bool verifies)
{
    char *directory = NULL;
    curl_easy_getinfo(easy, CURLINFO_CAPATH, &directory);
    if (directory != NULL || !verifies)
        curl_easy_setopt(easy, CURLOPT_CAINFO, (char *)NULL);
    curl_easy_setopt(easy, CURLOPT_SSL_VERIFYPEER, (long)verifies);
    curl_easy_setopt(easy, CURLOPT_SSL_VERIFYHOST, verifies ? 2L : 0L);
}

static void set_connection(struct probe *p, bool connects_only)
{
    curl_easy_setopt(p->easy, CURLOPT_PRIVATE, (void *)p);
    curl_easy_setopt(p->easy, CURLOPT_CONNECT_ONLY, (long)connects_only);
    curl_easy_setopt(p->easy, CURLOPT_FORBID_REUSE, (long)!connects_only);
    curl_easy_setopt(p->easy, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
    curl_easy_setopt(p->easy, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(p->easy, CURLOPT_QUICK_EXIT, 1L); /* never wait for a slow resolver */
    curl_easy_setopt(p->easy, CURLOPT_DNS_CACHE_TIMEOUT, 0L);
    curl_easy_setopt(p->easy, CURLOPT_WRITEFUNCTION, discard);
    curl_easy_setopt(p->easy, CURLOPT_WRITEDATA, (void *)p);
    curl_easy_setopt(p->easy, CURLOPT_HEADERFUNCTION, discard);
    curl_easy_setopt(p->easy, CURLOPT_HEADERDATA, (void *)p);
    curl_easy_setopt(p->easy, CURLOPT_SOCKOPTFUNCTION, note_socket);
    curl_easy_setopt(p->easy, CURLOPT_SOCKOPTDATA, (void *)p);
    curl_easy_setopt(p->easy, CURLOPT_PREREQFUNCTION, refuse_loop);
    curl_easy_setopt(p->easy, CURLOPT_PREREQDATA, (void *)p);
}

uint16_t transfer_start(struct probe *p, struct transfers *all, struct hs_fields check,
                        const char *url, bool connects_only)
{
    if (all->multi == NULL && curl_global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK &&
        (all->multi = curl_multi_init()) == NULL)
        curl_global_cleanup();
    if (all->multi == NULL || (p->easy = curl_easy_init()) == NULL)
        return HS_CHECK_NO_RESOURCES;
    p->state = PROBE_TRANSFERRING;
    p->result = CHECK_RUNS;
    p->read_n = 0;
    set_connection(p, connects_only);
    set_tls(p->easy, strcmp(hs_fields_get(check, "verify=", ""), "no") != 0);
    bool ok = set_request(p, check) && curl_easy_setopt(p->easy, CURLOPT_URL, url) == CURLE_OK &&
              curl_easy_setopt(p->easy, CURLOPT_PROXY, "") == CURLE_OK &&
              curl_easy_setopt(p->easy, CURLOPT_PROTOCOLS_STR, "http,https") == CURLE_OK &&
              curl_multi_add_handle(all->multi, p->easy) == CURLM_OK;
    return ok ? CHECK_RUNS : HS_CHECK_NO_RESOURCES;
}

void transfer_close(struct probe *p, struct transfers *all)
{
    curl_multi_remove_handle(all->multi, p->easy);
    curl_easy_cleanup(p->easy);
    curl_slist_free_all(p->headers);
    p->headers = NULL;
}

static uint16_t result_of(CURL *easy, CURLcode code)
{
    long status = 0, err = 0;
    curl_easy_getinfo(easy, CURLINFO_RESPONSE_CODE, &status);
    curl_easy_getinfo(easy, CURLINFO_OS_ERRNO, &err);
    if (status >= 300 && status <= HS_CHECK_STATUS_MAX)
        return (uint16_t)status;
    switch (code) {
    case CURLE_OK:
        return status == 0 || status >= 200 ? HS_CHECK_PASSED : HS_CHECK_NOT_HTTP;
    case CURLE_ABORTED_BY_CALLBACK:
        return HS_CHECK_REFUSED;
    case CURLE_WRITE_ERROR:
        return HS_CHECK_TOO_LONG;
    case CURLE_UNSUPPORTED_PROTOCOL:
    case CURLE_WEIRD_SERVER_REPLY:
        return HS_CHECK_NOT_HTTP;
    case CURLE_GOT_NOTHING:
    case CURLE_PARTIAL_FILE:
    case CURLE_SEND_ERROR:
    case CURLE_RECV_ERROR:
        return HS_CHECK_CLOSED;
    default:
        break;
    }
    uint16_t result = sockets_result_of(code == CURLE_OUT_OF_MEMORY ? ENOMEM : (int)err);
    if (result == HS_CHECK_NO_RESOURCES)
        return result;
    if (code == CURLE_SSL_CONNECT_ERROR || code == CURLE_PEER_FAILED_VERIFICATION ||
        code == CURLE_SSL_CACERT_BADFILE)
        return HS_CHECK_TLS;
    return code == CURLE_COULDNT_RESOLVE_HOST ? HS_CHECK_UNRESOLVED : result;
}

void transfers_poll(struct transfers *all, struct pollfd *fds, uint32_t n, int timeout_ms)
{
    struct curl_waitfd others[HS_CHECKS_MAX + 1];
    int left;
    if (all->multi == NULL) {
        poll(fds, n, timeout_ms);
        return;
    }
    for (uint32_t i = 0; i < n; i++)
        others[i] = (struct curl_waitfd){
            fds[i].fd, fds[i].events == POLLIN ? CURL_WAIT_POLLIN : CURL_WAIT_POLLOUT, 0};
    curl_multi_poll(all->multi, others, n, timeout_ms, NULL);
    for (uint32_t i = 0; i < n; i++)
        fds[i].revents = others[i].revents;
    curl_multi_perform(all->multi, &left);
    for (const CURLMsg *m; (m = curl_multi_info_read(all->multi, &left)) != NULL;) {
        char *probe = NULL;
        curl_easy_getinfo(m->easy_handle, CURLINFO_PRIVATE, &probe);
        ((struct probe *)(void *)probe)->result = result_of(m->easy_handle, m->data.result);
    }
}

void transfers_fini(struct transfers *all)
{
    if (all->multi == NULL)
        return;
    curl_multi_cleanup(all->multi);
    curl_global_cleanup();
}

/* transfer.c - the checks that libcurl runs: HTTP, gRPC, and TCP to a host name or with TLS.
 *
 * All transfers share the thread, and none blocks it. A transfer is a series of requests: each
 * redirect starts another, so that every host name passes through lookups.c.
 */
#include "checks_int.h"

#include "hearsay/retry.h"

#include <curl/curl.h>
#include <errno.h>
#include <netinet/in.h>
#include <unistd.h>

enum { REDIRECTS_MAX = 10 }; /* as in Consul */

static void end_request(struct probe *p, struct transfers *all)
{
    if (p->easy != NULL)
        curl_multi_remove_handle(all->multi, p->easy);
    curl_easy_cleanup(p->easy);
    curl_slist_free_all(p->headers);
    curl_slist_free_all(p->addresses);
    curl_slist_free_all(p->route);
    lookups_leave(p->lookup);
    p->easy = NULL;
    p->headers = p->addresses = p->route = NULL;
    p->lookup = NULL;
}

/* After a failed address, libcurl 7.88 dials the next one only when it is called again. */
static int close_socket(void *transfers, curl_socket_t fd)
{
    ((struct transfers *)transfers)->has_closed = true;
    return close(fd);
}

static uint16_t send_request(struct probe *p, struct transfers *all, struct hs_fields check,
                             const char *addresses)
{
    p->state = PROBE_TRANSFERRING;
    p->code = -1;
    p->reply = (struct reply){.grpc_status = -1};
    p->output.n = 0;
    p->easy = curl_easy_init();
    bool ok = p->easy != NULL && request_prepare(p, all, check, addresses) &&
              curl_easy_setopt(p->easy, CURLOPT_CLOSESOCKETFUNCTION, close_socket) == CURLE_OK &&
              curl_easy_setopt(p->easy, CURLOPT_CLOSESOCKETDATA, (void *)all) == CURLE_OK &&
              curl_multi_add_handle(all->multi, p->easy) == CURLM_OK;
    return ok ? CHECK_RUNS : HS_CHECK_NO_RESOURCES;
}

/* libcurl itself maps the names of localhost to the loopback addresses. */
static bool needs_lookup(const char *host)
{
    const char *dot = strrchr(host, '.');
    return host[0] != '[' && hs_socket_address(host, 1, &(struct sockaddr_in6){0}) == 0 &&
           strcasecmp(dot != NULL ? dot + 1 : host, "localhost") != 0;
}

static uint16_t begin_request(struct probe *p, struct transfers *all, struct hs_fields check)
{
    end_request(p, all);
    if (!needs_lookup(p->host))
        return send_request(p, all, check, NULL);
    p->state = PROBE_RESOLVING;
    p->lookup = lookups_join(all->lookups, p->host);
    return p->lookup != NULL ? CHECK_RUNS : HS_CHECK_NO_RESOURCES;
}

/* `url` may be relative to the last URL, whose host may be the check's server name. */
static uint16_t go_to(struct probe *p, struct transfers *all, struct hs_fields check,
                      const char *url)
{
    char *host = NULL, *port = NULL;
    bool is_first = p->redirects_n == 0;
    CURLUcode code =
        curl_url_set(p->url, CURLUPART_URL, url,
                     is_first ? CURLU_PATH_AS_IS : CURLU_ALLOW_SPACE | CURLU_URLENCODE);
    if (code == CURLUE_OK)
        code = curl_url_get(p->url, CURLUPART_HOST, &host, 0);
    if (code == CURLUE_OK)
        code = curl_url_get(p->url, CURLUPART_PORT, &port, CURLU_DEFAULT_PORT);
    bool is_valid = code == CURLUE_OK && hs_port_parse(port, strlen(port), &p->port);
    const char *name = request_tls_field(all, check, "server-name=");
    bool stays = is_valid && !is_first && !p->is_foreign &&
                 (strcasecmp(host, p->host) == 0 || (name != NULL && strcasecmp(host, name) == 0));
    if (is_valid && !stays) {
        p->is_foreign = !is_first;
        snprintf(p->host, sizeof(p->host), "%s", host);
    }
    curl_free(host);
    curl_free(port);
    if (is_valid)
        return begin_request(p, all, check);
    return code == CURLUE_OUT_OF_MEMORY ? HS_CHECK_NO_RESOURCES : HS_CHECK_UNREACHABLE;
}

uint16_t transfer_start(struct probe *p, struct transfers *all, struct hs_fields check,
                        const char *url, enum protocol protocol)
{
    if (all->multi == NULL && curl_global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK &&
        (all->multi = curl_multi_init()) == NULL)
        curl_global_cleanup();
    if (all->multi == NULL || (p->url = curl_url()) == NULL)
        return HS_CHECK_NO_RESOURCES;
    curl_multi_setopt(all->multi, CURLMOPT_PIPELINING, (long)CURLPIPE_NOTHING);
    p->state = PROBE_TRANSFERRING;
    p->protocol = protocol;
    p->read_n = p->redirects_n = 0;
    p->is_get = p->is_foreign = p->has_tried_both = false;
    return go_to(p, all, check, url);
}

void transfer_close(struct probe *p, struct transfers *all)
{
    end_request(p, all);
    curl_url_cleanup(p->url);
    p->url = NULL;
}

/* As in Consul, nothing that follows the status changes the result. The rest of the reply is read
 * only to spare the server a broken connection. */
uint16_t transfer_status(const struct probe *p)
{
    long status = 0;
    curl_easy_getinfo(p->easy, CURLINFO_RESPONSE_CODE, &status);
    if (p->protocol == PROTOCOL_GRPC && status == HS_CHECK_TOO_MANY_REQUESTS)
        return HS_CHECK_GRPC_429;
    if (status >= 300 && status <= HS_CHECK_STATUS_MAX)
        return (uint16_t)status;
    if (p->protocol == PROTOCOL_GRPC && p->reply.grpc_status >= 0)
        return grpc_result(p->reply.grpc_status, p->reply.body, p->reply.body_n);
    return p->protocol == PROTOCOL_HTTP && status >= 200 ? HS_CHECK_PASSED : CHECK_RUNS;
}

static uint16_t result_of(const struct probe *p, CURLcode code)
{
    long err = 0;
    uint16_t decided = transfer_status(p);
    if (decided != CHECK_RUNS)
        return decided;
    curl_easy_getinfo(p->easy, CURLINFO_OS_ERRNO, &err);
    switch (code) {
    case CURLE_OK:
        return p->protocol == PROTOCOL_CONNECT ? HS_CHECK_PASSED
               : p->protocol == PROTOCOL_GRPC  ? HS_CHECK_NOT_GRPC
                                               : HS_CHECK_NOT_HTTP;
    case CURLE_ABORTED_BY_CALLBACK:
        return HS_CHECK_REFUSED;
    case CURLE_WRITE_ERROR:
        return HS_CHECK_TOO_LONG;
    case CURLE_UNSUPPORTED_PROTOCOL:
    case CURLE_WEIRD_SERVER_REPLY:
    case CURLE_HTTP2:
    case CURLE_HTTP2_STREAM:
        return p->protocol == PROTOCOL_GRPC ? HS_CHECK_NOT_GRPC : HS_CHECK_NOT_HTTP;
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
        code == CURLE_SSL_CACERT_BADFILE || code == CURLE_SSL_CERTPROBLEM)
        return HS_CHECK_TLS;
    return code == CURLE_COULDNT_RESOLVE_HOST ? HS_CHECK_UNRESOLVED : result;
}

/* As in Consul, only 307 and 308 repeat the method and the body. */
static uint16_t follow_redirect(struct probe *p, struct transfers *all, struct hs_fields check,
                                uint16_t status)
{
    struct curl_header *location;
    bool repeats = status == 307 || status == 308, becomes_get = status >= 301 && status <= 303;
    if (!(repeats || becomes_get) || p->protocol != PROTOCOL_HTTP ||
        p->redirects_n == REDIRECTS_MAX || hs_fields_get(check, "redirects=", NULL) == NULL ||
        curl_easy_header(p->easy, "Location", 0, CURLH_HEADER, -1, &location) != CURLHE_OK)
        return status;
    p->redirects_n++;
    p->is_get = p->is_get || becomes_get;
    p->has_tried_both = false;
    return go_to(p, all, check, location->value);
}

uint16_t transfer_resolve(struct probe *p, struct transfers *all, struct hs_fields check,
                          bool is_overdue)
{
    struct answer a;
    uint16_t result = lookups_result(p->lookup, is_overdue, &a);
    if (result != HS_CHECK_PASSED)
        return result == CHECK_UNSENT && p->redirects_n > 0 ? HS_CHECK_UNRESOLVED : result;
    /* A slow resolver answers each look-up in time for the next probe. */
    if (a.state == ADDRESSES_REUSED && a.number > p->used_answer)
        a.state = ADDRESSES_CURRENT;
    p->addresses_state = a.state > p->addresses_state ? a.state : p->addresses_state;
    p->answer = a.number > p->answer ? a.number : p->answer;
    result = send_request(p, all, check, a.addresses);
    lookups_leave(p->lookup);
    p->lookup = NULL;
    return result;
}

uint16_t transfer_continue(struct probe *p, struct transfers *all, struct hs_fields check)
{
    if (p->code < 0)
        return CHECK_RUNS;
    bool is_untrusted =
        p->code == CURLE_PEER_FAILED_VERIFICATION || p->code == CURLE_SSL_CACERT_BADFILE;
    if (is_untrusted && !p->has_tried_both && request_tls_field(all, check, "ca=") == NULL) {
        p->has_tried_both = true;
        p->uses_bundle = !p->uses_bundle;
        return begin_request(p, all, check);
    }
    if (p->output.n == 0)
        hs_output_add(&p->output, p->error, strlen(p->error));
    return follow_redirect(p, all, check, result_of(p, (CURLcode)p->code));
}

void transfers_poll(struct transfers *all, struct pollfd *fds, uint32_t n, int timeout_ms)
{
    struct curl_waitfd others[HS_CHECKS_MAX + 1];
    int left;
    if (all->multi == NULL) {
        hs_retry_poll(fds, n, timeout_ms);
        return;
    }
    for (uint32_t i = 0; i < n; i++)
        others[i] = (struct curl_waitfd){
            fds[i].fd, fds[i].events == POLLIN ? CURL_WAIT_POLLIN : CURL_WAIT_POLLOUT, 0};
    if (curl_multi_poll(all->multi, others, n, timeout_ms, NULL) != CURLM_OK)
        hs_retry_pause("wait for checks", errno, timeout_ms);
    for (uint32_t i = 0; i < n; i++)
        fds[i].revents = others[i].revents;
    do {
        all->has_closed = false;
        curl_multi_perform(all->multi, &left);
    } while (all->has_closed && left > 0);
    for (const CURLMsg *m; (m = curl_multi_info_read(all->multi, &left)) != NULL;) {
        char *probe = NULL;
        curl_easy_getinfo(m->easy_handle, CURLINFO_PRIVATE, &probe);
        ((struct probe *)(void *)probe)->code = (int)m->data.result;
    }
}

void transfers_fini(struct transfers *all)
{
    lookups_destroy(all->lookups);
    hs_free(all->tls);
    if (all->multi == NULL)
        return;
    curl_multi_cleanup(all->multi);
    curl_global_cleanup();
}

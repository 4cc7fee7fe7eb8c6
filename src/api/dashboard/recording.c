/* recording.c - a view as it changes, moment by moment, and the page around it in one file.
 *
 * A moment has only what differs from the one before: lines of the JSON, which has a node in
 * each.
 */
#include "dashboard_int.h"

#include <string.h>

enum { FILM_MAX = 64 << 20 }; /* later moments are left out */

/* The length of the line at `at`, with its end. */
static size_t line_at(const struct hs_buffer *t, size_t at)
{
    const char *end = at < t->n ? memchr(t->p + at, '\n', t->n - at) : NULL;
    return end == NULL ? 0 : (size_t)(end - (t->p + at)) + 1;
}

static bool is_same(const struct hs_buffer *a, size_t at, const struct hs_buffer *b, size_t bt)
{
    size_t n = line_at(a, at);
    return n == line_at(b, bt) && (n == 0 || memcmp(a->p + at, b->p + bt, n) == 0);
}

static size_t put_changed(struct hs_buffer *out, const struct hs_buffer *old,
                          const struct hs_buffer *new, bool whole)
{
    size_t changed = 0, bt = line_at(old, 0);
    for (size_t at = line_at(new, 0), n; (n = line_at(new, at)) > 0 && new->p[at] == '{'; at += n) {
        if (whole || !is_same(new, at, old, bt)) {
            size_t len = new->p[at + n - 2] == ',' ? n - 2 : n - 1;
            hs_buffer_put(out, ",\n", changed > 0 ? 2 : 0);
            changed++;
            hs_buffer_put(out, new->p + at, len);
        }
        bt += line_at(old, bt);
    }
    return changed;
}

/* A film has no clock, so only flags and closed links speak against a node. */
static void put_moment(struct hs_buffer *out, const struct hs_topo *t)
{
    const struct hs_health_facts facts = {.topo = t, .node_timeout_ms = INT64_MAX};
    struct hs_health_report *report = hs_alloc(sizeof(*report));
    struct hs_health_node *nodes = hs_alloc((t->nodes_n + 1) * sizeof(*nodes));
    struct hs_dashboard_about about = {.still = true};
    if (report != NULL && nodes != NULL) {
        hs_health_assess(&facts, nodes, report);
        about.facts = &facts;
        about.report = report;
    }
    hs_dashboard_put_cluster(out, t, &about);
    hs_free(nodes);
    hs_free(report);
}

void hs_dashboard_recording_take(struct hs_dashboard_recording *f, const struct hs_topo *t,
                                 int64_t at_ms)
{
    struct hs_buffer now = {.p = NULL}, *out = &f->moments;
    if (out->n > FILM_MAX)
        return;
    put_moment(&now, t);
    size_t before = out->n;
    bool whole = t->nodes_n < f->nodes_n;
    bool is_new = !is_same(&now, 0, &f->last, 0);
    hs_buffer_printf(out, "%s{\"at_ms\":%lld,\"whole\":%s", before > 0 ? ",\n" : "",
                     (long long)at_ms, whole ? "true" : "false");
    if (is_new) {
        hs_buffer_put(out, ",\"view\":", 8);
        hs_buffer_put(out, now.p, line_at(&now, 0) - 1);
        hs_buffer_put(out, "]}", 2);
    }
    hs_buffer_put(out, ",\"nodes\":[", 10);
    size_t changed = put_changed(out, &f->last, &now, whole);
    hs_buffer_put(out, "]}", 2);
    if (!is_new && changed == 0)
        out->n = before;
    hs_buffer_free(&f->last);
    f->last = now;
    f->nodes_n = t->nodes_n;
}

/* ---- the page in one piece ---- */

/* Whether this line of the page loads a file, and which file. */
static bool loads(const char *line, size_t n, const char *begin, struct hs_dashboard_file *out)
{
    char path[64] = "/";
    size_t len = strlen(begin);
    if (n <= len || memcmp(line, begin, len) != 0)
        return false;
    size_t name = strcspn(line + len, "\"");
    HS_ASSERT(name + 2 < sizeof(path));
    memcpy(path + 1, line + len, name);
    path[name + 1] = '\0';
    return hs_dashboard_file(path, out);
}

static void put_element(struct hs_buffer *out, const char *name, const char *p, size_t n)
{
    hs_buffer_printf(out, "<%s>\n", name);
    hs_buffer_put(out, p, n);
    hs_buffer_printf(out, "</%s>\n", name);
}

void hs_dashboard_put_recording(struct hs_buffer *out, const struct hs_dashboard_recording *f,
                                const char *more, size_t more_n)
{
    struct hs_dashboard_file page, file;
    HS_ASSERT(hs_dashboard_file("/", &page));
    for (size_t at = 0, n; at < page.n; at += n) {
        const char *line = page.p + at;
        n = strcspn(line, "\n") + 1;
        if (loads(line, n, "<link rel=\"stylesheet\" href=\"", &file)) {
            put_element(out, "style", file.p, file.n);
        } else if (loads(line, n, "<script src=\"", &file)) {
            hs_buffer_put(out, more, more_n);
            hs_buffer_printf(out, "<script type=\"application/json\" id=\"film\">[");
            hs_buffer_put(out, f->moments.p, f->moments.n);
            hs_buffer_printf(out, "]</script>\n");
            put_element(out, "script", file.p, file.n);
        } else if (strncmp(line, "<link ", 6) != 0) { /* the other links need a server */
            hs_buffer_put(out, line, n);
        }
    }
}

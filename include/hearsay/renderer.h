/* renderer.h - renders a port's large replies on a thread of their own, within a memory limit.
 *
 * A port starts a rendering, and goes on serving. Requests that are equal share one rendering if it
 * has not begun, so every reply is newer than its request. The thread starts with the first
 * request.
 *
 * In a fleet, the renderer works on a copy of the snapshot, so that the owner fills no third
 * snapshot. A new route or command that lists members or instances must reach its port's renderer
 * through commands_list(), http_answer_listing() or renders_is_long().
 *
 * Threads: any thread may call these functions. A rendering's result is immutable.
 * Memory:  all texts of a renderer together take at most hs_render_allowance(). At that limit, a
 *          rendering waits for others to be dropped, and then fails. The thread frees the texts.
 * Errors:  a sentence in the result.
 */
#ifndef HEARSAY_RENDERER_H
#define HEARSAY_RENDERER_H

#include "hearsay/growth.h"

enum {
    /* A reply with up to this many members or instances takes about a millisecond, and is rendered
     * on the port's own thread. */
    HS_RENDER_INLINE_MAX = 1024,
    HS_RENDER_BYTES_MAX = 256 << 20, /* twice the list of 256,000 instances with three tags */
    HS_RENDER_SPARE_BYTES = 32 << 20,
    HS_RENDER_SHARES = 4,
};

/* There is room for two of the largest text, so one slow reader holds up nobody. */
static inline size_t hs_render_allowance(size_t largest)
{
    size_t bytes = HS_RENDER_SPARE_BYTES + 2 * largest;
    return bytes < HS_RENDER_BYTES_MAX ? bytes : HS_RENDER_BYTES_MAX;
}

/* Readers get a quarter of a core. Returns the mono µs from which their next work may begin, after
 * work that began at `began` and took cpu_ns. An idle time saves up to credit_ms of CPU time, so
 * only a lasting load has to wait. */
static inline int64_t hs_render_resume_us(int64_t resume_us, hs_mono began, int64_t cpu_ns,
                                          int64_t credit_ms)
{
    return hs_max(resume_us, (began.ms - HS_RENDER_SHARES * credit_ms) * 1000) +
           HS_RENDER_SHARES * cpu_ns / 1000;
}

struct hs_renderer;
struct hs_rendering;

struct hs_renderer_conf {
    const char *name; /* of the thread */
    /* Called on the renderer's thread when a rendering is done, and while one waits for memory.
     * It must not call the renderer. */
    void (*wake)(void *ctx);
    void *ctx;
    int64_t wait_ms;    /* for memory, while none is returned. 0: two seconds */
    int64_t overdue_ms; /* see hs_renderer_is_overdue(). 0: one second */
    int64_t credit_ms;  /* see hs_render_resume_us(). 0: one second */
};

struct hs_rendered {
    char *text; /* grown with hs_grow() and the quota */
    size_t n;
    const char *error; /* NULL, or a sentence that lives as long as the rendering */
    bool is_at_limit;  /* the error is about the memory limit */
};

/* `args` is the rendering's copy of the arguments, and may take further results. If the text could
 * not grow, the function reports HS_RENDER_NO_MEMORY, and the renderer names the cause. */
typedef struct hs_rendered hs_render_function(void *ctx, void *args, struct hs_quota *quota);
#define HS_RENDER_NO_MEMORY "out of memory"

/* The thread will use the CPUs of the caller. NULL: no memory. */
struct hs_renderer *hs_renderer_create(const struct hs_renderer_conf *conf);
/* Waits for the thread to end. Renderings that are not done by then stay so. */
void hs_renderer_stop(struct hs_renderer *r);
/* Whether a rendering waits for memory. Takes no lock. */
bool hs_renderer_is_short(const struct hs_renderer *r);
/* Whether a rendering waits for memory, and a client that has had its text of n bytes since that
 * mono ms has had enough time to read it: `overdue_ms`, and as much again for each 25 MB. The port
 * then disconnects that client. Takes no lock. */
bool hs_renderer_is_overdue(const struct hs_renderer *r, int64_t since_ms, size_t n);
/* All renderings must have been dropped. */
void hs_renderer_destroy(struct hs_renderer *r);

/* Copies the arguments, and compares them byte by byte, padding included. NULL if there is no
 * memory or no thread. */
struct hs_rendering *hs_rendering_start(struct hs_renderer *r, hs_render_function *render,
                                        const void *args, size_t args_n);
/* NULL until the rendering is done. Takes no lock. */
const struct hs_rendered *hs_rendering_result(const struct hs_rendering *x);
/* Valid once the rendering is done. */
const void *hs_rendering_args(const struct hs_rendering *x);
/* hs_renderer_is_overdue() for the clients that have had this text since it was done. */
bool hs_rendering_is_overdue(const struct hs_rendering *x);
struct hs_rendering *hs_rendering_keep(struct hs_rendering *x);
/* The last reference also cancels the work. NULL is allowed. */
void hs_rendering_drop(struct hs_rendering *x);

#endif

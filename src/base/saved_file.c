/* saved_file.c - decides when a state file is saved. */
#include "hearsay/saved_file.h"

#include <errno.h>

void hs_saved_file_mark(struct hs_saved_file *f, int64_t at)
{
    f->due_at = f->is_marked ? hs_min(f->due_at, at) : at;
    f->is_marked = f->path != NULL;
}

static void end(struct hs_saved_file *f, int err, int64_t now)
{
    if (err != 0 && f->retry_ms > 0) {
        hs_saved_file_mark(f, 0);
        f->paused_until = now + f->retry_ms;
    }
    f->ended(f->ctx, err);
    f->error = err;
}

static void collect(struct hs_saved_file *f, int64_t now)
{
    int err;
    if (hs_save_collect(&f->save, &err))
        end(f, err, now);
}

static void begin(struct hs_saved_file *f, int64_t now)
{
    struct hs_buffer text = {0};
    f->is_marked = false;
    hs_buffer_puts(&text, "");
    if (f->write(f->ctx, &text)) {
        int err = text.failed
                      ? -ENOMEM
                      : hs_save_begin(&f->save, f->path, text.p, text.n, f->method, f->done_fd);
        f->paused_until = now + f->gap_ms;
        if (err != 0)
            end(f, err, now);
    }
    hs_buffer_free(&text);
}

static int64_t next_at(const struct hs_saved_file *f)
{
    return f->is_marked && f->save == NULL ? hs_max(f->due_at, f->paused_until) : INT64_MAX;
}

int64_t hs_saved_file_step(struct hs_saved_file *f, int64_t now)
{
    collect(f, now);
    if (now >= next_at(f))
        begin(f, now);
    return next_at(f);
}

void hs_saved_file_finish(struct hs_saved_file *f, hs_mono deadline)
{
    hs_save_wait(f->save, deadline);
    collect(f, hs_clock().mono.ms);
    int64_t now = hs_clock().mono.ms;
    bool awaits_retry = f->error != 0 && f->retry_ms > 0 && now < f->paused_until;
    if (next_at(f) != INT64_MAX && !awaits_retry)
        begin(f, now);
    hs_save_wait(f->save, deadline);
    collect(f, hs_clock().mono.ms);
    hs_save_release(f->save);
    f->save = NULL;
}

/* periods.c - lets time pass, and measures what the target and the tool have used meanwhile. */
#include "fleet.h"

#include <string.h>

/* Between two lines of progress in a pipe. --tune also prints a line for each run. */
enum { PROGRESS_MS = 5000, TUNE_PROGRESS_MS = 15000 };

void period_start(struct fleet *f, struct period *m)
{
    (void)target_usage(&f->target, &m->target);
    m->began_ns = mono_ns();
    m->own_s = proc_own_cpu_s();
    m->thread_ns = hs_clock_cpu_ns();
    m->busy_s = proc_busy_s();
    m->waited_s = proc_waited_s(f->target.pid);
    memcpy(m->counts, f->counts, sizeof(m->counts));
}

void period_read(struct fleet *f, const struct period *m, struct result *r)
{
    struct usage u = m->target;

    r->target_known = target_usage(&f->target, &u);
    r->measured_s = (double)(mono_ns() - m->began_ns) / 1e9;
    for (uint32_t c = 0; c < COUNTS; c++)
        r->counts[c] = f->counts[c] - m->counts[c];
    result_set_usage(r, &m->target, &u, proc_own_cpu_s() - m->own_s, proc_busy_s() - m->busy_s);
    r->busiest = (double)(hs_clock_cpu_ns() - m->thread_ns) / 1e9 / r->measured_s;
    r->waiting = (proc_waited_s(f->target.pid) - m->waited_s) / r->measured_s;
    r->rss_kb = u.rss_kb;
    r->peak_kb = u.peak_kb;
}

void period_progress(struct fleet *f, const char *phase, uint64_t n, uint64_t of)
{
    int64_t gap_ns = (f->o->tune != NULL ? TUNE_PROGRESS_MS : PROGRESS_MS) * NS_PER_MS;

    if (f->o->progress) {
        fprintf(stderr, "\r%-16s %8llu of %-8llu", phase, (unsigned long long)n,
                (unsigned long long)of);
    } else if (f->now_ns - f->progress_ns >= gap_ns) {
        fprintf(stderr, "  %s: %llu of %llu\n", phase, (unsigned long long)n,
                (unsigned long long)of);
        f->progress_ns = f->now_ns;
    }
}

bool period_pass(struct fleet *f, const char *phase, uint32_t ms)
{
    int64_t began_ns = f->now_ns;

    for (uint32_t done = 0; done < ms && !must_stop(f);) {
        period_progress(f, phase, done / 1000, ms / 1000);
        done += ms - done < SAMPLE_MS ? ms - done : SAMPLE_MS;
        loop_until(f, began_ns + done * NS_PER_MS);
    }
    return !must_stop(f);
}

void period_sample(struct fleet *f, struct sampler *s)
{
    struct histogram_copy all = histogram_read(f->joiners != NULL ? &f->joins
                                               : f->o->rate > 0   ? &f->relay_times
                                                                  : &f->judge.visible);

    sampler_add(s, f->result, &all, f->counts[result_counts(f->o, f->result)], f->now_ns);
}

void period_sample_from(struct fleet *f, struct sampler *s, const struct period *m)
{
    s->last = (struct histogram_copy){0};
    s->began_ns = s->began_ns != 0 ? s->began_ns : m->began_ns;
    s->last_ns = m->began_ns;
    s->last_n = f->counts[result_counts(f->o, f->result)];
}

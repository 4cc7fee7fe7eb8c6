/* report.c - the results of a run as text and as JSON. */
#include <unistd.h>

#include "bench.h"

static double owner_share(const struct result *r)
{
    return r->target_cpu_s > 0 ? r->owner_cpu_s / r->target_cpu_s : 0;
}

static void text_limits(FILE *f, const struct options *o, const struct result *r)
{
    double cores = (double)sysconf(_SC_NPROCESSORS_ONLN);
    double used =
        (r->own_cpu_s + (r->is_from_info ? 0 : r->target_cpu_s)) / r->measured_s + r->others;

    fprintf(f,
            "generator CPU  %.0f %% of a core (busiest thread %.0f %%); other processes %.0f %%\n",
            r->own_cpu_s / r->measured_s * 100, r->busiest * 100, r->others * 100);
    if (r->late_max_us > 0) {
        fprintf(f, "generator late p99.9 %s  max %s for heartbeats", TIME_TEXT(r->late_p999_us),
                TIME_TEXT(r->late_max_us));
        if (r->is_fleet)
            fprintf(f, "; p99 %s for changes", TIME_TEXT(r->fleet.change_late_p99_us));
        fputs("\n", f);
    }
    if (r->busiest > NEAR_LIMIT) {
        fputs("               The load generator is saturated, so the target may be faster.\n", f);
        if (o->mode == MODE_SUBSCRIBERS)
            fputs("               Use --threads, or compare the CPU time per delivery.\n", f);
        else if (!r->is_fleet)
            fputs("               Use --threads, fewer --links or a smaller --window.\n", f);
    }
    if (used > NEAR_LIMIT * cores) {
        fprintf(f,
                "               The machine is saturated (%.1f of %.0f cores), which limits rate "
                "and\n               latency. CPU time per message is still valid.\n",
                used, cores);
    }
}

static void text_storm(FILE *f, const struct options *o, const struct result *r)
{
    if (o->silent) {
        fprintf(f, "silent storm   %llu of %llu crashed peers suspected, %llu marked FAIL\n",
                (unsigned long long)r->suspected_n, (unsigned long long)r->killed_n,
                (unsigned long long)r->failed_n);
        return;
    }
    fprintf(f,
            "storm          %llu of %llu crashed peers marked FAIL, %llu announced; the "
            "last %.2f s\n               after the crash (node timeout %.2f s)\n",
            (unsigned long long)r->failed_n, (unsigned long long)r->killed_n,
            (unsigned long long)r->told_n, r->last_fail_s, o->node_timeout_ms / 1000.0);
}

static void text_cpu(FILE *f, const struct options *o, const struct result *r)
{
    if (r->target_known) {
        fprintf(f,
                "target CPU     %.1f %% of a core (user %.2f s, system %.2f s), %.2f s per "
                "million %s\n",
                r->target_cpu_s / r->measured_s * 100, r->target_user_s, r->target_system_s,
                result_cost_us(o, r), result_unit(o, r));
    }
    if (r->owner_cpu_s > 0) {
        fprintf(f, "owner thread   %.3f of the target's CPU, %.2f s per million %s\n",
                owner_share(r), owner_share(r) * result_cost_us(o, r), result_unit(o, r));
    }
    text_limits(f, o, r);
}

static void text_measured(FILE *f, const struct options *o, const struct result *r)
{
    fprintf(f, "%-14s %.0f/s for %.1f s\n", result_unit(o, r), result_rate(o, r), r->measured_s);
    fprintf(f, "to target      %.0f messages/s, %.0f gossip entries/s, %.1f MB/s\n",
            result_per_s(r, N_TX), result_per_s(r, N_TX_ENTRIES),
            result_per_s(r, N_TX_BYTES) / 1e6);
    fprintf(f, "from target    %.0f messages/s (%.0f PINGs), %.0f gossip entries/s, %.1f MB/s\n",
            result_per_s(r, N_RX), result_per_s(r, N_PINGED), result_per_s(r, N_RX_ENTRIES),
            (result_per_s(r, N_RX_BYTES) + result_per_s(r, N_REPLY_BYTES)) / 1e6);
    if (o->answer)
        fprintf(f, "peer commands  %.0f commands/s\n", result_per_s(r, N_ASKED));
    report_latency(f, result_latency_name(o, r), r);
    if (o->mode == MODE_STEADY && o->full_rate &&
        r->counts[N_PINGED] < r->counts[N_ANSWERED] / 4 * 3) {
        fputs("               The target sent fewer PINGs than it received, so its CPU use "
              "is\n"
              "               understated. Measure for half a node timeout, or omit --warmup.\n",
              f);
    }
    text_cpu(f, o, r);
}

static void text_memory(FILE *f, const struct result *r)
{
    if (r->target_known) {
        fprintf(f, "target memory  %.1f MiB, peak %.1f MiB%s\n", (double)r->rss_kb / 1024,
                (double)r->peak_kb / 1024, r->is_from_info ? " (CPU and memory from INFO)" : "");
    } else {
        fputs("The target's CPU time and memory could not be read.\n", f);
    }
}

static void text_ending(FILE *f, const struct result *r)
{
    text_memory(f, r);
    if (r->counts[N_CLOSED] > 0) {
        fprintf(f, "links          %llu closed by the target during the measurement\n",
                (unsigned long long)r->counts[N_CLOSED]);
    }
    report_unsent(f, r);
    fprintf(f, "wrong replies  %llu\n", (unsigned long long)r->faults);
}

static void text_fleet(FILE *f, const struct options *o, const struct result *r,
                       const char *machine)
{
    fprintf(f, "%s, %u members with %u services each, node timeout %u ms, %s; %s\n",
            mode_name(o->mode), o->peers, o->services, r->fleet.node_timeout_ms,
            r->is_bus_tls ? "TLS" : "no TLS", machine);
    fprintf(f, "joined         %llu members listed after %.2f s, %.2f s of target CPU\n",
            (unsigned long long)r->formed, r->form_s, r->form_cpu_s);
    report_fleet_text(f, o, r);
    if (r->counts[N_ACCUSED] > 0)
        fprintf(f, "suspicions     %llu of living members\n",
                (unsigned long long)r->counts[N_ACCUSED]);
    text_limits(f, o, r);
    text_ending(f, r);
}

static void text_subscribers(FILE *f, const struct options *o, const struct result *r,
                             const char *machine)
{
    fprintf(f, "subscribers, %u on %u channel%s, %u publisher%s, %u bytes, window %u, %s; %s\n",
            o->subscribers, o->channels, o->channels == 1 ? "" : "s", o->publishers,
            o->publishers == 1 ? "" : "s", o->payload_len, o->window, o->use_tls ? "TLS" : "no TLS",
            machine);
    fprintf(f, "subscribed     in %.2f s\n", r->form_s);
    if (r->measured_s > 0) {
        fprintf(f, "published      %.0f/s\n", result_per_s(r, N_MESSAGES));
        fprintf(f, "deliveries     %.0f/s for %.1f s\n", result_rate(o, r), r->measured_s);
        report_latency(f, "to each", r);
        text_cpu(f, o, r);
        text_memory(f, r);
    }
    report_unsent(f, r);
    fprintf(f, "lost           %llu\n", (unsigned long long)r->clients.lost_n);
    fprintf(f, "out of order   %llu\n", (unsigned long long)r->clients.out_of_order_n);
    fprintf(f, "failed clients %llu\n", (unsigned long long)r->clients.failed_n);
}

void report_text(FILE *f, const struct options *o, const struct result *r)
{
    char machine[256];

    proc_machine(machine, sizeof(machine));
    if (o->mode == MODE_SUBSCRIBERS) {
        text_subscribers(f, o, r, machine);
        return;
    }
    if (r->is_fleet) {
        text_fleet(f, o, r, machine);
        return;
    }
    fprintf(f, "%s, %u %speers, %u links, window %u, node timeout %u ms, %u thread%s; %s\n",
            mode_name(o->mode), o->peers, o->is_overlay ? "hearsayd " : "", o->links, o->window,
            o->node_timeout_ms, o->threads, o->threads == 1 ? "" : "s", machine);
    if (o->mode == MODE_ECHO) {
        fprintf(f, "echoed         %.0f/s, %.2f us of server CPU each\n", result_rate(o, r),
                result_cost_us(o, r));
        if (o->full_rate)
            report_latency(f, "reply time", r);
        report_unsent(f, r);
        return;
    }
    if (o->use_tls || r->is_bus_tls) {
        fprintf(f, "TLS            %s\n",
                !r->is_bus_tls ? "client port only"
                : o->use_tls   ? "client port and bus"
                               : "bus only");
    }
    fprintf(f,
            "joined         %llu peers in %.2f s, at most %llu connections in 100 ms, %.2f s of "
            "target CPU\n",
            (unsigned long long)r->formed, r->form_s, (unsigned long long)r->accept_max,
            r->form_cpu_s);
    if (o->mode != MODE_JOIN)
        text_measured(f, o, r);
    if (o->mode == MODE_STORM)
        text_storm(f, o, r);
    if (o->suspect_percent > 0) {
        fprintf(f, "suspected      %llu of %llu crashed peers\n",
                (unsigned long long)r->suspected_n, (unsigned long long)r->killed_n);
    }
    text_ending(f, r);
}

static void json_usage(struct hs_buffer *out, const struct options *o, const struct result *r)
{
    report_json_latency(out, "latency", result_latency(o, r));
    report_json_number(out, "target_cpu_s", r->target_cpu_s);
    report_json_number(out, "target_user_s", r->target_user_s);
    report_json_number(out, "target_system_s", r->target_system_s);
    report_json_number(out, "owner_cpu_s", r->owner_cpu_s);
    report_json_number(out, "owner_share", owner_share(r));
    report_json_number(out, "target_rss_kb", (double)r->rss_kb);
    report_json_number(out, "target_peak_kb", (double)r->peak_kb);
    report_json_number(out, "unsent", (double)r->counts[N_UNSENT]);
}

static void json_subscribers(struct hs_buffer *out, const struct options *o, const struct result *r)
{
    report_json_number(out, "subscribers", o->subscribers);
    report_json_number(out, "channels", o->channels);
    report_json_number(out, "publishers", o->publishers);
    report_json_number(out, "payload_bytes", o->payload_len);
    report_json_number(out, "window", o->window);
    report_json_number(out, "threads", o->threads);
    report_json_number(out, "joined_s", r->form_s);
    report_json_number(out, "measured_s", r->measured_s);
    report_json_number(out, "published", (double)r->counts[N_MESSAGES]);
    report_json_number(out, "delivered", (double)r->counts[N_PUBLISHED]);
    report_json_number(out, "rate_per_s", result_rate(o, r));
    report_json_number(out, "cpu_us_each", result_cost_us(o, r));
    report_json_number(out, "lost", (double)r->clients.lost_n);
    report_json_number(out, "out_of_order", (double)r->clients.out_of_order_n);
    report_json_number(out, "clients_failed", (double)r->clients.failed_n);
    report_json_number(out, "wrong_answers", (double)r->faults);
    report_json_number(out, "own_cpu_s", r->own_cpu_s);
    report_json_number(out, "own_busiest_thread", r->busiest);
    report_json_number(out, "others_cpu_cores", r->others);
    json_usage(out, o, r);
}

static void json_numbers(struct hs_buffer *out, const struct options *o, const struct result *r)
{
    report_json_number(out, "joined_s", r->form_s);
    report_json_number(out, "joined_cpu_s", r->form_cpu_s);
    report_json_number(out, "connections_per_100ms_max", (double)r->accept_max);
    report_json_number(out, "measured_s", r->measured_s);
    report_json_number(out, "rate_per_s", result_rate(o, r));
    report_json_number(out, "cpu_us_each", result_cost_us(o, r));
    report_json_number(out, "messages_to_target_per_s", result_per_s(r, N_TX));
    report_json_number(out, "messages_from_target_per_s", result_per_s(r, N_RX));
    report_json_number(out, "pings_from_target_per_s", result_per_s(r, N_PINGED));
    report_json_number(out, "entries_to_target_per_s", result_per_s(r, N_TX_ENTRIES));
    report_json_number(out, "entries_from_target_per_s", result_per_s(r, N_RX_ENTRIES));
    report_json_number(out, "bytes_to_target_per_s", result_per_s(r, N_TX_BYTES));
    report_json_number(out, "bytes_from_target_per_s",
                       result_per_s(r, N_RX_BYTES) + result_per_s(r, N_REPLY_BYTES));
    report_json_number(out, "asked_of_peers_per_s", result_per_s(r, N_ASKED));
    json_usage(out, o, r);
    report_json_number(out, "links_closed", (double)r->counts[N_CLOSED]);
    report_json_number(out, "updates", (double)r->counts[N_UPDATES]);
    report_json_number(out, "killed", (double)r->killed_n);
    report_json_number(out, "told", (double)r->told_n);
    report_json_number(out, "failed", (double)r->failed_n);
    report_json_number(out, "suspected", (double)r->suspected_n);
    report_json_number(out, "last_fail_s", r->last_fail_s);
    report_json_number(out, "own_cpu_s", r->own_cpu_s);
    report_json_number(out, "own_busiest_thread", r->busiest);
    report_json_number(out, "own_lateness_p999_us", r->late_p999_us);
    report_json_number(out, "own_lateness_max_us", r->late_max_us);
    report_json_number(out, "others_cpu_cores", r->others);
    report_json_number(out, "wrong_answers", (double)r->faults);
    report_json_number(out, "replies_per_s", result_per_s(r, N_REPLIES));
}

static void json_peers(struct hs_buffer *out, const struct options *o, const struct result *r)
{
    hs_json_string(out, "peer_type", o->is_overlay || r->is_fleet ? "hearsayd" : "redis");
    hs_json_uint(out, "peers", o->peers);
    hs_json_uint(out, "links", o->mode == MODE_FLEET ? r->fleet.links_n : o->links);
    hs_json_uint(out, "window", o->window);
    hs_json_uint(out, "threads", o->threads);
    hs_json_uint(out, "node_timeout_ms",
                 r->is_fleet ? r->fleet.node_timeout_ms : o->node_timeout_ms);
    json_numbers(out, o, r);
}

void report_json(struct hs_buffer *out, const struct options *o, const struct result *r)
{
    report_json_begin(out, o, r);
    if (o->mode == MODE_SUBSCRIBERS)
        json_subscribers(out, o, r);
    else
        json_peers(out, o, r);
    if (r->is_fleet)
        report_fleet_json(out, o, r);
    hs_json_close(out, '}');
}

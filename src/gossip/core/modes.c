/* modes.c - what a step does in each mode of the core (enum core_mode).
 *
 * The three modes of a cluster share most functions, because the overlay's functions do nothing
 * until the mesh is sparse, and a step can make it sparse.
 */
#include "core_int.h"

static void notice_direct_pause(struct hs_core *c, int64_t late_ms)
{
    core_delay_observe(c, late_ms);
    core_notice_pause(c, late_ms);
}

static void notice_sparse_pause(struct hs_core *c, int64_t late_ms)
{
    core_delay_observe(c, late_ms);
    core_lag_observe(c, late_ms);
    core_notice_pause(c, late_ms);
}

static void notice_fleet_pause(struct hs_core *c, int64_t late_ms)
{
    core_fleet_lagged(c, late_ms);
    core_tree_stalled(c, late_ms);
    if (core_notice_pause(c, late_ms))
        core_fleet_stalled(c, late_ms);
}

static void end_cluster_step(struct hs_core *c)
{
    core_list_step_end(c);
    core_mesh_step_end(c);
    core_withholding_update(c);
}

static void end_fleet_step(struct hs_core *c)
{
    core_fleet_step_end(c);
    core_reset_step_end(c);
    core_mesh_start(c, false); /* after a reset, or with a new ID */
}

const struct mode core_modes[MODES] = {
    [MODE_FULL_MESH] = {core_delay_observe, notice_direct_pause, core_mesh_tick, core_mesh_tick_at,
                        end_cluster_step},
    [MODE_DIGESTS] = {core_delay_observe, notice_direct_pause, core_mesh_tick, core_mesh_tick_at,
                      end_cluster_step},
    [MODE_SPARSE] = {core_delay_observe, notice_sparse_pause, core_mesh_tick, core_mesh_tick_at,
                     end_cluster_step},
    [MODE_FLEET] = {core_fleet_lagged, notice_fleet_pause, core_fleet_tick, core_fleet_tick_at,
                    end_fleet_step},
};

/* software.c - what a node runs: a hearsayd with or without the sparse mesh, or a stand-in for
 * Redis.
 *
 * All three are the shipped core with different settings. The stand-in for Redis has no streams,
 * sends no members hash and ignores refused connections, so its peers treat it as a Redis server.
 */
#include "sim_int.h"

bool software_read(const char *word, enum software *software)
{
    static const char *const names[] = {
        [SOFTWARE_AUTO] = "auto", [SOFTWARE_FULL] = "full", [SOFTWARE_REDIS] = "redis"};

    for (uint32_t k = 0; k < sizeof(names) / sizeof(names[0]); k++) {
        if (is(word, names[k])) {
            *software = (enum software)k;
            return true;
        }
    }
    return false;
}

/* Only a mixed cluster draws a random number, so the option changes no other run. */
enum software software_draw(struct hs_sim *s)
{
    uint32_t redis = s->opts.redis_percent, full = s->opts.full_percent;
    bool is_mixed = redis % 100 != 0 || full % 100 != 0;
    uint32_t lot = is_mixed ? hs_prng_below(&s->prng, 100) : 0;

    return lot < redis ? SOFTWARE_REDIS : lot < redis + full ? SOFTWARE_FULL : SOFTWARE_AUTO;
}

void software_configure(enum software software, struct hs_core_opts *opts,
                        struct hs_core_conf *conf)
{
    if (software != SOFTWARE_AUTO)
        opts->mesh_nodes = 0;
    if (software == SOFTWARE_REDIS) {
        opts->repair_mib = 0;
        conf->digest_nodes = 0;
        conf->restart_timeout_ms = 0;
    }
}

/* synonyms.c - settings that a fleet member has ignored, and that it probably needs. */
#include "health_int.h"

void health_judge_synonyms(struct assessment *a)
{
    const struct hs_health_facts *f = a->facts;

    if (f->ignored_join != NULL && f->ignored_join[0] != '\0' && hs_topo_known(a->topo) == 1)
        health_add_cause(
            a, HS_HEALTH_SETTING_IGNORED, NULL,
            "Replace that setting with 'join HOST:PORT', and restart the node",
            "'%s' is not a directive of hearsayd, so this member has no seeds and is alone",
            f->ignored_join);
    if (f->ignored_key != NULL && f->ignored_key[0] != '\0')
        health_add_cause(
            a, HS_HEALTH_SETTING_IGNORED, NULL,
            "Replace that setting with 'cluster-key-file FILE' on all members, and restart "
            "them. 'hearsayctl keygen' prints a key for that file",
            "'%s' is not a directive of hearsayd, so this member's bus is not encrypted",
            f->ignored_key);
}

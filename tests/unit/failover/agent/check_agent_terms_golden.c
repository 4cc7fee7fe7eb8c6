/* The lease files of every release open whole (tests/golden/README.txt). */
/* test: group=waiting load=50 jobs=quick,asan */
#include "hs_test.h"

#include "terms_file.h"

#include <glob.h>
#include <inttypes.h>
#include <stdio.h>

TEST(a_file_of_format_1_keeps_its_server_term_and_grantors)
{
    struct hs_lease_saved saved;
    ck_assert(
        terms_file_read(HS_SOURCE_DIR "/tests/golden/state-1.2.1/nodes.conf.lease-19000", &saved));
    ck_assert_mem_eq(saved.server.hex, "421e3356a33d1e398e61e3d2911dedfe74d985cc", HS_ID_LEN);
    ck_assert_uint_eq(saved.term, 1798316511207);
    ck_assert_uint_eq(saved.terms.lease_ms, 500);
    ck_assert_uint_eq(saved.terms.reopen_ms, 34000);
    ck_assert_uint_eq(saved.terms.guards_n, 3);
    ck_assert_uint_eq(saved.terms.witnesses_n, 1);
    ck_assert_mem_eq(saved.terms.grantors[0].hex, "07b6cc04707aa5629d6612c5ea17a724a7770294",
                     HS_ID_LEN);
    ck_assert_mem_eq(saved.terms.grantors[3].hex, "367c563ad3993c927754227f3a98f75842291099",
                     HS_ID_LEN);
}

TEST(the_file_of_a_replaced_master_keeps_its_terms_and_its_fence)
{
    glob_t found;
    ck_assert_int_eq(
        glob(HS_SOURCE_DIR "/tests/golden/state-*/fenced/*.lease-6379", 0, NULL, &found), 0);
    ck_assert_uint_ge(found.gl_pathc, 7);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        struct hs_lease_saved saved;
        const struct hs_node_id *g = saved.terms.grantors;
        char text[1024], part[256];
        FILE *file = fopen(found.gl_pathv[i], "r");
        ck_assert_ptr_nonnull(fgets(text, sizeof(text), file));
        fclose(file);
        ck_assert(terms_file_read(found.gl_pathv[i], &saved));
        ck_assert(saved.is_open && saved.is_fenced);
        snprintf(part, sizeof(part), " %.40s %" PRIu64 " ", saved.server.hex, saved.term);
        ck_assert_ptr_nonnull(strstr(text, part));
        snprintf(part, sizeof(part), " %u %u %u %u %.40s %.40s %.40s %.40s ", saved.terms.lease_ms,
                 saved.terms.reopen_ms, saved.terms.guards_n, saved.terms.witnesses_n, g[0].hex,
                 g[1].hex, g[2].hex, g[3].hex);
        ck_assert_ptr_nonnull(strstr(text, part));
    }
    globfree(&found);
}

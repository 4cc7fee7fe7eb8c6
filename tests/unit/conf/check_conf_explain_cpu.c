/* test: group=compute jobs=quick,asan */
/* The warning about an excessive load, on hosts of a known speed. */
#include "explain.h"
#include "hs_test.h"

#include <unistd.h>

static const struct {
    struct hs_conf_workload load; /* without a speed, on the reference host */
    bool is_excessive;
} loads[] = {
    {{.services = 3, .churn = 5000, .queries = 20000}, false},
    {{.services = 3, .churn = 50000}, true},
    {{.queries = 500000}, true},
    {{.rate = 1000000}, true},
    {{.queries = 130000}, false},
    {{.queries = 140000}, true},
    {{.queries = 65000, .speed = {.warm_us = 160}}, false},
    {{.queries = 70000, .speed = {.warm_us = 160}}, true},
};

TEST(a_load_beyond_one_core_gets_a_warning, .loops = ROWS(loads))
{
    static struct hs_conf conf = {.fleet = "test", .dns_port = 8600};
    FILE *output = tmpfile();

    ck_assert_ptr_nonnull(output);
    fflush(stdout);
    ck_assert_int_ge(dup2(fileno(output), STDOUT_FILENO), 0);
    conf_warn_of_load(&conf, &loads[_i].load);
    fflush(stdout);
    ck_assert_int_eq(lseek(STDOUT_FILENO, 0, SEEK_END) > 0, loads[_i].is_excessive);
    fclose(output);
}

/* metrics-page.c - prints the full list of metrics.
 *
 * `tools/dev docs` saves the list as tests/golden/metrics.txt, by which tests notice a metric that
 * has vanished. tests/docs/generated.py then makes docs/reference/metrics.md from that list. */
#include "hearsay/http.h"
#include "hearsay/plugin.h"

int main(void)
{
    for (const struct hs_plugin *const *p = hs_plugins; *p != NULL; p++)
        if ((*p)->metrics != NULL)
            hs_metrics_add((*p)->metrics);
    hs_http_print_metrics_page(stdout);
    return fflush(stdout) == 0 ? 0 : 1;
}

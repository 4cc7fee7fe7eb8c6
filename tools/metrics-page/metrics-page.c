/* metrics-page.c - prints docs/reference/metrics.md; `tools/dev docs` puts it in its place. */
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

/* metrics-page.c - prints docs/reference/metrics.md; `tools/dev docs` puts it in its place. */
#include "hearsay/http.h"

int main(void)
{
    hs_http_print_metrics_page(stdout);
    return fflush(stdout) == 0 ? 0 : 1;
}

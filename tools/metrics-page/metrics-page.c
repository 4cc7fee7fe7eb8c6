/* metrics-page.c - prints docs/reference/metrics.md; `tools/dev docs` puts it in its place. */
#include "hearsay/http.h"

int main(void)
{
    hs_metrics_print_page(stdout);
    return fflush(stdout) == 0 ? 0 : 1;
}

/* config-page - prints the directive sections of docs/reference/configuration.md.
 *
 * `tests/docs/test_reference.py --write` puts the output into the page. */
#include "hearsay/conf.h"

#include <stdio.h>

int main(void)
{
    hs_conf_print_reference();
    return fflush(stdout) == 0 ? 0 : 1;
}

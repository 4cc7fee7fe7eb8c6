/* version.c - the version of a program that the build does not stamp, such as a unit test.
 *
 * Installed programs link a generated definition, which replaces this weak definition. A new commit
 * therefore changes no library, and relinks no test.
 */
#include "hearsay/base.h"

__attribute__((weak)) const char hs_build_version[] = HS_VERSION;

/* omitted.h - refuses the directives of the plug-ins that a build lacks. */
#ifndef HEARSAY_OMITTED_H
#define HEARSAY_OMITTED_H

/* Takes CMake options such as HS_FAILOVER, and then NULL. The list must stay valid. Call before the
 * configuration is read, and before any thread starts. */
void hs_conf_omit(const char *const *options);

#endif

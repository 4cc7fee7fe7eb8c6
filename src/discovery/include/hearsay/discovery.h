/* discovery.h - the plug-in with the service checks, the DNS server and the Consul API. */
#ifndef HEARSAY_DISCOVERY_H
#define HEARSAY_DISCOVERY_H

#include "hearsay/plugin.h"

extern const struct hs_plugin hs_discovery_plugin;

#endif

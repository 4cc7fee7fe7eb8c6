# The modules of the discovery plug-in. Start reading at plugin/plugin.c.
hs_module(discovery/checks USES base sync wire topo definitions catalog registry conf published
          LIBS ${CURL_LIB})
hs_module(discovery/dns USES base sync wire topo catalog conf published LIBS ${LDNS_LIB})
hs_module(discovery/consul USES base sync wire resp topo definitions catalog registry conf published
          LIBS ${MICROHTTPD_LIB} ${JANSSON_LIB})
hs_module(discovery/plugin USES base topo catalog published plugin checks dns consul)

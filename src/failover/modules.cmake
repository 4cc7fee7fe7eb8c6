# The modules of the failover plug-in. Start reading at plugin/plugin.c.
hs_module(failover/lease USES base wire)
hs_module(failover/lease_io HEADERS channel ledger USES base wire resp client lease
          LIBS ${CRYPTO_LIB})
hs_module(failover/guard HEADERS guard guard_reasons USES base wire topo lease)
hs_module(failover/monitor USES base sync wire resp topo conf tls client published events health)
hs_module(failover/agent USES base sync wire resp topo conf tls client published events lease
          lease_io LIBS ${NFTNL_LIB} ${MNL_LIB})
hs_module(failover/guard_io USES base sync wire resp topo conf tls client published events lease
          lease_io guard monitor)
hs_module(failover/plugin USES health plugin guard monitor agent guard_io)

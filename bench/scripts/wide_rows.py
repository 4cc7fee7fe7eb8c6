"""The rows of `tools/dev bench wide`: every command and route, or the reason why it is not timed.

A row is a request. Its first word is the interface:

    RESP        commands on the client port, separated by "; "
    DNS         a record type and a name, without the domain
    GET, PUT    a path of the metrics port, or below /v1/ of the Consul port; then a body
    hearsayctl  the arguments

$service and $tag select a passing instance, and $id and $member name its member. $n is the
number of the pass, so that each write changes something. The rows run in this order.
"""

ROWS = r"""
RESP PING
RESP HELLO 3
RESP ROLE
RESP INFO
RESP INFO everything
RESP MEMORY STATS
RESP CLIENT LIST
RESP COMMAND DOCS
RESP CONFIG GET *
RESP CONFIG SET slowlog-max-len 10$n
RESP CLUSTER INFO
RESP CLUSTER MYID
RESP CLUSTER LINKS
RESP CLUSTER COUNT-FAILURE-REPORTS $id
RESP CLUSTER SAVECONFIG
RESP HEARSAY STATUS
RESP HEARSAY STATUS MYSELF
RESP HEARSAY STATUS BRIEF 20
RESP HEARSAY WHY $id
RESP HEARSAY LINKS
RESP HEARSAY TOPOLOGY HASH
RESP HEARSAY EVENTS LAST 20
RESP HEARSAY MEMBERS
RESP HEARSAY MEMBERS TAG no such
RESP HEARSAY MEMBERS STATE pfail
RESP HEARSAY MEMBERS OTHERKEYS
RESP HEARSAY MEMBERS RELEASE 0.0.1
RESP HEARSAY MEMBERS ZONE no-such
RESP HEARSAY SERVICES
RESP HEARSAY SERVICES $service
RESP HEARSAY SERVICES $service SUMMARY
RESP HEARSAY SERVICES $service TAG $tag
RESP HEARSAY SERVICES $service TAG no-such
RESP HEARSAY SERVICES * SUMMARY
RESP HEARSAY SERVICES * TAG no-such
RESP HEARSAY SERVICES * STATE failing
RESP HEARSAY SERVICES * MEMBER $member
RESP HEARSAY SERVICES $service ZONE no-such
RESP HEARSAY SERVICES * ZONE no-such
RESP HEARSAY TAG SET k v$n
RESP HEARSAY DRAIN
RESP HEARSAY UNDRAIN
RESP HEARSAY ASK news x
RESP PUBLISH news x
RESP MULTI; PUBLISH news x; EXEC
RESP SUBSCRIBE news; UNSUBSCRIBE
RESP PSUBSCRIBE n*; PUNSUBSCRIBE
RESP PUBSUB NUMSUB news
DNS A $service.service
DNS SRV $service.service
DNS A $tag.$service.service
DNS SRV _$service._$tag.service
DNS A no-such.$service.service
DNS A no-such.service
DNS A $member.node
DNS A $id.node
DNS A no-such.node
DNS A 7f000001.addr
DNS A consul.service
RESP CONFIG SET dns-ttl $n
GET /
GET /healthz
GET /readyz
GET /metrics
GET /api/events?since=0
GET /api/cluster
GET /api/cluster?node=$id
GET /api/view
GET /api/view?sort=zone
GET /api/view?q=$member
GET /api/view?node=$id
GET /api/view?service=$service
GET /api/moment?at=0
GET /api/services
GET /api/services?service=$service
GET /api/services?tag=no-such
GET /api/prometheus-sd
GET /api/prometheus-sd?service=$service&tag=$tag
PUT /v1/agent/service/register {"Name": "own", "Port": 80, "Tags": ["v$n"]}
PUT /v1/agent/check/register {"Name": "beat", "ServiceID": "own", "TTL": "1h"}
PUT /v1/agent/check/warn/beat
PUT /v1/agent/check/fail/beat
PUT /v1/agent/check/pass/beat
PUT /v1/agent/check/update/beat {"Status": "passing", "Output": "fine $n"}
RESP HEARSAY REPORT beat passing fine
RESP HEARSAY CHECKS
hearsayctl checks
hearsayctl probe beat --interval 1ms -- sh -c 'find /proc/$$PPID/fd -lname so* -exec kill $$PPID \;'
GET /v1/agent/self
GET /v1/agent/members
GET /v1/agent/services
GET /v1/agent/service/own
GET /v1/agent/checks
GET /v1/agent/health/service/id/own
GET /v1/agent/health/service/name/own
PUT /v1/agent/service/maintenance/own?enable=true
PUT /v1/agent/maintenance?enable=true
PUT /v1/agent/maintenance?enable=false
PUT /v1/agent/check/deregister/beat
PUT /v1/agent/service/register {"Name": "own", "Address": "localhost", "Weights": {"Passing": 1$n}}
DNS A own.service
DNS SRV own.service
PUT /v1/agent/service/deregister/own
RESP CONFIG SET consul-kv empty
GET /v1/kv/config/own
GET /v1/health/service/$service?passing
GET /v1/health/service/$service?tag=$tag
GET /v1/health/service/$service?tag=no-such
GET /v1/health/service/$service?near=_agent
GET /v1/health/service/$service?node-meta=no:such
GET /v1/health/service/no-such
GET /v1/health/checks/$service
GET /v1/health/node/$member
GET /v1/health/state/any
GET /v1/health/state/warning
GET /v1/health/state/critical
GET /v1/catalog/service/$service
GET /v1/catalog/services
GET /v1/catalog/services?node-meta=no:such
GET /v1/catalog/nodes
GET /v1/catalog/nodes?near=_agent
GET /v1/catalog/nodes?node-meta=no:such
GET /v1/catalog/node/$member
GET /v1/catalog/datacenters
GET /v1/status/leader
GET /v1/status/peers
hearsayctl status
hearsayctl why $member
hearsayctl events
hearsayctl members
hearsayctl members --tag no=such
hearsayctl members --zone no-such
hearsayctl services
hearsayctl services --summary
hearsayctl services $service
hearsayctl services --member $member
hearsayctl services --zone no-such
hearsayctl watch $service -- sh -c 'cat; kill $$PPID'
hearsayctl keys
hearsayctl config get maxclients
hearsayctl tag set k=w$n
hearsayctl drain
hearsayctl undrain
hearsayctl publish news x
hearsayctl ask news x
""".strip().splitlines()

# By reason, and then by the start of the request: the words that can follow.
UNTIMED = {
    "Concerns only one connection": {
        "RESP": "ASKING AUTH DISCARD ECHO QUIT READONLY READWRITE RESET SELECT UNWATCH",
        "RESP CLIENT": "CACHING CAPA GETNAME GETREDIR ID INFO NO-EVICT NO-TOUCH REPLY SETINFO "
                       "SETNAME TRACKING TRACKINGINFO"},
    "Concerns only this node's clients, users, settings or statistics": {
        "RESP": "LASTSAVE TIME",
        "RESP ACL": "CAT DELUSER DRYRUN GENPASS GETUSER LIST LOAD LOG SAVE SETUSER USERS WHOAMI",
        "RESP CLIENT": "KILL PAUSE UNBLOCK UNPAUSE",
        "RESP CLUSTER": "MYSHARDID",
        "RESP CONFIG": "RESETSTAT REWRITE",
        "RESP LATENCY": "DOCTOR GRAPH HISTOGRAM HISTORY LATEST RESET",
        "RESP MEMORY": "DOCTOR MALLOC-STATS PURGE",
        "RESP PUBSUB": "CHANNELS NUMPAT",
        "RESP SLOWLOG": "GET LEN RESET"},
    "Has a fixed reply, or is refused": {
        "RESP COMMAND": "COUNT GETKEYS INFO LIST",
        "RESP FUNCTION": "DELETE DUMP FLUSH KILL LIST LOAD RESTORE STATS",
        "RESP MODULE": "LIST LOAD LOADEX UNLOAD",
        "RESP SCRIPT": "DEBUG EXISTS FLUSH KILL LOAD SHOW",
        "HTTP": "/v1/agent/reload /v1/agent/force-leave /v1/agent/leave "
                "/v1/agent/join",
        "hearsayctl": "help keygen"},
    "Concerns keys, slots or replication, which a fleet does not have": {
        "RESP": "DBSIZE FAILOVER FLUSHALL FLUSHDB KEYS MIGRATE PSYNC RANDOMKEY REPLCONF REPLICAOF "
                "SCAN SLAVEOF SPUBLISH SSUBSCRIBE SUNSUBSCRIBE SWAPDB SYNC WAIT WAITAOF",
        "RESP CLUSTER": "ADDSLOTS ADDSLOTSRANGE BUMPEPOCH CANCELSLOTMIGRATIONS COUNTKEYSINSLOT "
                        "DELSLOTS DELSLOTSRANGE FAILOVER FLUSHSLOT FLUSHSLOTS GETKEYSINSLOT "
                        "GETSLOTMIGRATIONS KEYSLOT MIGRATESLOTS REPLICATE SET-CONFIG-EPOCH SETSLOT "
                        "NODES REPLICAS SHARDS SLAVES SLOT-STATS SLOTS SYNCSLOTS",
        "RESP HEARSAY": "GUARD OFFSET RESTORE",
        "RESP HIMPORT": "DISCARD DISCARDALL PREPARE SET",
        "RESP MEMORY": "USAGE",
        "RESP OBJECT": "ENCODING FREQ IDLETIME REFCOUNT",
        "RESP PUBSUB": "SHARDCHANNELS SHARDNUMSUB",
        "RESP XGROUP": "CREATE CREATECONSUMER DELCONSUMER DESTROY SETID",
        "RESP XINFO": "CONSUMERS GROUPS STREAM",
        "hearsayctl": "batches check create pause resume switchover"},
    "Answers one question of one subscriber": {"RESP HEARSAY": "REPLY", "hearsayctl": "answer"},
    "Would stop the member, or take the emulated fleet apart": {
        "RESP": "SHUTDOWN",
        "RESP CLUSTER": "FORGET MEET RESET",
        "RESP DEBUG": "CLOSE-CLUSTER-LINK-ON-PACKET-DROP CLUSTERLINK DROP-CLUSTER-PACKET-FILTER "
                      "LOG SLEEP",
        "RESP HEARSAY": "LEAVE",
        "hearsayctl": "forget leave"}}

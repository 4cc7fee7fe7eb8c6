# Alerts for hearsay nodes. Run the commands in capitals with redis-cli against the node in the
# alert. "docs" names a page of the manual. The rules select nodes by their metrics, so any job name
# works. The rules that compare nodes expect one cluster or fleet per job, namespace and service.
# The rules about health select codes of the node's own health report (docs/reference/health.md).
# An agent that monitors no cluster knows only guards and agents, so HearsayViewsDiffer leaves it out.
# The group hearsay-fleet replaces the rules about failed nodes for the members of a fleet. It raises
# one alert for the fleet where every member would raise the same. A member that reports no node-down
# has no lost members, or tolerates them (fleet-tolerate-failed).
groups:
  - name: hearsay
    rules:
      - alert: HearsayNodeGone
        # A fleet may lack as many targets as fleet-tolerate-failed allows, while it tolerates all its losses.
        expr: up == 0 and on (job, instance) max_over_time(hearsay_build_info[1d]) unless on (job, namespace, service) count by (job, namespace, service) (up == 0 and on (job, instance) max_over_time(hearsay_build_info[1d])) <= max by (job, namespace, service) (hearsay_fleet_tolerate_failed unless on (job, namespace, service) hearsay_problems{code="node-down"} > 0)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot be scraped"
          runbook: "Read the end of its log. Exit code 2 means that the host refused a resource, and 3 is a bug to report."
          docs: "docs/guides/troubleshooting.md#start-up-errors"
      - alert: HearsayOwnerStandsStill
        expr: hearsay_problems{code="owner-stalled"} > 0
        for: 10s
        labels: {severity: critical}
        annotations:
          summary: "The owner thread of {{ $labels.instance }} is stalled"
          runbook: "Check the host's load and steal time, then restart the node."
          docs: "docs/guides/troubleshooting.md#runbook"
      - alert: HearsayClusterDown
        expr: hearsay_health{verdict=~"down|unknown"} == 1 unless on (job, instance) hearsay_fleet_members
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "The cluster is down as seen from {{ $labels.instance }}"
          runbook: "GET /readyz gives the cause: unassigned slots, failed masters, an unreachable majority or a stale view."
          docs: "docs/guides/slots.md#failed-nodes"
      - alert: HearsayClientsRefused
        expr: hearsay_problems{code=~"master-refuses|master-empty|master-stranded|slot-unserved"} > 0
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} masters fail their clients ({{ $labels.code }}), as seen from {{ $labels.instance }}"
          runbook: "Run hearsayctl status on that node. It gives the evidence and the remedy."
          docs: "docs/reference/problems.md"
      - alert: HearsayServiceDown
        expr: max by (job, namespace, service, name) (hearsay_service_passing_instances{name!="consul"}) == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "The service {{ $labels.name }} has no passing instance"
          runbook: "Open the service on any member's dashboard, or run hearsayctl services NAME. Both give the reason for each instance."
          docs: "docs/reference/discovery.md#instances"
      - alert: HearsayDegraded
        # Conditions have their own alerts.
        expr: hearsay_problems{impact="impaired",code!~"split|twin|one-way|tls-refused|follower|bus-unreached|publishers-wait|deliveries-lag"} > 0 unless (hearsay_problems{code=~"node-down|no-member-list|outdated-instances|cut-off"} and on (job, instance) hearsay_fleet_members)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} reports the problem {{ $labels.code }}"
          runbook: "Run hearsayctl status on that node. It gives the evidence and the remedy."
          docs: "docs/reference/problems.md"
      - alert: HearsayUnprotected
        expr: hearsay_problems{impact="unprotected",code!~"guard-observes|guards-paused|no-candidate|no-quorum|guard-denied"} > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The guards could not fail over: {{ $labels.instance }} reports {{ $labels.code }}"
          runbook: "Run hearsayctl status on that node. It gives the evidence and the remedy."
          docs: "docs/reference/problems.md"
      - alert: HearsaySlotsFailed
        expr: hearsay_problems{code="master-failed"} > 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} masters with slots have failed, as seen from {{ $labels.instance }}"
          runbook: "Restart the master, or run CLUSTER FAILOVER FORCE on its replica (TAKEOVER if a majority of the masters is down)."
          docs: "docs/guides/slots.md#failed-nodes"
      - alert: HearsaySlotsUnassigned
        expr: hearsay_problems{code="slots-unassigned"} > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Some slots are not assigned, as seen from {{ $labels.instance }}"
          runbook: "List the slots with redis-cli --cluster check, and assign them with redis-cli --cluster fix."
          docs: "docs/guides/troubleshooting.md#runbook"
      - alert: HearsayNodesSuspected
        expr: hearsay_nodes{state="pfail"} > 0 unless on (job, instance) hearsay_fleet_members
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} nodes stay suspected (PFAIL), as seen from {{ $labels.instance }}"
          runbook: "This is a partition or a lost majority. HEARSAY WHY <node> shows the failure reports."
          docs: "docs/guides/slots.md#network-and-membership"
      - alert: HearsayNodesFailed
        expr: hearsay_nodes{state="fail"} > 0 unless on (job, instance) hearsay_fleet_members
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} nodes are marked FAIL, as seen from {{ $labels.instance }}"
          runbook: "Restart them, or run CLUSTER FORGET on every node to remove them permanently."
          docs: "docs/guides/slots.md#failed-nodes"
      - alert: HearsayViewsDiffer
        expr: max by (job, namespace, service) (redis_cluster_known_nodes and on (job, instance) hearsay_build_info unless on (job, instance) (hearsay_agent_servers unless on (job, instance) hearsay_monitor_up)) - min by (job, namespace, service) (redis_cluster_known_nodes and on (job, instance) hearsay_build_info unless on (job, instance) (hearsay_agent_servers unless on (job, instance) hearsay_monitor_up)) > 0 unless on (job, namespace, service) hearsay_fleet_members
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Nodes of {{ $labels.job }} see different numbers of nodes"
          runbook: "Compare their HEARSAY MEMBERS or /api/cluster. CLUSTER MEET a missing node, and CLUSTER FORGET a removed one."
          docs: "docs/guides/slots.md#network-and-membership"
      - alert: HearsayConditionHolds
        expr: hearsay_condition{kind!~"publishers_wait|deliveries_lag"} > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The condition {{ $labels.kind }} is active on {{ $labels.instance }}"
          runbook: "Run hearsayctl status on that node. It names the nodes and the remedy."
          docs: "docs/reference/events.md"
      - alert: HearsayBroadcastsSlow
        # The member that relays over a slow link can change.
        expr: sum by (job, namespace, service, kind) (max_over_time(hearsay_condition{kind=~"publishers_wait|deliveries_lag"}[2m])) > 0
        for: 4m
        labels: {severity: warning}
        annotations:
          summary: "Publishers are held back, or deliveries lag ({{ $labels.kind }}), on {{ $value }} nodes"
          runbook: "The metric hearsay_condition lists the nodes. hearsayctl status there names the slow peer, its zone and the state of the link."
          docs: "docs/guides/troubleshooting.md#fleets"
      - alert: HearsayMessagesMissed
        expr: increase(hearsay_core_mesh_relays_dropped_total[10m]) > 0 or increase(hearsay_owner_publishes_lost_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "The subscribers of {{ $labels.instance }} have missed messages"
          runbook: "The event +missed names the publisher. Have the subscribers reload their state, and look for a partition or a slow link."
          docs: "docs/guides/troubleshooting.md#fleets"
      - alert: HearsaySavesFail
        expr: hearsay_save_failing == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot save its cluster configuration"
          runbook: "INFO persistence has the reason in hearsay_save_error. Until the disk is fixed, the node neither votes nor takes new epochs."
          docs: "docs/guides/troubleshooting.md#disk-and-certificates"
      - alert: HearsayDiskHangs
        expr: hearsay_save_wait_seconds > 10
        labels: {severity: critical}
        annotations:
          summary: "A save on {{ $labels.instance }} has been blocked for {{ $value }} s"
          runbook: "Check dmesg for an unresponsive device or network file system, and move 'dir' to a local disk."
          docs: "docs/guides/troubleshooting.md#disk-and-certificates"
      - alert: HearsayCertificateEnds
        expr: hearsay_tls_certificate_end_seconds > 0 and hearsay_tls_certificate_end_seconds - time() < 7 * 86400
        labels: {severity: warning}
        annotations:
          summary: "The certificate of {{ $labels.instance }} expires within a week"
          runbook: "Replace tls-cert-file and tls-key-file, then send SIGHUP. Open links keep the old certificate."
          docs: "docs/guides/troubleshooting.md#disk-and-certificates"
      - alert: HearsayTlsRefused
        expr: rate(hearsay_net_tls_failed_total[5m]) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "TLS handshakes fail on {{ $labels.instance }}"
          runbook: "The log names the peer and the reason: an expired certificate, an unknown CA, or a peer without TLS."
          docs: "docs/guides/troubleshooting.md#disk-and-certificates"
      - alert: HearsayBusDenied
        expr: rate(hearsay_owner_bus_denied_total[5m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} refuses bus connections from outside bus-allow"
          runbook: "The log names the address and the command that allows it. If the address is not a member, find out what runs there."
          docs: "docs/guides/security.md"
      - alert: HearsayFramesRefused
        expr: sum without (verdict) (rate(hearsay_net_frames_checked_total{verdict!~"ok|more"}[5m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} receives invalid bus frames"
          runbook: "INFO hearsay counts the reasons in net_wire_*. Unrelated traffic reaches the bus port, or the network corrupts data."
          docs: "docs/guides/slots.md#network-and-membership"
      - alert: HearsayTableFull
        expr: increase(hearsay_core_table_full_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "The node table of {{ $labels.instance }} is full"
          runbook: "Raise cluster-nodes-max and restart, or CLUSTER FORGET nodes that no longer exist."
          docs: "docs/guides/tuning.md"
      - alert: HearsayLinksClosed
        expr: rate(hearsay_net_links_over_limit_total[5m]) + rate(hearsay_net_links_stalled_total[5m]) + rate(hearsay_owner_overflows_total[5m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} closes links to peers that do not read"
          runbook: "HEARSAY LINKS shows which peer lags. Check that host, or raise cluster-link-sendbuf-limit."
          docs: "docs/guides/slots.md#network-and-membership"
      - alert: HearsayOwnerSlow
        expr: histogram_quantile(0.99, rate(hearsay_owner_turn_seconds_bucket[5m])) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The p99 of the owner's loop on {{ $labels.instance }} is {{ $value }} s"
          runbook: "Compare the load with hearsayd --explain --nodes N. Give the process a dedicated core, and check steal time."
          docs: "docs/guides/tuning.md"
      - alert: HearsayPaused
        # increase() extrapolates one stall to more than 1.
        expr: increase(hearsay_core_resumed_total[15m]) >= 2
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has stalled more than once"
          runbook: "The host swaps or is overcommitted, or clients send seconds of work at once. Each stall restarts failure detection."
          docs: "docs/guides/tuning.md"
      - alert: HearsayMasterReplaced
        expr: increase(hearsay_guard_replaced_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} failed over a crashed master"
          runbook: "The log names both servers. Find out why the old master exited, and restart it to restore the replica count."
          docs: "docs/guides/failover-guards.md#after-a-failover"
      - alert: HearsayMasterWouldBeReplaced
        expr: increase(hearsay_guard_would_tell_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "A master crashed, and {{ $labels.instance }} only observes"
          runbook: "HEARSAY EVENTS LAST has the +guard-told event. If the decision was right, set 'guard yes' on every guard."
          docs: "docs/guides/failover-guards.md#observe-mode"
      - alert: HearsayMasterNotReplaced
        expr: increase(hearsay_guard_holds_total[10m]) + increase(hearsay_guard_lost_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} left a failover to the servers"
          runbook: "HEARSAY EVENTS LAST has +guard-held with the reason, or +guard-lost. Check whether the servers have replaced the master."
          docs: "docs/guides/failover-guards.md#hold-reasons"
      - alert: HearsayGuardNoCandidate
        expr: sum without (code, impact) (hearsay_problems{code=~"no-candidate|left-to-servers"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} shards have no replica eligible for promotion, as seen from {{ $labels.instance }}"
          runbook: "HEARSAY GUARD CHECK lists them with the reason. The guards cannot fail over these shards."
          docs: "docs/guides/failover-guards.md#hold-reasons"
      - alert: HearsayMasterFenced
        expr: hearsay_problems{code="port-closed"} > 0
        labels: {severity: critical}
        annotations:
          summary: "The fence of {{ $labels.instance }} refuses the clients of {{ $value }} masters"
          runbook: "The agent reaches neither most guards nor the replicas' agents. HEARSAY GUARD CHECK shows whether the master was replaced."
          docs: "docs/guides/host-agents.md#the-price-of-the-fence"
      - alert: HearsayLeaseExpired
        expr: hearsay_guard_master_unleased{reason="expired"} == 1
        labels: {severity: critical}
        annotations:
          summary: "The lease of the master {{ $labels.address }} has expired, and no replica has replaced the master"
          runbook: "The master's client ports are closed. Start its agent, and read in HEARSAY GUARD CHECK what blocks the failover."
          docs: "docs/guides/host-agents.md#the-price-of-the-fence"
      - alert: HearsayMasterUnleased
        expr: hearsay_guard_master_unleased{reason!~"no-fence|expired"} == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The master {{ $labels.address }} has no lease: {{ $labels.reason }}"
          runbook: "HEARSAY GUARD CHECK gives the remedy. Until then a loss of this master's host waits for the node timeout."
          docs: "docs/guides/host-agents.md#which-masters-are-protected"
      - alert: HearsayMasterSilent
        expr: hearsay_guard_voters_up < hearsay_guard_voters_known
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} gets no answer from a master"
          runbook: "HEARSAY GUARD CHECK names the master. It is stalled, or a firewall or TLS setting blocks this guard."
          docs: "docs/guides/failover-guards.md#unreachable-masters"
      - alert: HearsayOneHostTooMany
        expr: hearsay_problems{code="shared-host"} > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "One host holds a whole shard, or half of the masters"
          runbook: "HEARSAY GUARD CHECK lists them. Move masters with HEARSAY GUARD SWITCHOVER, and give each shard a replica on another host."
          docs: "docs/guides/failover-guards.md#switchover"
      - alert: HearsayGuardsDisagree
        expr: hearsay_problems{code="no-quorum"} > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not reach a quorum of guards"
          runbook: "HEARSAY GUARD CHECK says how many answer. Start the missing guards, and give all the same requirepass. Until then failovers wait for the node timeout."
          docs: "docs/guides/failover-guards.md#when-guards-fail"
      - alert: HearsayGuardRights
        expr: hearsay_problems{code="guard-denied"} > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Servers refuse the user of the guard {{ $labels.instance }}"
          runbook: "Compare guard-auth-user and guard-auth-pass with ACL LIST on the servers. HEARSAY GUARD CHECK names the missing permissions."
          docs: "docs/guides/failover-guards.md#permissions"
      - alert: HearsaySlotsUnavailable
        expr: hearsay_slots_unavailable > 0 and on (job, instance) hearsay_health{verdict="degraded"} == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} slots are unavailable although the cluster state is ok, as seen from {{ $labels.instance }}"
          runbook: "The dashboard shows the masters that are crashed or suspected, and HEARSAY WHY <node> explains each."
          docs: "docs/guides/slots.md#failed-nodes"
      - alert: HearsayMonitorStale
        expr: hearsay_problems{code="view-stale"} > 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has no current view of the monitored cluster"
          runbook: "GET /readyz gives the cause. Check that the servers run, and that this node can reach them and log in."
          docs: "docs/guides/failover-guards.md#monitored-clusters"
      - alert: HearsayMonitorForeignAddress
        expr: hearsay_monitor_foreign_addresses > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} addresses known to {{ $labels.instance }} belong to another cluster"
          runbook: "HEARSAY EVENTS LAST has +monitor-foreign with the address. Correct the 'monitor' seeds, or remove the old node from the cluster."
          docs: "docs/guides/failover-guards.md#monitored-clusters"
      - alert: HearsayMonitorRecreated
        expr: increase(hearsay_monitor_recreated_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "The cluster that {{ $labels.instance }} monitors was recreated"
          runbook: "All node IDs have changed. If that was not intended, the servers have lost their nodes.conf and perhaps their data."
          docs: "docs/guides/failover-guards.md#monitored-clusters"
      - alert: HearsayHttpRefused
        expr: rate(hearsay_http_refused_total[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The metrics port of {{ $labels.instance }} refuses requests at its {{ $labels.limit }} limit"
          runbook: "The log names the client address. Close unused dashboards, or spread them over several nodes."
          docs: "docs/reference/http.md#limits"
  - name: hearsay-fleet
    rules:
      - alert: HearsayMemberNotJoined
        expr: hearsay_problems{code="not-joined"} > 0 and on (job, instance) hearsay_fleet_members
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is not a member of its fleet"
          runbook: "Run hearsayctl status on that host. It names the cause, such as an unreachable seed, a missing address or another key."
          docs: "docs/guides/troubleshooting.md#fleets"
      - alert: HearsayNoMemberList
        expr: hearsay_problems{code="no-member-list"} > 0 and on (job, instance) hearsay_fleet_members
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has no member list, so its DNS answers SERVFAIL"
          runbook: "Check the seeds and the network of that host. The member answers as soon as it reaches a member with a list."
          docs: "docs/reference/discovery.md#starts-and-partitions"
      - alert: HearsayListIncomplete
        expr: hearsay_problems{code="outdated-instances"} > 0 and on (job, instance) hearsay_fleet_members
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} lacks the newest instances of some members"
          runbook: "Its answers may lack instances. Check the network between the members, and run hearsayctl status on that host."
          docs: "docs/reference/discovery.md#starts-and-partitions"
      - alert: HearsayMemberCutOff
        expr: hearsay_problems{code="cut-off"} > 0 and on (job, instance) hearsay_fleet_members
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is cut off from most of its fleet"
          runbook: "Check the network of that host. It keeps the silent members in its answers until service-hold-time ends."
          docs: "docs/reference/discovery.md#starts-and-partitions"
      - alert: HearsayMembersFailed
        expr: max by (job, namespace, service) (hearsay_fleet_members{state="failed"} unless on (job, instance) hearsay_problems{code="node-down"} == 0) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} members of {{ $labels.job }} have failed"
          runbook: "List them with hearsayctl members --state fail. Start them, or remove them with hearsayctl forget."
          docs: "docs/guides/troubleshooting.md#fleets"
      - alert: HearsayMembersSuspected
        expr: max by (job, namespace, service) (hearsay_fleet_members{state="suspected"} unless on (job, instance) hearsay_problems{code="node-down"} == 0) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} members of {{ $labels.job }} stay suspected"
          runbook: "Some members cannot reach them, but too few agree for a verdict. Run hearsayctl why on such a member, and check the network."
          docs: "docs/guides/troubleshooting.md#fleets"
      - alert: HearsayMembersUnstable
        expr: max by (job, namespace, service) (avg_over_time(hearsay_fleet_members{state="unstable"}[15m]) unless on (job, instance) max_over_time(hearsay_problems{code="node-down"}[15m]) == 0) > 0.1
        labels: {severity: warning}
        annotations:
          summary: "Members of {{ $labels.job }} keep failing, and are unstable"
          runbook: "The dashboard and hearsayctl events name the unstable members. Check the load and the network of their hosts."
          docs: "docs/guides/fleets.md#unstable-members"
      - alert: HearsayManyMembersLost
        # The smallest of three zones has less than a third of the members.
        # All scraped members must agree, except a member that knows only itself.
        expr: min by (job, namespace, service) (sum without (state) (hearsay_fleet_members{state=~"failed|suspected"}) / (sum without (state) (hearsay_fleet_members{state!="left"}) > 1)) > 1 / 4
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the members of {{ $labels.job }} are lost"
          runbook: "Run hearsayctl members, and look for a zone or a network that the lost members share."
          docs: "docs/guides/troubleshooting.md#fleets"
      # One member must stay short for minutes. In a rollout, each scrape meets another new process.
      - alert: HearsayFleetSplit
        expr: min by (job, namespace, service) (max_over_time(hearsay_fleet_members{state="ok"}[3m]) and hearsay_fleet_members and hearsay_fleet_members offset 3m) < 0.9 * max by (job, namespace, service) (hearsay_fleet_members{state="ok"})
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "A member of {{ $labels.job }} reaches only {{ $value }} members, far fewer than the others do"
          runbook: "Find that member by its hearsay_fleet_members. Check its join setting, its fleet name and the network between the sites."
          docs: "docs/guides/troubleshooting.md#fleets"
      - alert: HearsayMemberThrottled
        expr: avg_over_time(hearsay_fleet_throttled[10m]) > 0.5
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The changes of {{ $labels.instance }} exceed fleet-change-rate, and reach the fleet late"
          runbook: "Find the program on that host that keeps changing its instances or tags, or raise fleet-change-rate."
          docs: "docs/reference/discovery.md#the-rate-limit-for-changes"
      - alert: HearsayChangesSlow
        expr: histogram_quantile(0.9, sum by (job, namespace, service, le) (rate(hearsay_fleet_change_age_seconds_bucket[10m]))) > 2
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "A tenth of the changes in {{ $labels.job }} need more than 2 s to arrive"
          runbook: "The age includes the difference between the hosts' clocks, so check their time service first. Then check the members' CPU time and packet loss."
          docs: "docs/guides/troubleshooting.md#fleets"

# redis-cli would send an empty password, too.
hearsay_client_env: "{{ {'HEARSAY_PORT': hearsay_port | string}
  | combine({'REDISCLI_AUTH': hearsay_password} if hearsay_password else {}) }}"
hearsay_agent_drop_in: /usr/lib/systemd/system/hearsayd@agent.service.d/agent.conf
hearsay_fleet_drop_in: /usr/lib/systemd/system/hearsayd@fleet.service.d/fleet.conf
# The drop-in also allows ports below 1024.
hearsay_needs_fleet_drop_in: "{{ hearsay_fleet | length > 0
  or [hearsay_port, hearsay_dns_port, hearsay_consul_port] | map('int') | select | min < 1024 }}"

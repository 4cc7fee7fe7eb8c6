hearsay_prefix: "{{ '/usr/local' if hearsay_archive else '/usr' }}"
hearsay_service: "hearsayd{{ '@' ~ hearsay_instance if hearsay_instance else '' }}"
hearsay_conf_file: "/etc/hearsay/{{ hearsay_instance or 'hearsay' }}.conf"
hearsay_state_dir: "/var/lib/hearsay{{ '/' ~ hearsay_instance if hearsay_instance else '' }}"
hearsay_usual_port: "{{ 7380 if hearsay_instance | default('') == 'fleet' else 6379 }}"
hearsay_has_password: "{{ hearsay_password | default('', true) | string | length > 0 }}"
hearsay_password_file: /run/hearsay-role-password
hearsay_client_file: /run/hearsay-role-client
# /run may forbid programs.
hearsay_cli: "bash {{ hearsay_client_file }}{{ ' -f ' ~ hearsay_password_file if hearsay_has_password | bool else '' }}"
hearsay_ctl: "hearsayctl{{ ' --pass-file ' ~ hearsay_password_file if hearsay_has_password | bool else '' }}"
# RHEL's sudo leaves /usr/local/bin out of PATH.
hearsay_client_env: "{{ {'HEARSAY_PORT': hearsay_port | string, 'HEARSAY_CLI': hearsay_cli, 'HEARSAY_CTL': hearsay_ctl}
  | combine({'PATH': '/usr/local/bin:/usr/bin:/bin'} if hearsay_archive else {}) }}"
# Text that may come with a secret: a password, a user's rules, a key, or a URL's credentials or query.
hearsay_secret_pattern: "pass|auth|user|encrypt|://[^ ]*@|[?]"
hearsay_agent_drop_in: "{{ hearsay_prefix }}/lib/systemd/system/hearsayd@agent.service.d/agent.conf"
hearsay_fleet_drop_in: "{{ hearsay_prefix }}/lib/systemd/system/hearsayd@fleet.service.d/fleet.conf"
# A boot applies all changes, and empties /run.
hearsay_unfinished_file: /run/hearsay-role-unfinished
# The drop-in also allows ports below 1024.
hearsay_needs_fleet_drop_in: "{{ hearsay_fleet | length > 0
  or [hearsay_port, hearsay_dns_port, hearsay_consul_port] | map('int') | select | min < 1024 }}"
# `join` takes 12 seeds. A fleet's seeds come from the inventory, so that --limit cannot split it.
hearsay_seed_hosts: "{{ (groups.hearsay_seeds | default(groups.hearsay, true)
  | default(ansible_play_hosts_all)
  if hearsay_fleet else hearsay_first_hosts | default(ansible_play_hosts_all))[:12] }}"
hearsay_is_installed: "{{ 'installed hearsay'
  in (hearsay_unpacked if hearsay_archive else hearsay_packages).stdout_lines }}"
# The package lists of a new host are empty or stale. A host without a mirror may need no download.
hearsay_apt_install: >-
  sh -c '"$@" || { apt-get update; "$@"; }' sh
  env DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends --no-remove
  -o Dpkg::Options::=--force-confold -o DPkg::Lock::Timeout={{ hearsay_lock_seconds | int }}
# hostvars lacks the role's defaults. A host may resolve its own name to a loopback address.
hearsay_seed_addresses: >-
  {%- set all = [] -%}
  {%- set usual_port = hearsay_usual_port if 'hearsay_port' in hostvars[inventory_hostname].keys() | list
      else hearsay_port -%}
  {%- for name in hearsay_seed_hosts -%}
  {%- set seed = hostvars[name] -%}
  {%- set address = hearsay_ip | default(hearsay_address) if name == inventory_hostname
      else seed.hearsay_address if 'hearsay_address' in seed.keys() | list
      else seed.ansible_host | default(seed.ansible_ssh_host) | default(name) -%}
  {%- set _ = all.append(('[%s]:%s' if ':' in address else '%s:%s')
      | format(address, seed.hearsay_port | default(usual_port))) -%}
  {%- endfor -%}
  {{ all }}
# Exists from before the first change until the member is healthy. A member that was healthy before
# has the line "healthy" there, and then the services that passed.
hearsay_unverified_file: /var/lib/hearsay-role-unverified
hearsay_was_healthy: "{{ 'healthy' in hearsay_member_before.stdout_lines | default([]) }}"
hearsay_passed_before: "{{ (hearsay_member_before.stdout | default('')).split()[1:] }}"
hearsay_is_guard_or_agent: "{{ hearsay_monitor | length > 0 or hearsay_agent_for | length > 0 }}"
# A host can run a fleet member beside its guard or agent, with another key.
hearsay_installed_keys: "/etc/hearsay/{{ 'guards' if hearsay_is_guard_or_agent | bool else 'fleet' }}.key"
# The checksum of the last key file that all members were seen to have.
hearsay_agreed_keys_file: "/var/lib/hearsay-role-{{ 'guards-' if hearsay_is_guard_or_agent | bool else '' }}keys.sha256"

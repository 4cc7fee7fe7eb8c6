- name: A fleet has a key
  ansible.builtin.assert:
    that: hearsay_keys | length > 0
    fail_msg: hearsay_fleet needs hearsay_key_file or hearsay_keys. Create a key with `hearsayctl keygen`.
    quiet: true
  when: hearsay_fleet | length > 0

- name: Guards and agents have a key, or name the networks that may join them
  ansible.builtin.assert:
    that: >-
      hearsay_keys | length > 0 or hearsay_bus_allow | lower != 'auto'
      or hearsay_extra | select('match', '(?i) *(bus-allow|cluster-key-file|tls-cluster) ') | list | length > 0
    fail_msg: >-
      Guards and agents need hearsay_key_file or hearsay_keys. Create a key with `hearsayctl keygen`.
      To keep running guards and agents without a key, set hearsay_bus_allow=private, or their networks.
    quiet: true
  when: hearsay_is_guard_or_agent | bool

# Ansible ends the value of -e NAME=VALUE at the first white space, and keeps the rest here.
- name: The command line has lost no key
  ansible.builtin.assert:
    that: _raw_params | default('') is not search('hearsay-[0-9a-f]{8}-')
    fail_msg: -e hearsay_keys=... passes only the first key. Use -e hearsay_key_file=FILE.
    quiet: true

# The archive's units would hide those of the package, and removing the package stops the node.
- name: The host does not get both the archive and the Debian package, or else uninstall first
  ansible.builtin.stat:
    path: "{{ '/usr/bin/hearsayd' if hearsay_archive else '/usr/local/lib/hearsay' }}"
    get_checksum: false
  register: hearsay_other
  failed_when: hearsay_other.stat.exists and not hearsay_other.stat.islnk

# The host would get a second member, and its programs would still use the first member.
- name: No other unit runs a member of this fleet, or else keep this host's hearsay_instance
  ansible.builtin.shell: |
    for file in /etc/hearsay/*.conf; do
        instance=$(basename "$file" .conf)
        unit=$([ "$instance" = hearsay ] && echo hearsayd || echo "hearsayd@$instance")
        if [ "$file" != {{ hearsay_conf_file | quote }} ] && systemctl -q is-enabled "$unit" &&
            tr -d '"' <"$file" | grep -qxF {{ ('fleet ' ~ hearsay_fleet) | quote }}; then
            echo "$unit is a member of this fleet already" >&2
            exit 1
        fi
    done
  when: hearsay_fleet | length > 0
  changed_when: false
  check_mode: false

- name: Prepare the role's commands
  ansible.builtin.import_tasks: login.yml

- name: Record whether the member is healthy and which services pass, unless a failed run has
  ansible.builtin.script: member-health --record {{ hearsay_unverified_file }}
  environment: "{{ hearsay_client_env }}"
  register: hearsay_member_before
  changed_when: false
  when: hearsay_fleet | length > 0

- name: Find the address of a host name
  ansible.builtin.include_tasks: address.yml
  when: hearsay_address is not match('[0-9.]+$|.*:')

# A run that stops loses its handlers, and the next run finds nothing left to change.
- name: Look whether an earlier run has stopped before it applied its changes
  ansible.builtin.stat:
    path: "{{ hearsay_unfinished_file }}"
  register: hearsay_unfinished
  changed_when: hearsay_unfinished.stat.exists
  notify: Restart the node

- name: Mark this run as unfinished
  ansible.builtin.file:
    path: "{{ hearsay_unfinished_file }}"
    state: touch
    mode: "0644"
  changed_when: false

- name: Install the programs
  ansible.builtin.include_tasks: "{{ 'archive' if hearsay_archive else 'deb' }}.yml"

# Without the package, --check finds no user, directory or unit to compare.
- name: Configure the node
  ansible.builtin.import_tasks: configure.yml
  when: hearsay_is_installed | bool or not ansible_check_mode

- name: Apply the changes
  ansible.builtin.meta: flush_handlers

- name: Mark this run as finished
  ansible.builtin.file:
    path: "{{ hearsay_unfinished_file }}"
    state: absent
  changed_when: false

# A new seed has nobody to join until the other seeds run. The playbook checks the seeds again.
- name: Wait for a fleet member
  ansible.builtin.import_tasks: healthy.yml
  when:
    - hearsay_fleet | length > 0
    - inventory_hostname not in hearsay_seed_hosts or hearsay_was_healthy | bool

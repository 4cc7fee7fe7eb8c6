# A new release can refuse a configuration that has not changed.
- name: The installed hearsayd accepts the configuration, or else add the line that it names to hearsay_extra
  ansible.builtin.command: >-
    runuser -u hearsay -- {{ hearsay_prefix }}/bin/hearsayd {{ hearsay_conf_file }}
    --dir {{ hearsay_state_dir }} --check-config
  changed_when: false
  listen: Restart the node

- name: Load the kernel settings
  # A kernel without BBR still gets the other settings.
  ansible.builtin.shell: modprobe tcp_bbr; sysctl --system

- name: Reload the node
  ansible.builtin.systemd:
    name: "{{ hearsay_service }}"
    state: reloaded
  when: hearsay_unit.status.ActiveState == 'active'

# A cluster that was down before the restart, or has no slots yet, need not be ok afterwards.
- name: Look how the cluster is before
  ansible.builtin.command: "{{ hearsay_cli }} -p {{ hearsay_port }} cluster info"
  environment: "{{ hearsay_client_env }}"
  register: hearsay_before
  failed_when: false
  changed_when: false
  check_mode: false
  listen: Restart the node

- name: Hand the slots over
  ansible.builtin.command: "{{ hearsay_prefix }}/share/hearsay/hand-over 30"
  environment: "{{ hearsay_client_env }}"
  when: "'cluster_state:' in hearsay_before.stdout and not hearsay_fleet and not ansible_check_mode"
  # Without a password, replicas take no commands from other hosts. A master that has no
  # replica gives the status 1, and restarts with its slots.
  register: hearsay_handed
  failed_when: >-
    hearsay_has_password | bool and (hearsay_handed.rc not in [0, 1]
    or ('hearsay_sharded' in group_names and 'did not take over' in hearsay_handed.stdout))
  listen: Restart the node

- name: Restart
  ansible.builtin.systemd:
    name: "{{ hearsay_service }}"
    state: restarted
    no_block: true
  when: hearsay_is_installed | bool or not ansible_check_mode
  listen: Restart the node

# The start of a member that reaches no seed does not end by itself.
- name: Wait until the start has ended
  ansible.builtin.shell: >-
    test -z "$(systemctl show --value -p Job {{ hearsay_service }})" &&
    systemctl -q is-active {{ hearsay_service }} ||
    { systemctl status --no-pager --full {{ hearsay_service }};
    {{ hearsay_ctl }} -p {{ hearsay_port }} status; false; }
  environment: "{{ hearsay_client_env }}"
  register: hearsay_started
  until: hearsay_started.rc == 0
  retries: "{{ hearsay_wait_seconds }}"
  delay: 1
  changed_when: false
  when: not ansible_check_mode
  listen: Restart the node

- name: Wait until the node is back, and sees the cluster as well as before
  ansible.builtin.command: "{{ hearsay_cli }} -p {{ hearsay_port }} cluster info"
  environment: "{{ hearsay_client_env }}"
  register: hearsay_info
  until: >-
    'cluster_state:ok' in hearsay_info.stdout
    or ('cluster_state:' in hearsay_info.stdout and 'cluster_state:ok' not in hearsay_before.stdout)
  retries: 60
  delay: 1
  changed_when: false
  when: not ansible_check_mode
  listen: Restart the node

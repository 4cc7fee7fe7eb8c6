- name: Load the kernel settings
  ansible.builtin.command: sysctl --system

- name: Reload the node
  ansible.builtin.systemd:
    name: hearsayd
    state: reloaded

# What the cluster is not before, the restart cannot be asked to make of it: one that is down,
# or has no slots yet, is upgraded all the same.
- name: Look how the cluster is before
  ansible.builtin.command: "redis-cli -p {{ hearsay_port }} cluster info"
  environment: "{{ hearsay_client_env }}"
  register: hearsay_before
  failed_when: false
  changed_when: false
  listen: Restart the node

- name: Hand the slots over
  ansible.builtin.command: /usr/share/hearsay/hand-over 30
  environment: "{{ hearsay_client_env }}"
  when: "'cluster_state:' in hearsay_before.stdout and not hearsay_fleet"
  # Without a password, replicas take no commands from other hosts.
  register: hearsay_handed
  failed_when: hearsay_handed.rc != 0 and hearsay_password | length > 0
  listen: Restart the node

- name: Restart
  ansible.builtin.systemd:
    name: hearsayd
    state: restarted
  listen: Restart the node

- name: Wait until the node is back, and sees the cluster as well as before
  ansible.builtin.command: "redis-cli -p {{ hearsay_port }} cluster info"
  environment: "{{ hearsay_client_env }}"
  register: hearsay_info
  until: >-
    'cluster_state:ok' in hearsay_info.stdout
    or ('cluster_state:' in hearsay_info.stdout and 'cluster_state:ok' not in hearsay_before.stdout)
  retries: 60
  delay: 1
  changed_when: false
  listen: Restart the node

- name: A fleet has a key
  ansible.builtin.assert:
    that: hearsay_keys | length > 0
    fail_msg: hearsay_fleet needs hearsay_keys. Create a key with `hearsayctl keygen`.
    quiet: true
  when: hearsay_fleet | length > 0

- name: Look whether the member is healthy, and which of its services pass
  ansible.builtin.script: member-health 0
  environment: "{{ hearsay_client_env }}"
  register: hearsay_member_before
  failed_when: false
  changed_when: false
  when: hearsay_fleet | length > 0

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

- name: The package is on the host
  ansible.builtin.copy:
    src: "{{ hearsay_deb }}"
    dest: /var/cache/hearsay.deb
    mode: "0644"
  register: hearsay_copied

- name: The package is installed
  ansible.builtin.apt:
    deb: /var/cache/hearsay.deb
    allow_downgrade: true
    dpkg_options: force-confold
  register: hearsay_installed
  notify: Restart the node

# That takes every build of one version for the same.
- name: Another build of the same version is installed, too
  ansible.builtin.command: dpkg --force-confold --install /var/cache/hearsay.deb
  when:
    - hearsay_copied is changed or hearsay_unfinished is changed
    - hearsay_installed is not changed
  notify: Restart the node

- name: A client for the hand-over is installed
  ansible.builtin.apt:
    name: redis-tools
    install_recommends: false

- name: The keys are in place
  ansible.builtin.copy:
    content: "{{ hearsay_keys }}\n"
    dest: /etc/hearsay/fleet.key
    owner: root
    group: hearsay
    mode: "0640"
    validate: /usr/bin/hearsayd --cluster-key-file %s --check-config
  diff: false
  when: hearsay_keys | length > 0
  notify: Reload the node

- name: The token of the Consul API is in place
  ansible.builtin.copy:
    content: "{{ hearsay_consul_token }}\n"
    dest: /etc/hearsay/consul.token
    owner: root
    group: hearsay
    mode: "0640"
  diff: false
  when: hearsay_consul_token | string | length > 0
  notify: Reload the node

- name: The configuration is in place, if hearsayd takes it
  ansible.builtin.template:
    src: hearsay.conf.j2
    dest: /etc/hearsay/hearsay.conf
    owner: root
    group: hearsay
    mode: "0640"
    # As the service's user, who must be able to read every file that the configuration names.
    validate: >-
      /bin/sh -c 'runuser -u hearsay -- /usr/bin/hearsayd - --dir /var/lib/hearsay --check-config
      < "$0"' %s
  notify: Restart the node

- name: The unit has a directory for drop-ins
  ansible.builtin.file:
    path: /etc/systemd/system/hearsayd.service.d
    state: directory
    mode: "0755"
  when: hearsay_agent_for | length > 0 or hearsay_needs_fleet_drop_in | bool

- name: The unit has an agent's permissions only if the node is an agent
  ansible.builtin.file:
    path: /etc/systemd/system/hearsayd.service.d/agent.conf
    src: "{{ hearsay_agent_drop_in if hearsay_agent_for else omit }}"
    state: "{{ 'link' if hearsay_agent_for else 'absent' }}"
  notify: Restart the node

- name: The unit has a fleet member's priority and low ports only if the node needs them
  ansible.builtin.file:
    path: /etc/systemd/system/hearsayd.service.d/fleet.conf
    src: "{{ hearsay_fleet_drop_in if hearsay_needs_fleet_drop_in | bool else omit }}"
    state: "{{ 'link' if hearsay_needs_fleet_drop_in | bool else 'absent' }}"
  notify: Restart the node

- name: The kernel settings are in place
  ansible.builtin.copy:
    src: /usr/share/hearsay/60-hearsay.conf
    dest: /etc/sysctl.d/60-hearsay.conf
    remote_src: true
    mode: "0644"
  register: hearsay_settings
  changed_when: hearsay_settings is changed or hearsay_unfinished is changed
  when: hearsay_sysctl | bool
  notify: Load the kernel settings

- name: The node runs, now and after a boot
  ansible.builtin.systemd:
    name: hearsayd
    enabled: true
    state: started
    daemon_reload: true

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

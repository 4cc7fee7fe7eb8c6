- name: The keys are in place
  ansible.builtin.copy:
    content: "{{ hearsay_keys }}\n"
    dest: "{{ hearsay_installed_keys }}"
    owner: root
    group: hearsay
    mode: "0640"
    validate: "{{ hearsay_prefix }}/bin/hearsayd --cluster-key-file %s --check-config"
  diff: false
  when: hearsay_keys | length > 0
  notify: Reload the node

- name: Look whether all members are known to have these keys
  ansible.builtin.command: sha256sum --check --status {{ hearsay_agreed_keys_file }}
  register: hearsay_agreed
  failed_when: false
  changed_when: false
  when: hearsay_keys | length > 0 and not ansible_check_mode

- name: Otherwise the run ends with a check of all members' keys
  ansible.builtin.group_by:
    key: hearsay_rekeyed
  when: hearsay_agreed.rc | default(0) != 0
  changed_when: false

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

- name: The node's password is in place
  ansible.builtin.copy:
    content: "requirepass {{ hearsay_password | string | to_json(ensure_ascii=False) }}\n"
    dest: /etc/hearsay/login.conf
    owner: root
    group: hearsay
    mode: "0640"
  diff: false
  when: hearsay_has_password | bool
  notify: Restart the node

# --diff also shows the lines that a change removes.
- name: Look whether the installed configuration may have a secret
  ansible.builtin.command: grep -qsiE {{ hearsay_secret_pattern | quote }} {{ hearsay_conf_file }}
  register: hearsay_old_secret
  failed_when: false
  changed_when: false
  check_mode: false
  when: ansible_diff_mode

# The unit would create this directory only at its first start, after the check below.
- name: The node has a directory for its state
  ansible.builtin.file:
    path: "{{ hearsay_state_dir }}"
    state: directory
    owner: hearsay
    group: hearsay
    mode: "0750"
  when: hearsay_instance | length > 0

- name: hearsayctl finds the member without a port
  ansible.builtin.copy:
    content: "127.0.0.1:{{ hearsay_port }}\n"
    dest: /etc/hearsay/address
    mode: "0644"
  when: hearsay_instance == 'fleet'

- name: The configuration is in place, if hearsayd takes it
  ansible.builtin.template:
    src: hearsay.conf.j2
    dest: "{{ hearsay_conf_file }}"
    owner: root
    group: hearsay
    mode: "0640"
    # As the service's user, who must be able to read every file that the configuration names.
    validate: >-
      /bin/sh -c 'runuser -u hearsay -- {{ hearsay_prefix }}/bin/hearsayd - --dir {{ hearsay_state_dir }}
      --check-config < "$0"' %s
  diff: >-
    {{ ansible_diff_mode and hearsay_old_secret.rc != 0
    and (hearsay_extra + hearsay_services) | join(' ') is not search(hearsay_secret_pattern, ignorecase=true) }}
  notify: Restart the node

- name: A node without a password has no file for it
  ansible.builtin.file:
    path: /etc/hearsay/login.conf
    state: absent
  when: not hearsay_has_password | bool

- name: The unit has a directory for drop-ins
  ansible.builtin.file:
    path: /etc/systemd/system/{{ hearsay_service }}.service.d
    state: directory
    mode: "0755"
  when: hearsay_agent_for | length > 0 or hearsay_needs_fleet_drop_in | bool

- name: The unit has an agent's permissions only if the node is an agent
  ansible.builtin.file:
    path: /etc/systemd/system/{{ hearsay_service }}.service.d/agent.conf
    src: "{{ hearsay_agent_drop_in if hearsay_agent_for else omit }}"
    state: "{{ 'link' if hearsay_agent_for else 'absent' }}"
  notify: Restart the node

- name: The unit has a fleet member's priority and low ports only if the node needs them
  ansible.builtin.file:
    path: /etc/systemd/system/{{ hearsay_service }}.service.d/fleet.conf
    src: "{{ hearsay_fleet_drop_in if hearsay_needs_fleet_drop_in | bool else omit }}"
    state: "{{ 'link' if hearsay_needs_fleet_drop_in | bool else 'absent' }}"
  notify: Restart the node

- name: The kernel loads BBR at each boot
  ansible.builtin.lineinfile:
    path: /etc/modules-load.d/hearsay-modules.conf
    line: tcp_bbr
    create: true
    mode: "0644"
  when: hearsay_sysctl | bool
  notify: Load the kernel settings

- name: The kernel settings are in place
  ansible.builtin.copy:
    src: "{{ hearsay_prefix }}/share/hearsay/60-hearsay.conf"
    dest: /etc/sysctl.d/60-hearsay.conf
    remote_src: true
    mode: "0644"
  register: hearsay_settings
  changed_when: hearsay_settings is changed or hearsay_unfinished is changed
  when: hearsay_sysctl | bool
  notify: Load the kernel settings

- name: The node starts after a boot
  ansible.builtin.systemd:
    name: "{{ hearsay_service }}"
    enabled: true
    daemon_reload: true
  register: hearsay_unit

- name: Look whether the node must be started
  ansible.builtin.debug:
    msg: The unit is {{ hearsay_unit.status.ActiveState }}.
  when: hearsay_unit.status.ActiveState != 'active'
  changed_when: true
  notify: Restart the node

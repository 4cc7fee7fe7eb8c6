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

- name: Look which packages are installed
  ansible.builtin.shell: >-
    dpkg-deb -f /var/cache/hearsay.deb Version | sed 's/^/wanted /';
    dpkg-query -Wf '${db:Status-Status} ${Package}\n${Package} ${Version}\n' hearsay redis-tools
  register: hearsay_packages
  failed_when: false
  changed_when: false
  check_mode: false

# Two builds can have the same version, so a new file is always installed.
- name: Look whether the package must be installed
  ansible.builtin.debug:
    msg: The host gets {{ hearsay_deb | basename }}.
  when: >-
    hearsay_copied is changed or hearsay_unfinished is changed or not hearsay_is_installed | bool
    or hearsay_packages.stdout_lines[0] | replace('wanted', 'hearsay') not in hearsay_packages.stdout_lines
  changed_when: true
  register: hearsay_pending
  notify: Restart the node

# The apt module runs dpkg for a file, and dpkg does not wait for the package lock.
- name: The package is installed
  ansible.builtin.command: >-
    {{ hearsay_apt_install }} --reinstall --allow-downgrades /var/cache/hearsay.deb
  when: hearsay_pending is changed

- name: A client for the hand-over is installed
  ansible.builtin.command: "{{ hearsay_apt_install }} redis-tools"
  when: "'installed redis-tools' not in hearsay_packages.stdout_lines"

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

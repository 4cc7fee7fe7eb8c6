- name: The package is on the host
  ansible.builtin.copy:
    src: "{{ hearsay_deb }}"
    dest: /var/cache/hearsay.deb
    mode: "0644"
  register: hearsay_copied

- name: Look which packages are installed
  ansible.builtin.shell: >-
    dpkg-deb -f /var/cache/hearsay.deb Version | sed 's/^/wanted /';
    dpkg-query -Wf '${db:Status-Status} ${Package}\n${Package} ${Version}\n' hearsay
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

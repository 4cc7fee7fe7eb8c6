- name: The archive is on the host
  ansible.builtin.copy:
    src: "{{ hearsay_archive }}"
    dest: /var/cache/hearsay.tar.gz
    mode: "0644"
  register: hearsay_copied

- name: Look whether the archive must be installed
  ansible.builtin.shell: >-
    test -x /usr/local/bin/hearsayd && id hearsay >/dev/null && echo installed hearsay &&
    sha256sum --check --status /usr/local/lib/hearsay/installed.sha256
  register: hearsay_unpacked
  failed_when: false
  changed_when: hearsay_copied is changed or hearsay_unpacked.rc != 0
  check_mode: false
  notify: Restart the node

- name: The archive is installed
  ansible.builtin.script: install-archive /var/cache/hearsay.tar.gz
  when: hearsay_unpacked is changed

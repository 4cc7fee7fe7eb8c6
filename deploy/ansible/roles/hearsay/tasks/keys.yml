- name: Every member has these keys, or else finish this step of the rotation before the next step
  ansible.builtin.shell: >-
    {{ hearsay_ctl }} -p {{ hearsay_port }} keys --expect {{ hearsay_installed_keys }}
  environment: "{{ hearsay_client_env }}"
  register: hearsay_loaded
  until: hearsay_loaded.rc == 0
  retries: "{{ hearsay_wait_seconds }}"
  delay: 1
  changed_when: false
  run_once: true

- name: Record that all members have these keys
  ansible.builtin.shell: umask 077; sha256sum {{ hearsay_installed_keys }} >{{ hearsay_agreed_keys_file }}
  changed_when: false

- name: Every member has these keys, or else finish this step of the rotation before the next step
  ansible.builtin.shell: >-
    {{ hearsay_ctl }} -p {{ hearsay_port }} keys --expect /etc/hearsay/fleet.key
  environment: "{{ hearsay_client_env }}"
  register: hearsay_loaded
  until: hearsay_loaded.rc == 0
  retries: "{{ hearsay_wait_seconds }}"
  delay: 1
  changed_when: false
  run_once: true

- name: Record that all members have these keys
  ansible.builtin.shell: umask 077; sha256sum /etc/hearsay/fleet.key >{{ hearsay_agreed_keys_file }}
  changed_when: false

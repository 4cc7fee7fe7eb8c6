- name: The cluster is healthy again
  ansible.builtin.command: "{{ hearsay_ctl }} -p {{ hearsay_port }} status"
  environment: "{{ hearsay_client_env }}"
  register: hearsay_status
  until: hearsay_status.rc == 0
  retries: "{{ hearsay_wait_seconds }}"
  delay: 1
  changed_when: false
  when: not ansible_check_mode

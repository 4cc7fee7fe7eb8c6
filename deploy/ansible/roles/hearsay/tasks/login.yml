# Ansible would put a password in `environment` on the command line, and into its verbose output.
# The role's commands therefore read a file. --check asks the node too, so it needs both files.
- name: The role's client is on the host
  ansible.builtin.copy:
    src: send-command
    dest: "{{ hearsay_client_file }}"
    mode: "0644"
  diff: false
  changed_when: false
  check_mode: false

- name: The role's commands have the password
  ansible.builtin.copy:
    content: "{{ hearsay_password | string }}"
    dest: "{{ hearsay_password_file }}"
    mode: "0600"
  register: hearsay_login
  diff: false
  changed_when: false
  check_mode: false
  when: hearsay_has_password | bool

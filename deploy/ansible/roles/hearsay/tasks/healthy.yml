- name: The member is in the fleet, and its services pass as before
  ansible.builtin.script: >-
    member-health {{ hearsay_wait_seconds | int }}
    {{ hearsay_passed_before | map('quote') | join(' ') }}
  environment: "{{ hearsay_client_env }}"
  changed_when: false
  when: hearsay_fleet | length > 0

- name: Ask for the node's ID
  ansible.builtin.command: "{{ hearsay_cli }} -p {{ hearsay_port }} cluster myid"
  environment: "{{ hearsay_client_env }}"
  register: hearsay_id
  changed_when: false

# With run_once, an unreachable seed would end the run despite ignore_unreachable.
- name: The seeds outside this run have the password
  ansible.builtin.copy:
    content: "{{ hearsay_password | string }}"
    dest: "{{ hearsay_password_file }}"
    mode: "0600"
  delegate_to: "{{ item }}"
  loop: "{{ hearsay_seed_hosts }}"
  when: hearsay_has_password | bool and hostvars[item].hearsay_login is undefined and not ansible_check_mode
  diff: false
  throttle: 8
  ignore_unreachable: true
  changed_when: false

# The first seed that answers decides, and the loop skips the other seeds. sshd allows ten sessions.
# Ansible 2.14 registers no result for an unreachable seed.
- name: Ask another seed whether it lists the node
  ansible.builtin.script: >-
    member-listed {{ hearsay_wait_seconds | int }}
    {{ hostvars[item].hearsay_port | default(hearsay_port) }} {{ hearsay_id.stdout | quote }}
  environment: "{{ hearsay_client_env }}"
  delegate_to: "{{ item }}"
  loop: "{{ hearsay_seed_hosts | reject('eq', inventory_hostname) | shuffle(seed=inventory_hostname) }}"
  loop_control: {index_var: hearsay_turn}
  when:
    - not ansible_check_mode
    - hearsay_turn == 0 or hearsay_listed is undefined
      or (hearsay_listed is not skipped and hearsay_listed.rc | default(2) > 1)
  register: hearsay_listed
  throttle: 8
  ignore_unreachable: true
  failed_when: false
  changed_when: false

- name: The seed lists the node
  ansible.builtin.assert:
    that: 1 not in hearsay_listed.results | default([]) | map(attribute='rc', default=2) | list
    fail_msg: >-
      The seeds do not list {{ inventory_hostname }} as ok. Check that they can reach the bus port of
      {{ hearsay_ip | default(hearsay_address) }}, and run `hearsayctl status` on both sides.
    quiet: true

- name: Mark the member as verified
  ansible.builtin.file:
    path: "{{ hearsay_unverified_file }}"
    state: absent
  changed_when: false
  when: hearsay_fleet | length > 0

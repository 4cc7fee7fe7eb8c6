- name: The members of a fleet go in batches, except the seeds
  ansible.builtin.group_by:
    key: hearsay_batched
  when: hearsay_fleet | default('') | length > 0 and inventory_hostname not in hearsay_seed_hosts
  changed_when: false

- name: Look whether an earlier run has left the member unverified
  ansible.builtin.raw: test -e {{ hearsay_unverified_file }}
  register: hearsay_mark
  ignore_unreachable: true
  failed_when: false
  changed_when: false
  check_mode: false
  when: "'hearsay_batched' in group_names"

# A bad change may have made a host unreachable.
- name: Such members go first, so that a repeated run stops at the same host
  ansible.builtin.group_by:
    key: hearsay_unverified
  when: "'hearsay_batched' in group_names and hearsay_mark.rc | default(0) != 1"
  changed_when: false

- name: Gather the facts from which the inventory may derive the seeds' addresses
  ansible.builtin.setup:
    gather_subset: [network]
  delegate_to: "{{ item }}"
  delegate_facts: true
  loop: "{{ hearsay_seed_hosts }}"
  when: "'hearsay_address' in hostvars[item].keys() | list"
  ignore_unreachable: true
  run_once: true

- name: The members of a fleet go in batches, except the seeds
  ansible.builtin.group_by:
    key: hearsay_batched
  when: hearsay_fleet | default('') | length > 0 and inventory_hostname not in hearsay_seed_hosts
  changed_when: false

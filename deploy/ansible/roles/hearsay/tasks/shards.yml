# Later plays have other hosts in another order, which must not change the seeds.
- name: Remember the first hosts of the run
  ansible.builtin.set_fact:
    hearsay_first_hosts: "{{ ansible_play_hosts_all[:12] }}"
  run_once: true

- name: Prepare the role's commands
  ansible.builtin.import_tasks: login.yml

# Guards, agents and new nodes neither own slots nor replicate a master.
- name: Look whether the node belongs to a shard
  ansible.builtin.shell: >-
    timeout 10 {{ hearsay_cli }} -p {{ hearsay_port }} cluster nodes |
    awk '$3 ~ /myself/ && ($3 ~ /slave/ || NF > 8) { print $1 }'
  environment: "{{ hearsay_client_env }}"
  register: hearsay_shard_node
  changed_when: false
  check_mode: false
  when: not (hearsay_fleet or hearsay_monitor or hearsay_one_at_a_time | bool)

- name: Find the nodes of shards
  ansible.builtin.group_by:
    key: hearsay_in_shard
  when: hearsay_shard_node.stdout | default('') | length > 0
  changed_when: false

- name: Plan the batches
  ansible.builtin.include_tasks: plan.yml
  when: inventory_hostname == groups.hearsay_in_shard | default([]) | first | default('')

- name: The nodes of the plan go in batches
  ansible.builtin.group_by:
    key: hearsay_sharded
  when: hostvars[groups.hearsay[0]].hearsay_plan | default([]) | select('contains', inventory_hostname) | list | length > 0
  changed_when: false

# Installs hearsay on the hosts of the group `hearsay`, and applies a changed package or
# configuration. The first failure ends the run, and leaves the remaining hosts as they are.
#
#   tools/dev package
#   ansible-playbook -i hosts deploy/ansible/hearsay.yml --forks 50 \
#       -e hearsay_deb=$(realpath build-package/hearsay_*.deb)
#
# For other distributions, run `tools/dev package tar` and set hearsay_archive instead.
#
# With any_errors_fatal, Ansible runs the later batches after an unreachable host. Each play therefore
# allows no failure, and ends each batch with reached.yml.
- name: Find the members of a fleet that may restart together
  hosts: hearsay
  gather_facts: false
  max_fail_percentage: 0
  tasks:
    - ansible.builtin.import_role: {name: hearsay, tasks_from: groups}

- name: Find the nodes with slots that may restart together
  hosts: hearsay:!hearsay_batched
  become: true
  gather_facts: false
  max_fail_percentage: 0
  tasks:
    - ansible.builtin.import_role: {name: hearsay, tasks_from: shards}
    - ansible.builtin.import_role: {name: hearsay, tasks_from: reached}

- name: Seeds, guards, agents and new nodes, one at a time
  hosts: hearsay:!hearsay_batched:!hearsay_sharded
  become: true
  serial: 1
  max_fail_percentage: 0
  roles:
    - hearsay

# A play's keywords see variables only through a host.
- name: The nodes with slots, in the batches of hearsayctl
  hosts: "{{ hostvars[groups.hearsay[0]].hearsay_plan | default([]) | flatten + ['hearsay_sharded'] }}"
  become: true
  serial: "{{ hostvars[groups.hearsay[0]].hearsay_plan | default([]) | map('length') | list + [1] }}"
  max_fail_percentage: 0
  roles:
    - hearsay
  post_tasks:
    - ansible.builtin.import_role: {name: hearsay, tasks_from: whole}
    - ansible.builtin.import_role: {name: hearsay, tasks_from: reached}

- name: The seeds have formed a fleet
  hosts: hearsay:!hearsay_batched
  become: true
  gather_facts: false
  max_fail_percentage: 0
  tasks:
    - ansible.builtin.import_role: {name: hearsay, tasks_from: healthy}
      when: hearsay_fleet | length > 0
    - ansible.builtin.import_role: {name: hearsay, tasks_from: reached}

- name: The other members of a fleet, in batches
  hosts: hearsay_batched
  become: true
  serial: "{{ hostvars[groups.hearsay[0]].hearsay_batches | default([1, 10, '5%']) }}"
  # Neighbours in an inventory often run the same service, which a bad change must not stop.
  order: shuffle
  max_fail_percentage: 0
  roles:
    - hearsay
  post_tasks:
    - ansible.builtin.import_role: {name: hearsay, tasks_from: reached}

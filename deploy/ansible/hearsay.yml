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
#
# Ansible 2.14 runs a handler once for each import of its role, so post_tasks import plain files.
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
    - ansible.builtin.import_tasks: roles/hearsay/tasks/whole.yml
    - ansible.builtin.import_tasks: roles/hearsay/tasks/reached.yml

- name: The seeds have formed a fleet, or the nodes a cluster
  hosts: hearsay:!hearsay_batched
  become: true
  gather_facts: false
  max_fail_percentage: 0
  tasks:
    - ansible.builtin.import_role: {name: hearsay, tasks_from: healthy}
      when: hearsay_fleet | length > 0 or hearsay_join == hearsay_seed_addresses
    - ansible.builtin.import_role: {name: hearsay, tasks_from: reached}

- name: The members that are unreachable, or that an earlier run has left unverified
  hosts: hearsay_unverified
  become: true
  serial: "{{ hostvars[groups.hearsay[0]].hearsay_batches | default([1, 10, '5%']) }}"
  max_fail_percentage: 0
  roles:
    - hearsay
  post_tasks:
    - ansible.builtin.import_tasks: roles/hearsay/tasks/reached.yml

- name: The other members of a fleet, in batches
  hosts: hearsay_batched:!hearsay_unverified
  become: true
  serial: "{{ hostvars[groups.hearsay[0]].hearsay_batches | default([1, 10, '5%']) }}"
  # Neighbours in an inventory often run the same service, which a bad change must not stop.
  order: shuffle
  max_fail_percentage: 0
  roles:
    - hearsay
  post_tasks:
    - ansible.builtin.import_tasks: roles/hearsay/tasks/reached.yml

- name: All members have loaded the new keys
  hosts: hearsay_rekeyed
  become: true
  gather_facts: false
  max_fail_percentage: 0
  tasks:
    - ansible.builtin.import_role: {name: hearsay, tasks_from: keys}
    - ansible.builtin.import_role: {name: hearsay, tasks_from: reached}

# Installs hearsay on the hosts of the group `hearsay`, and applies a changed package or
# configuration. The first failure ends the run, and leaves the remaining hosts as they are.
#
#   tools/dev package
#   ansible-playbook -i hosts deploy/ansible/hearsay.yml --forks 50 \
#       -e hearsay_deb=$(realpath build-package/hearsay_*.deb)
- name: Find the hosts that may restart together
  hosts: hearsay
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - ansible.builtin.import_role: {name: hearsay, tasks_from: groups}

- name: Seeds, guards, agents and nodes with slots, one at a time
  hosts: hearsay:!hearsay_batched
  become: true
  serial: 1
  any_errors_fatal: true
  roles:
    - hearsay

- name: The seeds have formed a fleet
  hosts: hearsay:!hearsay_batched
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - ansible.builtin.import_role: {name: hearsay, tasks_from: healthy}
      when: hearsay_fleet | length > 0

- name: The other members of a fleet, in batches
  hosts: hearsay_batched
  become: true
  # A play's keywords see the inventory's variables only through a host.
  serial: "{{ hostvars[groups.hearsay[0]].hearsay_batches | default([1, 10, '5%']) }}"
  # Neighbours in an inventory often run the same service, which must keep some instances.
  order: shuffle
  any_errors_fatal: true
  roles:
    - hearsay

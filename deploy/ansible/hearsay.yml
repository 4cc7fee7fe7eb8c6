# Puts hearsay on the hosts of an inventory, and keeps it there: a change of the
# package or of the configuration restarts the nodes, one at a time, each after it
# has handed its slots over and only while the cluster is ok.
#
#   tools/dev package
#   ansible-playbook -i hosts deploy/ansible/hearsay.yml -e hearsay_deb=$(realpath build-package/hearsay_*.deb)
- name: Nodes of a Redis Cluster bus
  hosts: hearsay
  become: true
  serial: 1
  any_errors_fatal: true
  roles:
    - hearsay

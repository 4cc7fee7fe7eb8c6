# Puts hearsay on the hosts of an inventory, and keeps it there: a change of the
# package or of the configuration restarts the nodes, one at a time, each after it
# has handed its slots over and only while the cluster is ok.
#
#   tools/dev package
#   ansible-playbook -i hosts deploy/ansible/hearsay.yml -e hearsay_deb=$PWD/build-package/hearsay_1.5.0-1_amd64.deb
- name: Nodes of a Redis Cluster bus
  hosts: hearsay
  become: true
  serial: 1
  any_errors_fatal: true
  roles:
    - hearsay

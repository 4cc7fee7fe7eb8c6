# Ansible ends the run by itself only if no host of the batch is left.
- name: No host was unreachable
  ansible.builtin.assert:
    that: ansible_play_hosts | length == ansible_play_hosts_all | length
    fail_msg: >-
      The run ends, because it has lost these hosts:
      {{ ansible_play_hosts_all | difference(ansible_play_hosts) | join(' ') }}
    quiet: true
  run_once: true

- name: The member is in the fleet, and its services pass as before
  ansible.builtin.script: >-
    member-health {{ hearsay_wait_seconds | int }}
    {{ hearsay_passed_before | map('quote') | join(' ') }}
  environment: "{{ hearsay_client_env }}"
  changed_when: false

# A host often resolves its own name to 127.0.1.1, so this machine's answer counts too. A name that
# only SSH knows stands for the host's IPv4 address, if the host has exactly one.
- name: The name stands for an address of the host, or else set hearsay_address
  ansible.builtin.shell: |
    own=$(hostname -I | xargs -n 1)
    named="$(getent ahosts {{ hearsay_address | quote }}) "{{ hearsay_resolved_here | quote }}
    printf '%s\n' $named | grep -m 1 -xF "${own:-none}" ||
        { [ "$(echo "$own" | grep -cF .)" = 1 ] && echo "$own" | grep -F .; }
  vars:
    hearsay_resolved_here: "{{ lookup('pipe', 'getent ahosts ' ~ hearsay_address | quote ~ ' | xargs') }}"
  register: hearsay_resolved
  changed_when: false
  check_mode: false

- name: Remember that address
  ansible.builtin.set_fact:
    hearsay_ip: "{{ hearsay_resolved.stdout }}"

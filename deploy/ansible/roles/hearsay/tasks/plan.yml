# The installed release may lack the command, so the new package's hearsayctl makes the plan.
- name: Ask for the batches
  check_mode: false
  block:
    - name: The host has a directory for the new hearsayctl
      ansible.builtin.tempfile:
        path: /var/cache
        prefix: hearsay-plan.
        state: directory
      register: hearsay_scratch
      changed_when: false

    - name: The package is in that directory
      ansible.builtin.copy:
        src: "{{ hearsay_archive or hearsay_deb }}"
        dest: "{{ hearsay_scratch.path }}/package"
        mode: "0644"
      changed_when: false

    # Only a refusal has the status 1. After any other error, the hosts go one at a time.
    - name: The cluster is healthy, or else repair it or set hearsay_one_at_a_time
      ansible.builtin.shell:
        cmd: >-
          {{ 'mkdir usr && tar -xzf package -C usr --strip-components=1' if hearsay_archive
          else 'dpkg-deb -x package .' }} && usr/bin/{{ hearsay_ctl }} -p {{ hearsay_port }} --json batches
        chdir: "{{ hearsay_scratch.path }}"
      environment: "{{ hearsay_client_env }}"
      register: hearsay_answer
      failed_when: hearsay_answer.rc == 1
      changed_when: false
  always:
    - name: The directory is removed
      ansible.builtin.file:
        path: "{{ hearsay_scratch.path }}"
        state: absent
      changed_when: false
      when: hearsay_scratch.path is defined

- name: Remember the hosts of each batch
  ansible.builtin.set_fact:
    hearsay_plan: >-
      {%- set ids = groups.hearsay_in_shard | map('extract', hostvars, ['hearsay_shard_node', 'stdout']) -%}
      {%- set hosts = dict(ids | zip(groups.hearsay_in_shard)) -%}
      {%- set plan = [] -%}
      {%- for batch in (hearsay_answer.stdout | from_json).batches -%}
      {%- set _ = plan.append(batch | map(attribute='id') | select('in', hosts) | map('extract', hosts) | list) -%}
      {%- endfor -%}
      {{ plan | select | list }}
  delegate_to: "{{ groups.hearsay[0] }}"
  delegate_facts: true
  when: hearsay_answer.rc == 0

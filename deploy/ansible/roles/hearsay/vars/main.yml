# redis-cli would send an empty password, too.
hearsay_client_env: "{{ {'HEARSAY_PORT': hearsay_port | string}
  | combine({'REDISCLI_AUTH': hearsay_password} if hearsay_password else {}) }}"
hearsay_agent_drop_in: /usr/lib/systemd/system/hearsayd@agent.service.d/agent.conf

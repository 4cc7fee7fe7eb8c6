# One member, and web containers that register with it through Consul's API.
#
#   docker build -f deploy/Dockerfile -t hearsay .
#   cd deploy/compose
#   (umask 022; head -c 24 /dev/urandom | base64 > consul.token)
#   docker compose up --detach
#   dig @172.30.0.2 -p 8600 +short web.service.consul
#
# Compose mounts the token with its own permissions, and the containers run as other users. Keep
# the file readable, and protect its directory instead.
services:
  hearsay:
    image: hearsay
    command:
      - --fleet=demo
      # A lone member needs no bus. To admit other members, replace this with --cluster-key-file.
      - --bind=127.0.0.1
      - --fleet-restart-on-terminate=yes
      - --dir=/var/lib/hearsay
      - --dns-port=8600
      - --dns-bind=172.30.0.2
      - --dns-domain=consul
      - --consul-port=8500
      - --consul-bind=172.30.0.2
      - --consul-register=yes
      - --consul-register-from=172.30.0.0/24
      - --consul-token-file=/run/secrets/consul-token
    read_only: true
    cap_drop: [ALL]
    restart: unless-stopped
    volumes: [state:/var/lib/hearsay]
    secrets: [consul-token]
    networks:
      default:
        ipv4_address: 172.30.0.2

  web:
    image: python:3-slim
    command: [python3, /app/web.py]
    environment:
      CONSUL_HTTP_ADDR: 172.30.0.2:8500
      CONSUL_HTTP_TOKEN_FILE: /run/secrets/consul-token
    user: nobody
    read_only: true
    cap_drop: [ALL]
    restart: unless-stopped # also repeats a registration that came before the API
    volumes: [./web.py:/app/web.py:ro]
    secrets: [consul-token]
    depends_on: [hearsay]
    deploy:
      replicas: 2

networks:
  default:
    ipam:
      config:
        - subnet: 172.30.0.0/24
          ip_range: 172.30.0.128/25 # keeps the member's address free

volumes:
  state:

secrets:
  consul-token:
    file: ./consul.token

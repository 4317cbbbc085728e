# Three regions of DistKV and a router in front of them: `docker compose up -d`.
# The settings are in .env, and docs/operate/compose.md says more.
#
# Nothing here has a password or TLS. So keep every published port on 127.0.0.1.
name: distkv

x-distkv: &distkv
  image: distkv
  pull_policy: never
  read_only: true
  cap_drop: [ALL]
  security_opt: [no-new-privileges]

x-node: &node
  <<: *distkv
  env_file: .env
  restart: unless-stopped

x-settings: &settings
  DISTKV_INSECURE: "true"
  DISTKV_LISTEN_PEER: 0.0.0.0:7400
  DISTKV_LISTEN_RESP: 0.0.0.0:6379
  DISTKV_LISTEN_HTTP: 0.0.0.0:8009
  DISTKV_LISTEN_HOSTS: router  # Other containers call it so, and it passes Host on.
  # The lookup of a stopped container may time out, and other lookups wait for it.
  RES_OPTIONS: timeout:1 attempts:1

services:
  us-east:
    <<: *node
    build: .  # All services use this image.
    environment:
      <<: *settings
      DISTKV_NODE_REGION: us-east
      DISTKV_ADVERTISE_PEER: us-east:7400
      DISTKV_ADVERTISE_HTTP: us-east:8009
      DISTKV_ADVERTISE_RESP: 127.0.0.1:${US_EAST_PORT}
    ports: ["127.0.0.1:${US_EAST_PORT}:6379"]
    volumes: ["us-east:/var/lib/distkv"]

  eu-west:
    <<: *node
    environment:
      <<: *settings
      DISTKV_NODE_REGION: eu-west
      DISTKV_CLUSTER_JOIN: us-east:8009
      DISTKV_ADVERTISE_PEER: eu-west:7400
      DISTKV_ADVERTISE_HTTP: eu-west:8009
      DISTKV_ADVERTISE_RESP: 127.0.0.1:${EU_WEST_PORT}
    ports: ["127.0.0.1:${EU_WEST_PORT}:6379"]
    volumes: ["eu-west:/var/lib/distkv"]

  asia-pac:
    <<: *node
    environment:
      <<: *settings
      DISTKV_NODE_REGION: asia-pac
      DISTKV_CLUSTER_JOIN: eu-west:8009  # So the regions always join in the same order.
      DISTKV_ADVERTISE_PEER: asia-pac:7400
      DISTKV_ADVERTISE_HTTP: asia-pac:8009
      DISTKV_ADVERTISE_RESP: 127.0.0.1:${ASIA_PAC_PORT}
    ports: ["127.0.0.1:${ASIA_PAC_PORT}:6379"]
    volumes: ["asia-pac:/var/lib/distkv"]

  # Applies REPLICATION, waits until the regions are ready, and exits. `up` waits for that.
  set-up:
    <<: *distkv
    entrypoint: [distkv-set-up, "${REPLICATION}", us-east, eu-west, asia-pac]
    healthcheck: {disable: true}
    depends_on: [us-east, eu-west, asia-pac]

  router:
    <<: *distkv
    command: >
      router --listen 0.0.0.0:8009 --insecure
      us-east=us-east:8009 eu-west=eu-west:8009 asia-pac=asia-pac:8009
    restart: unless-stopped
    ports: ["127.0.0.1:${HTTP_PORT}:8009"]
    depends_on:
      set-up: {condition: service_completed_successfully}

volumes:
  us-east:
  eu-west:
  asia-pac:

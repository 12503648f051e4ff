# The nodes of the member that runs c1-4, for its machine. This folder must contain:
# - .env with the host name of every member, including this one, in lines such as C1_4_HOST=node.example
# - network/network.toml, the network file that all members agreed on
# `docker-compose run --rm c1-4 init` creates a node's keys; run it once for each node.

x-container: &container
  image: ${DGT_IMAGE:-dgt:0.7.0}
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  mem_limit: ${DGT_MEMORY:-4g}
  cpus: ${DGT_CPUS:-1}
  pids_limit: 1024
  logging: {driver: json-file, options: {max-size: 10m, max-file: "5"}}

x-node: &node
  <<: *container
  init: true
  tmpfs: ["/tmp:size=16m"]
  restart: unless-stopped
  stop_grace_period: 1m

x-c1: &c1
  DGT_NETWORK_PEERS: >-
    c1-1=${C1_1_HOST:?C1_1_HOST is not set in .env}:8101,
    c1-2=${C1_2_HOST:?C1_2_HOST is not set in .env}:8102,
    c1-3=${C1_3_HOST:?C1_3_HOST is not set in .env}:8103,
    c1-4=c1-4.c1:8104

services:
  c1-4:
    <<: *node
    command: [start, --network, /network/network.toml]
    environment:
      <<: *c1
      DGT_NETWORK_ADDRESS: 0.0.0.0:8104
      DGT_NETWORK_ADVERTISE: ${C1_4_HOST:-c1-4}:8104
      DGT_API_ADDRESS: 0.0.0.0:8111
      DGT_ADMIN_ADDRESS: 127.0.0.1:8118
      DGT_API_URL: http://127.0.0.1:8111
      DGT_API_PUBLISHED: ${DGT_BIND:-127.0.0.1}
      DGT_API_HOSTS: c1-4,c1-4.c1
      DGT_API_LOGIN:
      DGT_NETWORK_FILE: /network/network.toml
    ports:
      - "8104:8104"
      - "${DGT_BIND:-127.0.0.1}:8111:8111"
    networks:
      c1: {aliases: [c1-4.c1]}
    volumes:
      - c1-4:/dgt
      - ./network:/network:ro,z

networks:
  c1:

volumes:
  c1-4:

# The nodes of the member that runs c2, for its machine. This folder must contain:
# - .env with the host name of every member, including this one, in lines such as C2_HOST=node.example
# - network/network.toml, the network file that all members agreed on
# `docker-compose run --rm c2-1 init` creates a node's keys; run it once for each node.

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

x-c2: &c2
  DGT_NETWORK_PEERS: >-
    c1-1=${C1_HOST:?C1_HOST is not set in .env}:8101,
    c1-2=${C1_HOST:?C1_HOST is not set in .env}:8102,
    c1-3=${C1_HOST:?C1_HOST is not set in .env}:8103,
    c1-4=${C1_HOST:?C1_HOST is not set in .env}:8104,
    c2-1=c2-1.c2:8201,
    c2-2=c2-2.c2:8202,
    c2-3=c2-3.c2:8203,
    c2-4=c2-4.c2:8204

services:
  c2-1:
    <<: *node
    command: [start, --network, /network/network.toml]
    environment:
      <<: *c2
      DGT_NETWORK_ADDRESS: 0.0.0.0:8201
      DGT_NETWORK_ADVERTISE: ${C2_HOST:-c2-1}:8201
      DGT_API_ADDRESS: 0.0.0.0:8208
      DGT_ADMIN_ADDRESS: 127.0.0.1:8215
      DGT_API_URL: http://127.0.0.1:8208
      DGT_API_PUBLISHED: ${DGT_BIND:-127.0.0.1}
      DGT_API_HOSTS: c2-1,c2-1.c2
      DGT_API_LOGIN:
      DGT_NETWORK_FILE: /network/network.toml
    ports:
      - "8201:8201"
      - "${DGT_BIND:-127.0.0.1}:8208:8208"
    networks:
      c2: {aliases: [c2-1.c2]}
    volumes:
      - c2-1:/dgt
      - ./network:/network:ro,z

  c2-2:
    <<: *node
    command: [start, --network, /network/network.toml]
    environment:
      <<: *c2
      DGT_NETWORK_ADDRESS: 0.0.0.0:8202
      DGT_NETWORK_ADVERTISE: ${C2_HOST:-c2-2}:8202
      DGT_API_ADDRESS: 0.0.0.0:8209
      DGT_ADMIN_ADDRESS: 127.0.0.1:8216
      DGT_API_URL: http://127.0.0.1:8209
      DGT_API_PUBLISHED: ${DGT_BIND:-127.0.0.1}
      DGT_API_HOSTS: c2-2,c2-2.c2
      DGT_API_LOGIN:
      DGT_NETWORK_FILE: /network/network.toml
    ports:
      - "8202:8202"
      - "${DGT_BIND:-127.0.0.1}:8209:8209"
    networks:
      c2: {aliases: [c2-2.c2]}
    volumes:
      - c2-2:/dgt
      - ./network:/network:ro,z

  c2-3:
    <<: *node
    command: [start, --network, /network/network.toml]
    environment:
      <<: *c2
      DGT_NETWORK_ADDRESS: 0.0.0.0:8203
      DGT_NETWORK_ADVERTISE: ${C2_HOST:-c2-3}:8203
      DGT_API_ADDRESS: 0.0.0.0:8210
      DGT_ADMIN_ADDRESS: 127.0.0.1:8217
      DGT_API_URL: http://127.0.0.1:8210
      DGT_API_PUBLISHED: ${DGT_BIND:-127.0.0.1}
      DGT_API_HOSTS: c2-3,c2-3.c2
      DGT_API_LOGIN:
      DGT_NETWORK_FILE: /network/network.toml
    ports:
      - "8203:8203"
      - "${DGT_BIND:-127.0.0.1}:8210:8210"
    networks:
      c2: {aliases: [c2-3.c2]}
    volumes:
      - c2-3:/dgt
      - ./network:/network:ro,z

  c2-4:
    <<: *node
    command: [start, --network, /network/network.toml]
    environment:
      <<: *c2
      DGT_NETWORK_ADDRESS: 0.0.0.0:8204
      DGT_NETWORK_ADVERTISE: ${C2_HOST:-c2-4}:8204
      DGT_API_ADDRESS: 0.0.0.0:8211
      DGT_ADMIN_ADDRESS: 127.0.0.1:8218
      DGT_API_URL: http://127.0.0.1:8211
      DGT_API_PUBLISHED: ${DGT_BIND:-127.0.0.1}
      DGT_API_HOSTS: c2-4,c2-4.c2
      DGT_API_LOGIN:
      DGT_NETWORK_FILE: /network/network.toml
    ports:
      - "8204:8204"
      - "${DGT_BIND:-127.0.0.1}:8211:8211"
    networks:
      c2: {aliases: [c2-4.c2]}
    volumes:
      - c2-4:/dgt
      - ./network:/network:ro,z

networks:
  c2:

volumes:
  c2-1:
  c2-2:
  c2-3:
  c2-4:

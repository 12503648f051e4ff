# A network of 1 x 4 nodes on one machine, written by
#   dgt testnet create --compose --clusters 1 --nodes 4 --name testnet
# `docker-compose up -d` creates the keys at the first start, and returns when all nodes are ready.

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
  depends_on: {create: {condition: service_completed_successfully}}

x-c1: &c1
  DGT_NETWORK_PEERS: >-
    c1-1=c1-1.c1:8101,
    c1-2=c1-2.c1:8102,
    c1-3=c1-3.c1:8103,
    c1-4=c1-4.c1:8104

services:
  create:
    <<: *container
    tmpfs: [/dgt]
    user: "0:0"
    cap_add: [CHOWN, DAC_OVERRIDE]
    network_mode: none
    healthcheck: {disable: true}
    command:
      [testnet, create, --clusters=1, --nodes=4, --name=testnet, --volumes=65532, --out=/net]
    volumes:
      - network:/net
      - c1-1:/net/dgt_clust/c1/dgt1
      - c1-2:/net/dgt_clust/c1/dgt2
      - c1-3:/net/dgt_clust/c1/dgt3
      - c1-4:/net/dgt_clust/c1/dgt4

  ready:
    <<: *container
    tmpfs: [/dgt]
    command: [version]
    network_mode: none
    healthcheck: {disable: true}
    depends_on:
      c1-1: {condition: service_healthy}
      c1-2: {condition: service_healthy}
      c1-3: {condition: service_healthy}
      c1-4: {condition: service_healthy}

  testnet:
    <<: *container
    profiles: [tools]
    tmpfs: [/dgt]
    network_mode: none
    healthcheck: {disable: true}
    working_dir: /net
    entrypoint: [dgt, testnet]
    command: [states, .]
    volumes:
      - network:/net
      - c1-1:/net/dgt_clust/c1/dgt1
      - c1-2:/net/dgt_clust/c1/dgt2
      - c1-3:/net/dgt_clust/c1/dgt3
      - c1-4:/net/dgt_clust/c1/dgt4

  c1-1:
    <<: *node
    environment:
      <<: *c1
      DGT_NETWORK_ADDRESS: 0.0.0.0:8101
      DGT_NETWORK_ADVERTISE: c1-1:8101
      DGT_API_ADDRESS: 0.0.0.0:8108
      DGT_ADMIN_ADDRESS: 127.0.0.1:8115
      DGT_API_URL: http://127.0.0.1:8108
      DGT_API_PUBLISHED: ${DGT_BIND:-127.0.0.1}
      DGT_API_HOSTS: c1-1,c1-1.c1
      DGT_API_LOGIN:
    ports:
      - "${DGT_BIND:-127.0.0.1}:8108:8108"
    networks:
      c1: {aliases: [c1-1.c1]}
    volumes:
      - c1-1:/dgt

  c1-2:
    <<: *node
    environment:
      <<: *c1
      DGT_NETWORK_ADDRESS: 0.0.0.0:8102
      DGT_NETWORK_ADVERTISE: c1-2:8102
      DGT_API_ADDRESS: 0.0.0.0:8109
      DGT_ADMIN_ADDRESS: 127.0.0.1:8116
      DGT_API_URL: http://127.0.0.1:8109
      DGT_API_PUBLISHED: ${DGT_BIND:-127.0.0.1}
      DGT_API_HOSTS: c1-2,c1-2.c1
      DGT_API_LOGIN:
    ports:
      - "${DGT_BIND:-127.0.0.1}:8109:8109"
    networks:
      c1: {aliases: [c1-2.c1]}
    volumes:
      - c1-2:/dgt

  c1-3:
    <<: *node
    environment:
      <<: *c1
      DGT_NETWORK_ADDRESS: 0.0.0.0:8103
      DGT_NETWORK_ADVERTISE: c1-3:8103
      DGT_API_ADDRESS: 0.0.0.0:8110
      DGT_ADMIN_ADDRESS: 127.0.0.1:8117
      DGT_API_URL: http://127.0.0.1:8110
      DGT_API_PUBLISHED: ${DGT_BIND:-127.0.0.1}
      DGT_API_HOSTS: c1-3,c1-3.c1
      DGT_API_LOGIN:
    ports:
      - "${DGT_BIND:-127.0.0.1}:8110:8110"
    networks:
      c1: {aliases: [c1-3.c1]}
    volumes:
      - c1-3:/dgt

  c1-4:
    <<: *node
    environment:
      <<: *c1
      DGT_NETWORK_ADDRESS: 0.0.0.0:8104
      DGT_NETWORK_ADVERTISE: c1-4:8104
      DGT_API_ADDRESS: 0.0.0.0:8111
      DGT_ADMIN_ADDRESS: 127.0.0.1:8118
      DGT_API_URL: http://127.0.0.1:8111
      DGT_API_PUBLISHED: ${DGT_BIND:-127.0.0.1}
      DGT_API_HOSTS: c1-4,c1-4.c1
      DGT_API_LOGIN:
    ports:
      - "${DGT_BIND:-127.0.0.1}:8111:8111"
    networks:
      c1: {aliases: [c1-4.c1]}
    volumes:
      - c1-4:/dgt

  prometheus:
    profiles: [monitoring]
    image: ${PROMETHEUS_IMAGE:-prom/prometheus:v3.16.0}
    restart: unless-stopped
    depends_on: {c1-1: {condition: service_healthy}}
    ports: ["127.0.0.1:9090:9090"]
    volumes:
      - ${DGT_MONITORING:-../monitoring}:/etc/prometheus:ro,z
      - ./targets:/etc/prometheus/targets:ro,z
      - prometheus:/prometheus
    networks: [c1]

  grafana:
    profiles: [monitoring]
    image: ${GRAFANA_IMAGE:-grafana/grafana:13.3.1}
    restart: unless-stopped
    depends_on: [prometheus]
    ports: ["127.0.0.1:3000:3000"]
    volumes:
      - ${DGT_MONITORING:-../monitoring}/grafana/provisioning:/etc/grafana/provisioning:ro,z
      - ${DGT_MONITORING:-../monitoring}/grafana/dashboards:/var/lib/grafana/dashboards:ro,z
      - grafana:/var/lib/grafana
    networks: [c1]

networks:
  c1:

volumes:
  network:
  c1-1:
  c1-2:
  c1-3:
  c1-4:
  prometheus:
  grafana:

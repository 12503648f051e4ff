# A network of 2 x 4 nodes on one machine, written by
#   dgt testnet create --compose --clusters 2 --nodes 4 --name testnet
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
    c1-4=c1-4.c1:8104,
    c2-1=c2-1.backbone:8201,
    c2-2=c2-2.backbone:8202,
    c2-3=c2-3.backbone:8203,
    c2-4=c2-4.backbone:8204

x-c2: &c2
  DGT_NETWORK_PEERS: >-
    c1-1=c1-1.backbone:8101,
    c1-2=c1-2.backbone:8102,
    c1-3=c1-3.backbone:8103,
    c1-4=c1-4.backbone:8104,
    c2-1=c2-1.c2:8201,
    c2-2=c2-2.c2:8202,
    c2-3=c2-3.c2:8203,
    c2-4=c2-4.c2:8204

services:
  create:
    <<: *container
    tmpfs: [/dgt]
    user: "0:0"
    cap_add: [CHOWN, DAC_OVERRIDE]
    network_mode: none
    healthcheck: {disable: true}
    command:
      [testnet, create, --clusters=2, --nodes=4, --name=testnet, --volumes=65532, --out=/net]
    volumes:
      - network:/net
      - c1-1:/net/dgt_clust/c1/dgt1
      - c1-2:/net/dgt_clust/c1/dgt2
      - c1-3:/net/dgt_clust/c1/dgt3
      - c1-4:/net/dgt_clust/c1/dgt4
      - c2-1:/net/dgt_clust/c2/dgt1
      - c2-2:/net/dgt_clust/c2/dgt2
      - c2-3:/net/dgt_clust/c2/dgt3
      - c2-4:/net/dgt_clust/c2/dgt4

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
      c2-1: {condition: service_healthy}
      c2-2: {condition: service_healthy}
      c2-3: {condition: service_healthy}
      c2-4: {condition: service_healthy}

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
      - c2-1:/net/dgt_clust/c2/dgt1
      - c2-2:/net/dgt_clust/c2/dgt2
      - c2-3:/net/dgt_clust/c2/dgt3
      - c2-4:/net/dgt_clust/c2/dgt4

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
      backbone: {aliases: [c1-1.backbone]}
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
      backbone: {aliases: [c1-2.backbone]}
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
      backbone: {aliases: [c1-3.backbone]}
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
      backbone: {aliases: [c1-4.backbone]}
    volumes:
      - c1-4:/dgt

  c2-1:
    <<: *node
    environment:
      <<: *c2
      DGT_NETWORK_ADDRESS: 0.0.0.0:8201
      DGT_NETWORK_ADVERTISE: c2-1:8201
      DGT_API_ADDRESS: 0.0.0.0:8208
      DGT_ADMIN_ADDRESS: 127.0.0.1:8215
      DGT_API_URL: http://127.0.0.1:8208
      DGT_API_PUBLISHED: ${DGT_BIND:-127.0.0.1}
      DGT_API_HOSTS: c2-1,c2-1.c2
      DGT_API_LOGIN:
    ports:
      - "${DGT_BIND:-127.0.0.1}:8208:8208"
    networks:
      c2: {aliases: [c2-1.c2]}
      backbone: {aliases: [c2-1.backbone]}
    volumes:
      - c2-1:/dgt

  c2-2:
    <<: *node
    environment:
      <<: *c2
      DGT_NETWORK_ADDRESS: 0.0.0.0:8202
      DGT_NETWORK_ADVERTISE: c2-2:8202
      DGT_API_ADDRESS: 0.0.0.0:8209
      DGT_ADMIN_ADDRESS: 127.0.0.1:8216
      DGT_API_URL: http://127.0.0.1:8209
      DGT_API_PUBLISHED: ${DGT_BIND:-127.0.0.1}
      DGT_API_HOSTS: c2-2,c2-2.c2
      DGT_API_LOGIN:
    ports:
      - "${DGT_BIND:-127.0.0.1}:8209:8209"
    networks:
      c2: {aliases: [c2-2.c2]}
      backbone: {aliases: [c2-2.backbone]}
    volumes:
      - c2-2:/dgt

  c2-3:
    <<: *node
    environment:
      <<: *c2
      DGT_NETWORK_ADDRESS: 0.0.0.0:8203
      DGT_NETWORK_ADVERTISE: c2-3:8203
      DGT_API_ADDRESS: 0.0.0.0:8210
      DGT_ADMIN_ADDRESS: 127.0.0.1:8217
      DGT_API_URL: http://127.0.0.1:8210
      DGT_API_PUBLISHED: ${DGT_BIND:-127.0.0.1}
      DGT_API_HOSTS: c2-3,c2-3.c2
      DGT_API_LOGIN:
    ports:
      - "${DGT_BIND:-127.0.0.1}:8210:8210"
    networks:
      c2: {aliases: [c2-3.c2]}
      backbone: {aliases: [c2-3.backbone]}
    volumes:
      - c2-3:/dgt

  c2-4:
    <<: *node
    environment:
      <<: *c2
      DGT_NETWORK_ADDRESS: 0.0.0.0:8204
      DGT_NETWORK_ADVERTISE: c2-4:8204
      DGT_API_ADDRESS: 0.0.0.0:8211
      DGT_ADMIN_ADDRESS: 127.0.0.1:8218
      DGT_API_URL: http://127.0.0.1:8211
      DGT_API_PUBLISHED: ${DGT_BIND:-127.0.0.1}
      DGT_API_HOSTS: c2-4,c2-4.c2
      DGT_API_LOGIN:
    ports:
      - "${DGT_BIND:-127.0.0.1}:8211:8211"
    networks:
      c2: {aliases: [c2-4.c2]}
      backbone: {aliases: [c2-4.backbone]}
    volumes:
      - c2-4:/dgt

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
    networks: [c1, c2]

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
  c2:
  backbone: {internal: true}

volumes:
  network:
  c1-1:
  c1-2:
  c1-3:
  c1-4:
  c2-1:
  c2-2:
  c2-3:
  c2-4:
  prometheus:
  grafana:

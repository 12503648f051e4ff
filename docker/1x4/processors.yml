# Adds a transaction processor beside each node of docker-compose.yml:
#   docker-compose -f docker-compose.yml -f processors.yml up -d
# Each processor shares a network only with its own node, which is called `validator` there. The component ports are
# not published. See docs/build/sawtooth.md.

x-processor: &processor
  image: dgt-tally
  build:
    context: ../../docs/examples
    dockerfile: ../../docker/processor.Dockerfile
    args: {PYTHON: "${PYTHON_IMAGE:-python:3.8-slim}"}
  init: true
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  mem_limit: 256m
  restart: unless-stopped
  logging: {driver: json-file, options: {max-size: 10m, max-file: "5"}}

services:
  c1-1:
    environment:
      DGT_COMPONENT_ADDRESS: 0.0.0.0:4004
      DGT_COMPONENT_EXPOSED: "true"
      DGT_API_HOSTS: c1-1,c1-1.c1,validator
    networks:
      app-1: {aliases: [validator]}

  tally-1:
    <<: *processor
    networks: [app-1]

  c1-2:
    environment:
      DGT_COMPONENT_ADDRESS: 0.0.0.0:4004
      DGT_COMPONENT_EXPOSED: "true"
      DGT_API_HOSTS: c1-2,c1-2.c1,validator
    networks:
      app-2: {aliases: [validator]}

  tally-2:
    <<: *processor
    networks: [app-2]

  c1-3:
    environment:
      DGT_COMPONENT_ADDRESS: 0.0.0.0:4004
      DGT_COMPONENT_EXPOSED: "true"
      DGT_API_HOSTS: c1-3,c1-3.c1,validator
    networks:
      app-3: {aliases: [validator]}

  tally-3:
    <<: *processor
    networks: [app-3]

  c1-4:
    environment:
      DGT_COMPONENT_ADDRESS: 0.0.0.0:4004
      DGT_COMPONENT_EXPOSED: "true"
      DGT_API_HOSTS: c1-4,c1-4.c1,validator
    networks:
      app-4: {aliases: [validator]}

  tally-4:
    <<: *processor
    networks: [app-4]

networks:
  app-1: {internal: true}
  app-2: {internal: true}
  app-3: {internal: true}
  app-4: {internal: true}

# Adds a gateway to the test network in 1x1, 1x4 or 2x4. Its settings and keys are in the folder `gateway` there:
#   DGT_GATEWAY_USER=$(id -u):$(id -g) docker-compose -f docker-compose.yml -f ../gateway.yml up -d
# See "A gateway" in docs/operate/docker.md.

services:
  gateway:
    image: ${DGT_IMAGE:-dgt:0.7.0}
    # Only its owner can read the folder.
    user: "${DGT_GATEWAY_USER:?set DGT_GATEWAY_USER to the UID:GID that owns the folder gateway}"
    command: [gateway, start, /gateway, "--listen=0.0.0.0:8090", --plain-http, "--url=http://c1-1:8108"]
    healthcheck: {test: [CMD, /usr/local/bin/dgt, healthcheck, "--url=http://127.0.0.1:8090"]}
    working_dir: /gateway
    environment: {HOME: /nonexistent}
    init: true
    read_only: true
    tmpfs: [/dgt]
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    mem_limit: 1g
    pids_limit: 1024
    restart: unless-stopped
    logging: {driver: json-file, options: {max-size: 10m, max-file: "5"}}
    # Tokens are not encrypted, so DGT_BIND does not apply.
    ports: ["127.0.0.1:${DGT_GATEWAY_PORT:-8090}:8090"]
    networks: [c1]
    volumes: ["./gateway:/gateway:ro,z"]

# Builds /dgt in a Docker container, for machines without Linux or a Rust toolchain. Used by `--in-container` of
# `docker/build` and `packaging/deb`. The build context is the repository.
ARG RUST=rust:1.100-bookworm
FROM ${RUST} AS build
WORKDIR /src
COPY . .
RUN packaging/binary /dgt

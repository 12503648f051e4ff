# The static binary, built in a container, for machines without a Rust toolchain: `docker/build --in-container`.
# The context is the repository.
ARG RUST=rust:1.95-bookworm
FROM ${RUST} AS build
WORKDIR /src
COPY . .
RUN host=$(rustc -vV | sed -n 's/^host: //p') \
 && cargo build --release --locked -p dgt --bin dgt --target "$host" \
    --config "target.$host.rustflags=['-C', 'target-feature=+crt-static']" \
 && strip -o /dgt target/*/release/dgt

FROM scratch
COPY --from=build /dgt /dgt
# Never run, but `docker create` requires a command.
CMD ["/dgt"]
